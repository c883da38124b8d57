# libsedge: what applications link. The headers in this folder are public; those in its subfolders are not.
file(GLOB client_sources CONFIGURE_DEPENDS *.cc consume/*.cc net/*.cc produce/*.cc)
add_library(sedge_client STATIC ${client_sources})
set_target_properties(sedge_client PROPERTIES OUTPUT_NAME sedge EXPORT_NAME client)
target_compile_features(sedge_client PUBLIC cxx_std_20)
target_link_libraries(sedge_client PUBLIC sedge_schema PRIVATE $<BUILD_INTERFACE:sedge_options> PkgConfig::zmq Threads::Threads)
add_library(sedge::client ALIAS sedge_client)
find_path(SEDGE_CPPZMQ_DIR zmq.hpp HINTS ${zmq_INCLUDEDIR})
if(NOT SEDGE_CPPZMQ_DIR)
    message(FATAL_ERROR "libsedge needs zmq.hpp: install cppzmq (on Debian, cppzmq-dev)")
endif()
target_include_directories(sedge_client SYSTEM PRIVATE ${SEDGE_CPPZMQ_DIR})

# Applications may link both archives into a shared library. Without the second option, -fPIC stops g++ from inlining.
set_target_properties(sedge_client sedge_schema PROPERTIES POSITION_INDEPENDENT_CODE ON)
target_compile_options(sedge_client PRIVATE -fno-semantic-interposition)
target_compile_options(sedge_schema PRIVATE -fno-semantic-interposition)

# Applications see copies of the public headers, laid out as they are installed, and never the source tree.
set(SEDGE_INCLUDE_DIR ${CMAKE_CURRENT_BINARY_DIR}/include)
include(package/stage_headers.cmake)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sedge_public_headers})
target_include_directories(sedge_client SYSTEM INTERFACE $<BUILD_INTERFACE:${SEDGE_INCLUDE_DIR}>)

# sedge: the command line. All but main() is a library, so that its parts are tested.
if(SEDGE_PROGRAMS)
    file(GLOB_RECURSE cli_sources CONFIGURE_DEPENDS cli/*.cc bench/*.cc)
    list(FILTER cli_sources EXCLUDE REGEX "/cli/main\\.cc$")
    add_library(sedge_cli_parts STATIC ${cli_sources})
    target_link_libraries(sedge_cli_parts PUBLIC sedge_options sedge_client sedge_text sedge_scram PRIVATE PkgConfig::zmq PkgConfig::crypto PkgConfig::zlib)
    target_include_directories(sedge_cli_parts SYSTEM PRIVATE ${SEDGE_CPPZMQ_DIR})
    # `sedge init` fills in the sample of keepalived's file.
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ../node/keepalived.conf)
    file(READ ../node/keepalived.conf keepalived_text)
    file(CONFIGURE OUTPUT keepalived_text.cc @ONLY
        CONTENT "namespace sedge::cli { extern const char* const kKeepalivedText = R\"text(@keepalived_text@)text\"; }\n")
    add_library(sedge_keepalived_text OBJECT ${CMAKE_CURRENT_BINARY_DIR}/keepalived_text.cc)
    target_sources(sedge_cli_parts PRIVATE $<TARGET_OBJECTS:sedge_keepalived_text>)
    sedge_precompile(sedge_cli_parts <CLI/CLI.hpp> <nlohmann/json.hpp> <client/sedge.h>)
    add_executable(sedge_cli cli/main.cc)
    set_target_properties(sedge_cli PROPERTIES OUTPUT_NAME sedge)
    target_link_libraries(sedge_cli PRIVATE sedge_cli_parts)
endif()

if(NOT SEDGE_INSTALL)
    return()
endif()
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME client)
if(SEDGE_PROGRAMS)
    install(TARGETS sedge_cli)
endif()

# Installed: find_package(sedge) gives sedge::client, pkg-config knows `sedge`; programs say #include <sedge/sedge.h>.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
set(sedge_cmake_dir ${CMAKE_INSTALL_LIBDIR}/cmake/sedge)
set_target_properties(sedge_schema PROPERTIES EXPORT_NAME schema)
install(TARGETS sedge_client sedge_schema EXPORT sedge-targets
    INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(EXPORT sedge-targets NAMESPACE sedge:: DESTINATION ${sedge_cmake_dir})
install(DIRECTORY ${SEDGE_INCLUDE_DIR}/sedge DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
file(RELATIVE_PATH sedge_up "/${CMAKE_INSTALL_LIBDIR}/pkgconfig" "/")  # wherever it is installed
configure_file(package/sedge.pc.in sedge.pc @ONLY)
write_basic_package_version_file(sedge-config-version.cmake COMPATIBILITY AnyNewerVersion)
install(FILES package/sedge-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/sedge-config-version.cmake DESTINATION ${sedge_cmake_dir})
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/sedge.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
