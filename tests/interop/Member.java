import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Member TOPIC|^REGEX SETTING=VALUE...: a consumer that prints the key of each record, and closes at SIGTERM.
 * Without group.protocol it joins a share group.
 */
public class Member {
    public static void main(String[] words) {
        var settings = new Properties();
        for (String word : List.of(words).subList(1, words.length)) {
            settings.put(word.split("=")[0], word.split("=")[1]);
        }
        var text = new StringDeserializer();
        if (!settings.containsKey("group.protocol")) {
            try (var consumer = new KafkaShareConsumer<>(settings, text, text)) {
                consumer.subscribe(List.of(words[0]));
                while (true) consumer.poll(Duration.ofMillis(200));
            }
        }
        var stopping = new CompletableFuture<Void>();
        var closed = new CompletableFuture<Void>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stopping.complete(null);
            closed.join();
        }));
        try (var consumer = new KafkaConsumer<>(settings, text, text)) {
            if (words[0].startsWith("^")) consumer.subscribe(new SubscriptionPattern(words[0]));
            else consumer.subscribe(List.of(words[0]));
            while (!stopping.isDone()) {
                for (var record : consumer.poll(Duration.ofMillis(200))) System.out.println("key " + record.key());
            }
        } finally {
            closed.complete(null);
        }
    }
}
