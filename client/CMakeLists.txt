# libsedge: what applications link.
file(GLOB client_sources CONFIGURE_DEPENDS *.cc)
add_library(sedge_client STATIC ${client_sources})
set_target_properties(sedge_client PROPERTIES OUTPUT_NAME sedge EXPORT_NAME client)
target_compile_features(sedge_client PUBLIC cxx_std_20)
target_link_libraries(sedge_client PUBLIC $<BUILD_INTERFACE:sedge_options> sedge_schema PRIVATE PkgConfig::zmq Threads::Threads)

# sedge: the command line. All but main() is a library, so that its parts are tested.
file(GLOB cli_sources CONFIGURE_DEPENDS cli/*.cc)
list(FILTER cli_sources EXCLUDE REGEX "/cli/main\\.cc$")
add_library(sedge_cli_parts STATIC ${cli_sources})
target_link_libraries(sedge_cli_parts PUBLIC sedge_client PRIVATE PkgConfig::zmq fmt::fmt)
add_executable(sedge_cli cli/main.cc)
set_target_properties(sedge_cli PROPERTIES OUTPUT_NAME sedge)
target_link_libraries(sedge_cli PRIVATE sedge_cli_parts)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME client)
install(TARGETS sedge_cli)

# Installed: find_package(sedge) gives sedge::client, pkg-config knows `sedge`; programs say #include <sedge/sedge.h>.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
set(sedge_cmake_dir ${CMAKE_INSTALL_LIBDIR}/cmake/sedge)
set_target_properties(sedge_schema PROPERTIES EXPORT_NAME schema)
install(TARGETS sedge_client sedge_schema EXPORT sedge-targets
    INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/sedge)
install(EXPORT sedge-targets NAMESPACE sedge:: DESTINATION ${sedge_cmake_dir})
install(FILES admin.h connect_options.h consumer.h group_consumer.h partitioner.h producer.h serializer.h serializer_json.h serializer_msgpack.h
    DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/sedge/client)
install(FILES sedge.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/sedge)
foreach(header bytes ids limits msgpack record_batch record_batch_inl request response status)
    install(FILES ${CMAKE_SOURCE_DIR}/schema/${header}.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/sedge/schema)
endforeach()
file(RELATIVE_PATH sedge_up "/${CMAKE_INSTALL_LIBDIR}/pkgconfig" "/")  # wherever it is installed
configure_file(package/sedge.pc.in sedge.pc @ONLY)
write_basic_package_version_file(sedge-config-version.cmake COMPATIBILITY SameMinorVersion)
install(FILES package/sedge-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/sedge-config-version.cmake DESTINATION ${sedge_cmake_dir})
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/sedge.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
