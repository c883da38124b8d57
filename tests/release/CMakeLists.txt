sedge_test(NAME release.release_check
         COMMAND ${SEDGE_PYTHON} -B -m pytest -q --tb=short -p no:cacheprovider
                 --basetemp=${CMAKE_CURRENT_BINARY_DIR}/trees test_release_check.py
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(release.release_check PROPERTIES TIMEOUT 120 LABELS release
                     ENVIRONMENT "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts:${CMAKE_SOURCE_DIR}/tests")
