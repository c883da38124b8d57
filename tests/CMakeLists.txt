find_package(Catch2 REQUIRED)
if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
    include_directories(SYSTEM unit/catch2_v3)
else()
    set(fail_without_tests --warn NoTests)  # the default of version 3
endif()

# Every folder adds its own tests; a test is named after its folder: unit.schema.msgpack, cluster.kill_under_load, ...
foreach(folder unit sim contract bench fuzz cluster lint python python_package package compat examples release)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
        add_subdirectory(${folder})
    endif()
endforeach()
