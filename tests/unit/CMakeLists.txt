# Debian's catch2 package has its main() only for the machine that builds.
set(catch_main Catch2::Catch2WithMain)
if(CMAKE_CROSSCOMPILING AND Catch2_VERSION VERSION_LESS 3)
    set(catch_main catch_main)
    add_library(catch_main STATIC catch_main.cc)
    target_compile_options(catch_main PRIVATE -O0)
endif()

# One executable a part of the tree; each Catch2 test file is one ctest: unit.<part>.<file without _test>.
function(sedge_unit_tests part)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${part}/*_test.cc)
    file(GLOB_RECURSE helpers CONFIGURE_DEPENDS ${part}/*_world.cc)
    if(NOT sources)
        return()
    endif()
    add_executable(unit_${part} ${sources} ${helpers})
    target_link_libraries(unit_${part} PRIVATE sedge_options ${catch_main} ${ARGN})
    sedge_precompile(unit_${part} <catch2/catch.hpp>)
    foreach(source ${sources})
        get_filename_component(name ${source} NAME_WE)
        string(REGEX REPLACE "_test$" "" name ${name})
        # With -#, Catch2 tags each test with the name of its file. Tests with the tag [.] are tools, and run only on request.
        sedge_test(NAME unit.${part}.${name} COMMAND unit_${part} "-#" "[#${name}_test]~[.]" ${fail_without_tests})
        set_tests_properties(unit.${part}.${name} PROPERTIES TIMEOUT 600 LABELS "unit")
    endforeach()
endfunction()

sedge_unit_tests(schema sedge_schema)
sedge_unit_tests(core sedge_core)
# These run meshes, too: the longest begins first.
target_compile_options(unit_core PRIVATE ${SEDGE_SIMULATED_OPTIONS})
set_tests_properties(unit.core.registers PROPERTIES COST 100)
# What the simulation of meshes knows of registers holds for those of the unit tests, too.
target_sources(unit_core PRIVATE ../sim/mesh/register_ledger.cc ../sim/mesh/register_rules.cc)
sedge_unit_tests(gateway sedge_gateway sedge_core)
sedge_unit_tests(link sedge_link_world)
sedge_unit_tests(mqtt sedge_mqtt_world)
sedge_unit_tests(io sedge_io)
target_sources(unit_io PRIVATE io/refusing_disk.cc)
target_link_options(unit_io PRIVATE -Wl,--wrap=pread,--wrap=pread64)  # refusing_disk.h
sedge_unit_tests(client sedge_cli_parts sedge_core PkgConfig::zmq)
# With -Og, g++ inlines msgpack's operator delete but not its operator new, and takes the two for a mismatch.
target_compile_options(unit_client PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)

# The one place that knows where the sources are, so that all else compiles to the same in every clone.
set_source_files_properties(source_file.cc PROPERTIES COMPILE_DEFINITIONS "SEDGE_SOURCE_DIR=\"${CMAKE_SOURCE_DIR}\""
    SKIP_UNITY_BUILD_INCLUSION ON)
target_sources(unit_schema PRIVATE source_file.cc)
target_sources(unit_core PRIVATE source_file.cc)
target_sources(unit_io PRIVATE source_file.cc)

# For scripts/test --unit: one file, such as core/log/retention_test.cc, with all else that its part's program has.
if(SEDGE_ONE_TEST AND EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${SEDGE_ONE_TEST})
    string(REGEX REPLACE "/.*" "" part ${SEDGE_ONE_TEST})
    get_target_property(helpers unit_${part} SOURCES)
    list(FILTER helpers EXCLUDE REGEX "_test[.]cc$")
    add_executable(unit_one EXCLUDE_FROM_ALL ${SEDGE_ONE_TEST} ${helpers})
    foreach(property LINK_LIBRARIES LINK_OPTIONS COMPILE_OPTIONS PRECOMPILE_HEADERS)
        get_property(value TARGET unit_${part} PROPERTY ${property})
        set_property(TARGET unit_one PROPERTY ${property} "${value}")
    endforeach()
endif()
