cmake_minimum_required(VERSION 4.4)
file(STRINGS schema/version.h software REGEX "kSoftware")
string(REGEX MATCH "[0-9]+[.][0-9]+[.][0-9]+" version "${software}")
project(sedge VERSION ${version} LANGUAGES CXX)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS schema/version.h)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
    message(FATAL_ERROR "Sedge needs GCC 16 or later, and ${CMAKE_CXX_COMPILER} is GCC ${CMAKE_CXX_COMPILER_VERSION}")
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
if(PROJECT_IS_TOP_LEVEL)
    set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
    set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
endif()

# A project that adds Sedge with FetchContent or add_subdirectory gets only the library, unless it sets these options.
include(CMakeDependentOption)
option(SEDGE_PROGRAMS "Build sedged and the sedge command as well as libsedge" ${PROJECT_IS_TOP_LEVEL})
option(SEDGE_INSTALL "Add Sedge's files to the install target" ${PROJECT_IS_TOP_LEVEL})
cmake_dependent_option(SEDGE_TESTS "Build the tests, the simulators and the benchmarks" ON "PROJECT_IS_TOP_LEVEL;SEDGE_PROGRAMS" OFF)
cmake_dependent_option(SEDGE_FUZZ "Build the libFuzzer targets (clang only)" OFF "PROJECT_IS_TOP_LEVEL;SEDGE_PROGRAMS" OFF)
# With sanitizers a build takes half the time without optimization, but simulations would take five times as long.
set(SEDGE_SIMULATED_OPTIONS "" CACHE STRING "Extra compiler options for the code that simulations run: schema, core and the simulators")

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(zmq REQUIRED IMPORTED_TARGET libzmq)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(lz4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(zlib REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(snappy REQUIRED IMPORTED_TARGET snappy)
if(SEDGE_PROGRAMS)
    pkg_check_modules(crypto REQUIRED IMPORTED_TARGET libcrypto)
    pkg_check_modules(ssl REQUIRED IMPORTED_TARGET libssl)
    find_package(fmt REQUIRED)
    find_package(spdlog REQUIRED)
    pkg_check_modules(sodium REQUIRED IMPORTED_TARGET libsodium)
    pkg_check_modules(re2 REQUIRED re2)
    find_library(LMDB_LIBRARY lmdb REQUIRED)
    foreach(header CLI/CLI.hpp nlohmann/json.hpp rapidjson/reader.h toml++/toml.h)
        string(MAKE_C_IDENTIFIER "SEDGE_DIR_OF_${header}" folder)
        find_path(${folder} ${header} REQUIRED)
        include_directories(SYSTEM ${${folder}})
    endforeach()
endif()

# Our sources must find our headers first, even if a parent project has its own schema/status.h on the include path.
include_directories(BEFORE ${PROJECT_SOURCE_DIR})
# With a parent's CMAKE_INCLUDE_CURRENT_DIR, schema/limits.h would hide the C library's <limits.h>.
set(CMAKE_INCLUDE_CURRENT_DIR OFF)

# What every target of ours is compiled with; third-party headers come in as system headers.
add_library(sedge_options INTERFACE)
if(PROJECT_IS_TOP_LEVEL)
    target_compile_options(sedge_options INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion
        -Wnon-virtual-dtor -Wold-style-cast)
    # Only with the compilers that Sedge is tested with: another one's new warning must not stop a user's build.
    if("${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 16|Clang 22)[.]")
        target_compile_options(sedge_options INTERFACE -Werror)
    endif()
else()
    # A parent project's compiler or warning flags must not fail the build of a dependency.
    target_compile_options(sedge_options INTERFACE -w)
endif()
target_compile_options(sedge_options INTERFACE -fno-strict-aliasing)
# The same program wherever it is built: no path of this machine in it, and one compiler cache for all clones.
target_compile_options(sedge_options INTERFACE -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # g++ sees overflows and broken bounds in std::vector's own copies at -O2 that are not there (GCC bugs 105329, 105651).
    target_compile_options(sedge_options INTERFACE -Wno-stringop-overflow -Wno-array-bounds -Wno-restrict)
    # By default g++ spends a tenth of a batch's time on collecting garbage. This lets it wait until it has 1 GB.
    target_compile_options(sedge_options INTERFACE --param=ggc-min-heapsize=524288)
endif()
if(CMAKE_SIZEOF_VOID_P EQUAL 4)
    # Disks, files and inode numbers exceed 32 bits. The note about an ABI change in g++ 7 does not concern us.
    target_compile_definitions(sedge_options INTERFACE _FILE_OFFSET_BITS=64)
    target_compile_options(sedge_options INTERFACE -Wno-psabi)
    # Otherwise stat() fails for a file that a wrong clock has dated after 2038. A parent project chooses for itself.
    if(PROJECT_IS_TOP_LEVEL)
        target_compile_definitions(sedge_options INTERFACE _TIME_BITS=64)
    endif()
endif()

# Precompiles the headers that most files of a target include, and those that are named. Only with g++: the builds with
# clang then find an #include that a file lacks. Angle brackets keep this folder's path out of the compiler cache.
function(sedge_precompile target)
    if(PROJECT_NAME STREQUAL CMAKE_PROJECT_NAME AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
        target_precompile_headers(${target} PRIVATE <algorithm> <deque> <functional> <map> <memory> <set> <unordered_map>
            <schema/record_batch.h> <schema/request.h> <schema/response.h> <schema/support/format.h> ${ARGN})
    endif()
endfunction()

add_subdirectory(schema)
if(SEDGE_PROGRAMS)
    add_subdirectory(node)
endif()
add_subdirectory(client)
if(PROJECT_IS_TOP_LEVEL)
    include(scripts/packaging/hardening.cmake)
    if(SEDGE_PROGRAMS)
        include(scripts/packaging/static.cmake)
    endif()
endif()
if(SEDGE_TESTS OR SEDGE_FUZZ)
    enable_testing()
    add_subdirectory(tests)
endif()
if(PROJECT_IS_TOP_LEVEL)
    include(scripts/building/batches.cmake)
endif()
