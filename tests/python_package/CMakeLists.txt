# The package client/python, used from the source tree: each test_<name>.py is python_package.<name>.

file(GLOB files CONFIGURE_DEPENDS test_*.py)
foreach(file ${files})
    get_filename_component(name ${file} NAME_WE)
    string(REGEX REPLACE "^test_" "" name ${name})
    if(name STREQUAL "formats")
        set(label python)
        set(test_needs "")
    elseif(TARGET sedged AND TARGET sedge_cli)
        set(label cluster)
        set(test_needs sedged sedge_cli)
    else()
        continue()
    endif()
    sedge_test(NAME python_package.${name}
             COMMAND ${SEDGE_PYTHON} -m pytest -q --tb=short -rs -p no:cacheprovider
                     --basetemp=${CMAKE_CURRENT_BINARY_DIR}/${name} ${file}
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(python_package.${name} PROPERTIES TIMEOUT 600 LABELS ${label}
                         ENVIRONMENT "SEDGE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};PYTHONDONTWRITEBYTECODE=1")
    if(name STREQUAL "dropped_packets")
        set_tests_properties(python_package.${name} PROPERTIES RESOURCE_LOCK mounts)
    endif()
endforeach()
