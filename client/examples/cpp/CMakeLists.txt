# Builds with Sedge's tests, or by itself against an installed libsedge: cmake -S . -B build && cmake --build build
cmake_minimum_required(VERSION 3.25)
project(sedge_examples LANGUAGES CXX)
if(PROJECT_IS_TOP_LEVEL)
    find_package(sedge REQUIRED)
endif()

foreach(name sensor worker service request)
    add_executable(example_${name} ${name}.cc)
    set_target_properties(example_${name} PROPERTIES OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
    target_link_libraries(example_${name} PRIVATE sedge::client)
endforeach()
