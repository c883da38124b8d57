# The benchmarks run, tiny and without a bound on any figure, so that they do not rot.

if(TARGET sedged AND TARGET sedge_cli)
    sedge_test(NAME bench.table
             COMMAND ${SEDGE_PYTHON} -B ${CMAKE_SOURCE_DIR}/scripts/benchmarks/bench_table.py --bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}
                     --dir ${CMAKE_CURRENT_BINARY_DIR} --rounds 1 --size 2MB
             NEEDS sedged sedge_cli)
    set_tests_properties(bench.table PROPERTIES TIMEOUT 600 RUN_SERIAL TRUE LABELS "bench;long"
                         ENVIRONMENT "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts")
endif()

# The load generator of scripts/bench_mqtt.
add_executable(mqtt_load mqtt_load.cc)
target_link_libraries(mqtt_load PRIVATE sedge_options sedge_gateway)

# The load generator of scripts/bench_zmq, and the bare sockets that it holds Sedge against.
add_executable(zmq_load zmq_load.cc)
target_link_libraries(zmq_load PRIVATE sedge_options PkgConfig::zmq Threads::Threads)

add_executable(msgpack_cost msgpack_cost.cc)
target_link_libraries(msgpack_cost PRIVATE sedge_options sedge_schema)
sedge_test(NAME bench.msgpack_cost COMMAND msgpack_cost)
set_tests_properties(bench.msgpack_cost PROPERTIES TIMEOUT 120 LABELS bench)
