# The examples in client/examples, against real nodes. scripts/test_languages runs test_languages.py.
if(CMAKE_CXX_FLAGS_DEBUG MATCHES "sanitize" AND CMAKE_BUILD_TYPE STREQUAL "Debug")
    return()
endif()

add_subdirectory(${PROJECT_SOURCE_DIR}/client/examples/cpp cpp)
get_directory_property(examples DIRECTORY ${PROJECT_SOURCE_DIR}/client/examples/cpp BUILDSYSTEM_TARGETS)
set_target_properties(${examples} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/examples)
foreach(example ${examples})
    target_link_libraries(${example} PRIVATE sedge_options)
endforeach()
set(test_needs sedged sedge_cli ${examples})

foreach(name delivery libraries ship_log)
    sedge_test(NAME examples.${name}
             COMMAND ${SEDGE_PYTHON} -B -m pytest -q --tb=short -p no:cacheprovider
                     --basetemp=${CMAKE_CURRENT_BINARY_DIR}/${name} test_${name}.py
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(examples.${name} PROPERTIES TIMEOUT 600 LABELS cluster
                         ENVIRONMENT "SEDGE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
endforeach()
