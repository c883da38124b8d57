# Real processes, real sockets, real disks: each test_<name>.py is cluster.<name>.

# The disk that loses power needs FUSE; its tests say so and are skipped without it.
pkg_check_modules(fuse3 IMPORTED_TARGET fuse3)
set(environment "SEDGE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}" "PYTHONDONTWRITEBYTECODE=1")
set(test_needs sedged sedge_cli)
if(fuse3_FOUND)
    add_executable(powerfs powerfs.cc power_disk.cc)
    target_link_libraries(powerfs PRIVATE sedge_options PkgConfig::fuse3 Threads::Threads)
    list(APPEND test_needs powerfs)
    list(APPEND environment "SEDGE_POWERFS=$<TARGET_FILE:powerfs>")
endif()

# Short ones that cover most of the code run under the sanitizers too.
set(sanitized start_and_stop fault_20_hostile_frames losses waiting_retention)

# scripts/test runs several integration tests at a time. These run alone: they need idle cores, saturate the cores or the
# kernel's socket buffers, or use ports that free_base_port() has not reserved.
set(alone busy_poll fault_19_slow_node fault_19_slow_replica fault_20_encrypted fault_20_raw_connections fault_20_refused_peers fault_20_storming_clients join wide_topic)

file(GLOB_RECURSE stories CONFIGURE_DEPENDS test_*.py)
foreach(story ${stories})
    get_filename_component(name ${story} NAME_WE)
    string(REGEX REPLACE "^test_" "" name ${name})
    if(NOT name STREQUAL "powerfs" AND NOT (TARGET sedged AND TARGET sedge_cli))
        continue()  # a story needs the programs
    endif()
    set(needs "")
    if(name STREQUAL "static_programs")
        set(needs static_programs)
    endif()
    sedge_test(NAME cluster.${name} NEEDS ${needs}
             COMMAND ${SEDGE_PYTHON} -m pytest -q --tb=short -rs -p no:cacheprovider --basetemp=${CMAKE_CURRENT_BINARY_DIR}/${name} ${story}
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set(labels cluster)
    if(name IN_LIST sanitized)
        list(APPEND labels sanitize)
    endif()
    set_tests_properties(cluster.${name} PROPERTIES TIMEOUT 600 LABELS "${labels}" ENVIRONMENT "${environment}")
    # A process in a network namespace holds copies of all mounts, so a file system cannot be mounted anew beside it.
    file(STRINGS ${story} uses_mounts REGEX "import.*(Net|CutDisk)|cut_disk|own_network")
    if(uses_mounts)
        set_tests_properties(cluster.${name} PROPERTIES RESOURCE_LOCK mounts)
    endif()
    if(name IN_LIST alone)
        set_tests_properties(cluster.${name} PROPERTIES RUN_SERIAL TRUE)
    endif()
endforeach()
if(TEST cluster.histories)
    set_property(TEST cluster.histories APPEND PROPERTY ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/client/python")
endif()
# This test pauses a leader for a minute, so it starts first.
set_tests_properties(cluster.fault_10_paused_leader PROPERTIES COST 100)

# `scripts/soak site` begins on the last release, so it runs with the long tests.
function(sedge_site_test name)
    sedge_test(NAME soak.${name} COMMAND ${SEDGE_PYTHON} -m soak site --dir ${CMAKE_CURRENT_BINARY_DIR} ${ARGN})
    set(paths "${CMAKE_CURRENT_SOURCE_DIR}:${PROJECT_SOURCE_DIR}/scripts:${PROJECT_SOURCE_DIR}/client/python")
    set_tests_properties(soak.${name} PROPERTIES TIMEOUT 900 LABELS long FIXTURES_REQUIRED releases
                         ENVIRONMENT "${environment};PYTHONPATH=${paths}")
endfunction()
sedge_site_test(site --seconds 120)
foreach(bug lost repeated_command)
    sedge_site_test(site_finds_${bug} --plant ${bug})
endforeach()
