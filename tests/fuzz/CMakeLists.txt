# One file NAME_fuzz.cc is one fuzz target: with SEDGE_FUZZ a libFuzzer program, else a program that replays its corpus as a test.
# scripts/fuzz runs them.
file(GLOB fuzz_sources CONFIGURE_DEPENDS *_fuzz.cc)
foreach(source ${fuzz_sources})
    get_filename_component(name ${source} NAME_WE)
    string(REGEX REPLACE "_fuzz$" "" name ${name})
    add_executable(fuzz_${name} ${source})
    target_link_libraries(fuzz_${name} PRIVATE sedge_options sedge_io sedge_core sedge_schema)
    if(SEDGE_FUZZ)
        target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    else()
        target_sources(fuzz_${name} PRIVATE replay_main.cc)
        add_test(NAME fuzz.${name} COMMAND fuzz_${name} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
        set_tests_properties(fuzz.${name} PROPERTIES TIMEOUT 120 LABELS "fuzz")
    endif()
endforeach()
target_link_libraries(fuzz_backup PRIVATE sedge_cli_parts)
target_link_libraries(fuzz_json PRIVATE sedge_cli_parts)

if(NOT SEDGE_FUZZ)
    # Makes the seeds of the corpus anew: build/bin/make_corpus tests/fuzz/corpus
    add_executable(make_corpus make_corpus.cc)
    target_link_libraries(make_corpus PRIVATE sedge_options sedge_io sedge_core sedge_schema)
endif()
