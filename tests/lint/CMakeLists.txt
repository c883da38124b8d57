# The house rules, as tests: lint.<name> runs check_<name>.py.

file(GLOB checks CONFIGURE_DEPENDS check_*.py)
foreach(check ${checks})
    get_filename_component(name ${check} NAME_WE)
    string(REGEX REPLACE "^check_" "" name ${name})
    if(name STREQUAL "core_symbols")
        # Looks at what was built, so it runs with the tests.
        sedge_test(NAME lint.${name} COMMAND ${SEDGE_PYTHON} -B ${check} $<TARGET_FILE:sedge_core> $<TARGET_FILE:sedge_schema> NEEDS sedge_core)
        set_tests_properties(lint.${name} PROPERTIES TIMEOUT 120 LABELS "lint-built")
    elseif(name STREQUAL "libc_symbols")
        sedge_test(NAME lint.${name} COMMAND ${SEDGE_PYTHON} -B ${check} $<TARGET_FILE:sedged> $<TARGET_FILE:sedge_io> $<TARGET_FILE:sedge_core> NEEDS sedged)
        set_tests_properties(lint.${name} PROPERTIES TIMEOUT 120 LABELS "lint-built")
    else()
        sedge_test(NAME lint.${name} COMMAND ${SEDGE_PYTHON} -B ${check})
        set_tests_properties(lint.${name} PROPERTIES TIMEOUT 120 LABELS "lint")
    endif()
endforeach()
