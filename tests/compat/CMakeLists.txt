# What earlier releases stored and offered still works. Folder vN holds the samples of format version N.
find_program(SEDGE_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)

add_executable(compat_recode recode.cc)
target_link_libraries(compat_recode PRIVATE sedge_options sedge_schema)

function(sedge_compat_test name labels)
    add_test(NAME compat.${name}
             COMMAND ${SEDGE_PYTHON} -B -m pytest -q --tb=short -rs -p no:cacheprovider
                     --basetemp=${CMAKE_CURRENT_BINARY_DIR}/${name} test_${name}.py
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(compat.${name} PROPERTIES TIMEOUT 600 LABELS "${labels}" ENVIRONMENT
        "SEDGE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};SEDGE_BUILD=${CMAKE_BINARY_DIR};CXX=${CMAKE_CXX_COMPILER}")
endfunction()

sedge_compat_test(backups cluster)
sedge_compat_test(data_directories cluster)
sedge_compat_test(gateways cluster)
sedge_compat_test(interface cluster)
sedge_compat_test(moving_old_topics cluster)
sedge_compat_test(vectors compat)
sedge_compat_test(version_1_readers cluster)
if(NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "sanitize" OR NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    sedge_compat_test(library package)
endif()
