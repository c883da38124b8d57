// The client of scripts/bench_kafka_tools. It runs Kafka's tools again and again in one JVM, so that the figures show
// the brokers rather than the client's JIT compiler. It reads a command from each line, and ends its output with "done".

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.tools.ConsumerPerformance;
import org.apache.kafka.tools.ProducerPerformance;

public final class Client {
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final int RECORDS_AROUND_KILL = 50;

    public static void main(String[] unused) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            List<String> all = List.of(line.split(" "));
            List<String> words = all.subList(1, all.size());
            switch (all.get(0)) {
                case "produce" -> ProducerPerformance.main(words.toArray(String[]::new));
                case "consume" -> ConsumerPerformance.main(words.toArray(String[]::new));
                case "gap" -> printGap(words.get(0), words.get(1), Long.parseLong(words.get(2)));
                default -> administer(all.get(0), words.get(0), words.subList(1, words.size()));
            }
            System.out.println("done");
        }
    }

    private static void administer(String command, String brokers, List<String> words) throws Exception {
        try (var admin = Admin.create(Map.of("bootstrap.servers", brokers))) {
            switch (command) {
                case "await" -> await(() -> admin.describeCluster().nodes().get().size() == brokers.split(",").length);
                case "create" -> create(admin, words);
                case "leader" -> System.out.println(partitions(admin, words.get(0)).get(0).leader().port());
                case "delete" -> admin.deleteTopics(words).all().get();
                default -> throw new IllegalArgumentException(command);
            }
        }
    }

    // TOPIC PARTITIONS REPLICAS KEY=VALUE...
    private static void create(Admin admin, List<String> words) throws Exception {
        var settings = new HashMap<String, String>();
        for (String word : words.subList(3, words.size())) settings.put(word.split("=")[0], word.split("=")[1]);
        short replicas = Short.parseShort(words.get(2));
        var topic = new NewTopic(words.get(0), Integer.parseInt(words.get(1)), replicas).configs(settings);
        admin.createTopics(List.of(topic)).all().get();
        await(() -> partitions(admin, topic.name()).stream()
                .allMatch(each -> each.leader() != null && each.isr().size() == replicas));
    }

    private static List<TopicPartitionInfo> partitions(Admin admin, String topic) throws Exception {
        var found = new AtomicReference<List<TopicPartitionInfo>>();
        await(() -> {
            found.set(admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions());
            return true;
        });
        return found.get();
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        long deadlineNs = System.nanoTime() + PATIENCE.toNanos();
        while (System.nanoTime() < deadlineNs) {
            try {
                if (condition.call()) return;
            } catch (ExecutionException error) {
                if (!(error.getCause() instanceof RetriableException)) throw error;
            }
            Thread.sleep(50);
        }
        throw new IllegalStateException("the brokers did not get ready");
    }

    // Prints the longest time in seconds between two acknowledgements, for a producer with Java's defaults.
    private static void printGap(String brokers, String topic, long leaderPid) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", brokers, "acks", "all");
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            long longestNs = 0;
            for (int i = 0; i < 2 * RECORDS_AROUND_KILL; i++) {
                long sentNs = System.nanoTime();
                if (i == RECORDS_AROUND_KILL) ProcessHandle.of(leaderPid).orElseThrow().destroyForcibly();
                producer.send(new ProducerRecord<>(topic, 0, null, new byte[100])).get();
                if (i >= RECORDS_AROUND_KILL) longestNs = Math.max(longestNs, System.nanoTime() - sentNs);
            }
            System.out.println(longestNs / 1e9);
        }
    }
}
