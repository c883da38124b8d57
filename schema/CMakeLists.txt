# The only code that both sides share: formats and messages. It includes nothing else of ours.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_library(sedge_schema STATIC ${sources})
target_compile_options(sedge_schema PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge_schema PRIVATE $<BUILD_INTERFACE:sedge_options> PkgConfig::zstd PkgConfig::lz4)
