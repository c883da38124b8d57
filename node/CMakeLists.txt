# core: the pure state machine. It links schema and nothing else, so a call of zmq, lmdb or a thread does not link.
file(GLOB_RECURSE core_sources CONFIGURE_DEPENDS core/*.cc)
add_library(sedge_core STATIC ${core_sources})
target_compile_options(sedge_core PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge_core PUBLIC sedge_options sedge_schema)

# gateway: other protocols as native requests. As pure as the core, and independent of it.
file(GLOB_RECURSE gateway_sources CONFIGURE_DEPENDS gateway/*.cc)
add_library(sedge_gateway STATIC ${gateway_sources})
target_link_libraries(sedge_gateway PUBLIC sedge_options sedge_schema)

# io: everything that touches the world, and the node that is made of it.
file(GLOB_RECURSE io_sources CONFIGURE_DEPENDS io/*.cc)
add_library(sedge_io STATIC ${io_sources} node.cc)
find_path(ASIO_INCLUDE_DIR asio/io_context.hpp REQUIRED)
target_include_directories(sedge_io SYSTEM PUBLIC ${ASIO_INCLUDE_DIR})
target_link_libraries(sedge_io PUBLIC sedge_core sedge_gateway PkgConfig::zmq ${LMDB_LIBRARY} Threads::Threads
    PRIVATE PkgConfig::sodium spdlog::spdlog fmt::fmt)

add_executable(sedged main.cc)
target_link_libraries(sedged PRIVATE sedge_io spdlog::spdlog fmt::fmt)

if(SEDGE_INSTALL)
    install(TARGETS sedged)
    install(FILES sedged.service DESTINATION lib/systemd/system)
    install(FILES sedged.sysusers DESTINATION lib/sysusers.d RENAME sedged.conf)
    install(FILES sedge.toml prometheus-rules.yml grafana-dashboard.json ../README.md ../LICENSE ../schema/PROTOCOL.md DESTINATION share/doc/sedge)
    # The manual's relative links expect the layout of the source tree.
    install(DIRECTORY ../docs DESTINATION share/doc/sedge)
    install(FILES ../schema/PROTOCOL.md DESTINATION share/doc/sedge/schema)
endif()
