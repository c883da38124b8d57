// The workloads of scripts/bench_peers on Kafka, through Kafka's own client. Prints one JSON line for each workload.
// Arguments: ADDRESS REPLICAS fsync|lazy SECONDS WORK,...

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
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
    private static final Map<String, Object> ONE_RECORD_A_REQUEST = Map.of("batch.size", 0, "linger.ms", 0,
            "enable.idempotence", false, "max.in.flight.requests.per.connection", 1_000);

    private final String address;
    private final short replicas;
    private final boolean syncs;
    private final double seconds;
    private int topics;
    private String lastTopic;
    private int lastRecords;

    private KafkaDriver(String[] arguments) {
        address = arguments[0];
        replicas = Short.parseShort(arguments[1]);
        syncs = arguments[2].equals("fsync");
        seconds = Double.parseDouble(arguments[3]);
    }

    // Each workload runs twice. The first time is for the JIT compilers of the broker and the client.
    public static void main(String[] arguments) throws Exception {
        var driver = new KafkaDriver(arguments);
        for (String work : arguments[4].split(",")) {
            driver.measure(work);
            print(work, work.equals("single") ? "p50_us" : "records_per_s", driver.measure(work));
        }
    }

    private double measure(String work) throws Exception {
        return switch (work) {
            case "single" -> medianLatencyUs(createTopic());
            case "requests" -> produceLongEnough(Map.of("linger.ms", 0));
            case "batches" -> produceLongEnough(Map.of("batch.size", BATCH_BYTES));
            case "consume" -> consumeLongEnough();
            default -> throw new IllegalArgumentException(work);
        };
    }

    private double produceLongEnough(Map<String, Object> settings) throws Exception {
        for (lastRecords = 1_000; ; ) {
            lastTopic = createTopic();
            double rate = produce(lastTopic, lastRecords, settings);
            if (lastRecords / rate >= seconds) return rate;
            lastRecords = (int) Math.min(20.0 * lastRecords, 1.2 * seconds * rate);
        }
    }

    private double consumeLongEnough() {
        double read = 0, took = 0;
        for (; took < seconds; read += lastRecords) took += lastRecords / consume(lastTopic, lastRecords);
        return read / took;
    }

    private static void print(String work, String key, double value) {
        System.out.printf(Locale.ROOT, "{\"work\": \"%s\", \"%s\": %.1f}%n", work, key, value);
    }

    private static double rate(int records, long sinceNs) {
        return records * 1e9 / (System.nanoTime() - sinceNs);
    }

    private String createTopic() throws Exception {
        String name = "bench-" + ++topics;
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

    private double medianLatencyUs(String topic) throws Exception {
        var tookUs = new ArrayList<Double>();
        try (var producer = connect(topic, ONE_RECORD_A_REQUEST)) {
            for (long endNs = System.nanoTime() + (long) (seconds * 1e9); System.nanoTime() < endNs; ) {
                long startNs = System.nanoTime();
                producer.send(new ProducerRecord<>(topic, VALUE)).get();
                tookUs.add((System.nanoTime() - startNs) / 1e3);
            }
        }
        Collections.sort(tookUs);
        return tookUs.get(tookUs.size() / 2);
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
