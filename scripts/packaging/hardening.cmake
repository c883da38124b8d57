# Debian's hardening flags, for optimized builds of the code that is shipped. They are set here rather than by
# dpkg-buildflags so that the packages hold the programs that were tested and measured.
set(optimized "$<CONFIG:Release,RelWithDebInfo,MinSizeRel>")
foreach(target sedge_schema sedge_text sedge_scram sedge_core sedge_gateway sedge_io sedged
        sedge_client sedge_cli_parts sedge_cli)
    if(TARGET ${target})
        target_compile_options(${target} PRIVATE
            "$<${optimized}:-fstack-protector-strong;-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=2>")
    endif()
endforeach()
if(SEDGE_PROGRAMS)
    # The machine that runs them need not have the standard library of GCC 16.
    foreach(program sedged sedge_cli)
        target_link_options(${program} PRIVATE LINKER:-z,relro,-z,now "$<${optimized}:-static-libstdc++;-static-libgcc>")
    endforeach()
endif()
