"""scripts/bench_kafka_tools: Kafka's performance tools against Sedge and against Apache Kafka."""
