// For each word in the topic `lines`, writes the word and its count so far to the topic `running-counts`, exactly once.
//
// Arguments: BOOTSTRAP_SERVERS CHECKPOINT_DIRECTORY [CHECKPOINT_TO_RESUME_FROM]
import java.nio.file.Path;
import java.time.Duration;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.ExternalizedCheckpointRetention;
import org.apache.flink.configuration.JobManagerOptions;
import org.apache.flink.configuration.RestOptions;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.configuration.TaskManagerOptions;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.util.Collector;

public class RunningCount {
    public static void main(String[] args) throws Exception {
        if (args.length != 2 && args.length != 3) {
            System.err.println("usage: RunningCount BOOTSTRAP_SERVERS CHECKPOINT_DIRECTORY [CHECKPOINT_TO_RESUME_FROM]");
            System.exit(2);
        }
        var settings = new Configuration()
                .set(JobManagerOptions.BIND_HOST, "127.0.0.1")
                .set(TaskManagerOptions.BIND_HOST, "127.0.0.1")
                .set(RestOptions.BIND_ADDRESS, "127.0.0.1")
                .set(CheckpointingOptions.CHECKPOINTING_INTERVAL, Duration.ofSeconds(1))
                .set(CheckpointingOptions.CHECKPOINTS_DIRECTORY, Path.of(args[1]).toUri().toString())
                .set(CheckpointingOptions.EXTERNALIZED_CHECKPOINT_RETENTION,
                        ExternalizedCheckpointRetention.RETAIN_ON_CANCELLATION);
        if (args.length == 3) {
            settings.set(StateRecoveryOptions.SAVEPOINT_PATH, Path.of(args[2]).toUri().toString());
        }

        var source = KafkaSource.<String>builder()
                .setBootstrapServers(args[0])
                .setTopics("lines")
                .setGroupId("running-count")
                .setStartingOffsets(OffsetsInitializer.earliest())
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        var sink = KafkaSink.<String>builder()
                .setBootstrapServers(args[0])
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix("running-count")
                .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                        .setTopic("running-counts")
                        .setValueSerializationSchema(new SimpleStringSchema())
                        .build())
                .build();

        var flink = StreamExecutionEnvironment.createLocalEnvironment(2, settings);
        flink.fromSource(source, WatermarkStrategy.noWatermarks(), "lines")
                .flatMap(RunningCount::split, Types.TUPLE(Types.STRING, Types.LONG))
                .keyBy(pair -> pair.f0)
                .sum(1)
                .map(pair -> pair.f0 + " " + pair.f1)
                .sinkTo(sink);
        flink.execute("running-count");
    }

    private static void split(String line, Collector<Tuple2<String, Long>> words) {
        for (String word : line.split(" ")) {
            words.collect(Tuple2.of(word, 1L));
        }
    }
}
