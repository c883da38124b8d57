# What earlier releases stored and offered still works. Folder vN holds the samples of format version N.

add_executable(compat_recode recode.cc)
target_link_libraries(compat_recode PRIVATE sedge_options sedge_schema)
set(test_needs sedged sedge_cli compat_recode)

# compat.NAME runs test_NAME.py.
function(sedge_compat_test name labels)
    sedge_test(NAME compat.${name}
             COMMAND ${SEDGE_PYTHON} -B -m pytest -q --tb=short -rs -p no:cacheprovider
                     --basetemp=${CMAKE_CURRENT_BINARY_DIR}/${name} test_${name}.py
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(compat.${name} PROPERTIES TIMEOUT 600 LABELS "${labels}" ENVIRONMENT
        "SEDGE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};SEDGE_BUILD=${CMAKE_BINARY_DIR};CXX=${CMAKE_CXX_COMPILER}")
endfunction()

sedge_compat_test(backups cluster)
sedge_compat_test(data_directories cluster)
sedge_compat_test(defaults cluster)
sedge_compat_test(falsely_damaged cluster)
sedge_compat_test(filtered_links cluster)
sedge_compat_test(fleet cluster)
sedge_compat_test(gateways cluster)
sedge_compat_test(histories cluster)
sedge_compat_test(interface cluster)
sedge_compat_test(moving_old_topics cluster)
sedge_compat_test(retained cluster)
sedge_compat_test(ship_state cluster)
sedge_compat_test(stored_entries cluster)
sedge_compat_test(sites_and_devices cluster)
sedge_compat_test(kafka_members cluster)
sedge_compat_test(quiet_settings cluster)
sedge_compat_test(vectors compat)
sedge_compat_test(version_1_readers cluster)

# These run the programs of the last release in releases.list, which a machine builds once.
sedge_test(NAME compat.build_releases COMMAND ${SEDGE_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/releases.py)
set_tests_properties(compat.build_releases PROPERTIES TIMEOUT 3600 LABELS long FIXTURES_SETUP releases COST 1000)
function(sedge_release_test name)
    sedge_compat_test(${name} long)
    set_tests_properties(compat.${name} PROPERTIES FIXTURES_REQUIRED releases)
endfunction()
sedge_release_test(released_programs)
sedge_release_test(upgrade)
sedge_release_test(upgrade_mqtt)
sedge_release_test(upgrade_sites)

if(NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "sanitize" OR NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    sedge_compat_test(examples "package;long")
endif()
