find_package(Catch2 REQUIRED)
if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
    include_directories(SYSTEM unit/catch2_v3)
else()
    set(fail_without_tests --warn NoTests)  # the default of version 3
endif()

set(SEDGE_PYTHON ${PROJECT_SOURCE_DIR}/.venv/bin/python)  # from scripts/setup

# add_test(), which also notes the targets that scripts/test must build for the test: the command if it is a target,
# those after NEEDS, and those in the folder's variable test_needs.
function(sedge_test)
    cmake_parse_arguments(PARSE_ARGV 0 test "" "NAME;WORKING_DIRECTORY" "COMMAND;NEEDS")
    if(NOT test_WORKING_DIRECTORY)
        set(test_WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
    endif()
    add_test(NAME ${test_NAME} COMMAND ${test_COMMAND} WORKING_DIRECTORY ${test_WORKING_DIRECTORY})
    list(GET test_COMMAND 0 program)
    if(TARGET ${program})
        list(APPEND test_NEEDS ${program})
    endif()
    string(JOIN " " line ${test_NAME} ${test_NEEDS} ${test_needs})
    set_property(GLOBAL APPEND_STRING PROPERTY sedge_test_needs "${line}\n")
endfunction()

# Every folder adds its own tests; a test is named after its folder: unit.schema.msgpack, cluster.kill_under_load, ...
foreach(folder unit sim contract bench fuzz cluster lint python python_package package compat examples release)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
        add_subdirectory(${folder})
    endif()
endforeach()

get_property(needs GLOBAL PROPERTY sedge_test_needs)
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/needs.txt "${needs}")
