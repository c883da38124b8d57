// The workloads of scripts/bench_peers on Kafka, through Kafka's own client. Prints one JSON line for each workload.
// Arguments: ADDRESS REPLICAS fsync|lazy RECORDS REQUESTS SINGLES

import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class KafkaDriver {
    private static final byte[] VALUE = "s".repeat(100).getBytes();
    private static final int BATCH_BYTES = 112_000; // about 1,000 records
    private static final int UNMEASURED_PASSES = 2; // for the JIT compilers of the broker and the client
    private static final Map<String, Object> ONE_RECORD_A_REQUEST = Map.of("batch.size", 0, "linger.ms", 0,
            "enable.idempotence", false, "max.in.flight.requests.per.connection", 1_000);

    private final String address;

    private KafkaDriver(String address) {
        this.address = address;
    }

    public static void main(String[] arguments) throws Exception {
        var driver = new KafkaDriver(arguments[0]);
        short replicas = Short.parseShort(arguments[1]);
        boolean syncs = arguments[2].equals("fsync");
        int records = Integer.parseInt(arguments[3]);
        for (int pass = 0; pass <= UNMEASURED_PASSES; pass++) {
            String small = driver.createTopic("small-" + pass, replicas, syncs);
            String large = driver.createTopic("large-" + pass, replicas, syncs);
            double requests = driver.produce(small, Integer.parseInt(arguments[4]), ONE_RECORD_A_REQUEST);
            double singleUs = driver.medianLatencyUs(small, Integer.parseInt(arguments[5]));
            double batches = driver.produce(large, records, Map.of("batch.size", BATCH_BYTES));
            double consume = driver.consume(large, records);
            if (pass < UNMEASURED_PASSES) continue;
            print("requests", "records_per_s", requests);
            print("single", "p50_us", singleUs);
            print("batches", "records_per_s", batches);
            print("consume", "records_per_s", consume);
        }
    }

    private static void print(String work, String key, double value) {
        System.out.printf(Locale.ROOT, "{\"work\": \"%s\", \"%s\": %.1f}%n", work, key, value);
    }

    private static double rate(int records, long sinceNs) {
        return records * 1e9 / (System.nanoTime() - sinceNs);
    }

    private String createTopic(String name, short replicas, boolean syncs) throws Exception {
        var config = new HashMap<>(Map.of("min.insync.replicas", Short.toString(replicas)));
        if (syncs) config.put("flush.messages", "1");
        try (var admin = Admin.create(Map.of("bootstrap.servers", address))) {
            // Brokers register one by one, and a topic cannot have more replicas than there are brokers.
            long deadlineNs = System.nanoTime() + Duration.ofMinutes(1).toNanos();
            while (admin.describeCluster().nodes().get().size() < replicas && System.nanoTime() < deadlineNs) {
                Thread.sleep(100);
            }
            admin.createTopics(List.of(new NewTopic(name, 1, replicas).configs(config))).all().get();
        }
        return name;
    }

    // Returns a producer that is connected to the topic's leader.
    private KafkaProducer<byte[], byte[]> connect(String topic, Map<String, Object> settings) throws Exception {
        var config = new HashMap<>(settings);
        config.putAll(Map.of("bootstrap.servers", address, "acks", "all"));
        var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        producer.send(new ProducerRecord<>(topic, VALUE)).get();
        return producer;
    }

    private double produce(String topic, int records, Map<String, Object> settings) throws Exception {
        var failure = new AtomicReference<Exception>();
        try (var producer = connect(topic, settings)) {
            long startNs = System.nanoTime();
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord<>(topic, VALUE), (stored, error) -> failure.compareAndSet(null, error));
            }
            producer.flush();
            if (failure.get() != null) throw failure.get();
            return rate(records, startNs);
        }
    }

    private double medianLatencyUs(String topic, int records) throws Exception {
        var tookUs = new double[records];
        try (var producer = connect(topic, ONE_RECORD_A_REQUEST)) {
            for (int i = 0; i < records; i++) {
                long startNs = System.nanoTime();
                producer.send(new ProducerRecord<>(topic, VALUE)).get();
                tookUs[i] = (System.nanoTime() - startNs) / 1e3;
            }
        }
        Arrays.sort(tookUs);
        return tookUs[records / 2];
    }

    private double consume(String topic, int records) {
        Map<String, Object> config = Map.of("bootstrap.servers", address, "max.poll.records", 10_000);
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            var partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            consumer.position(partition); // connects
            long startNs = System.nanoTime();
            int read = 0;
            while (read < records) {
                int count = consumer.poll(Duration.ofSeconds(30)).count();
                if (count == 0) throw new IllegalStateException("only " + read + " records could be read");
                read += count;
            }
            return rate(read, startNs);
        }
    }
}
