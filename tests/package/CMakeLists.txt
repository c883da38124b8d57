# The installed libsedge, as an application's build sees it. A sanitized build would need its runtime in the application, too.
set(test_needs sedged sedge_cli)
if(NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "sanitize" OR NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    sedge_test(NAME package.client
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_package.sh ${CMAKE_BINARY_DIR} ${CMAKE_CXX_COMPILER})
    set_tests_properties(package.client PROPERTIES TIMEOUT 300 LABELS "package")
endif()

# libsedge as a dependency of an application with clashing header names: installed, and built from source.
if(TEST package.client)
    foreach(name installed from_source)
        sedge_test(NAME package.${name}
                 COMMAND ${SEDGE_PYTHON} -B -m pytest -q --tb=short -p no:cacheprovider
                         --basetemp=${CMAKE_CURRENT_BINARY_DIR}/${name} test_${name}.py
                 WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
        set_tests_properties(package.${name} PROPERTIES TIMEOUT 600 LABELS "package;long" COST 50
                             ENVIRONMENT "SEDGE_BUILD=${CMAKE_BINARY_DIR};CXX=${CMAKE_CXX_COMPILER}")
    endforeach()
endif()
