# What a client in another language needs must be true for one: an independent client, written from PROTOCOL.md alone.

set(pytest ${SEDGE_PYTHON} -m pytest -q --tb=short -rs -p no:cacheprovider)

sedge_test(NAME python.vectors COMMAND ${pytest} test_vectors.py WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(python.vectors PROPERTIES TIMEOUT 120 LABELS python ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")

# And against a node.
if(TARGET sedged)
    set(test_needs sedged sedge_cli)
    sedge_test(NAME python.client
             COMMAND ${pytest} --basetemp=${CMAKE_CURRENT_BINARY_DIR}/client
                     test_independent_client.py test_independent_producer.py test_independent_errors.py test_independent_direct.py
                     test_independent_group.py test_independent_many.py
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(python.client PROPERTIES TIMEOUT 300 RUN_SERIAL TRUE LABELS cluster
                         ENVIRONMENT "SEDGE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};PYTHONDONTWRITEBYTECODE=1")
endif()
