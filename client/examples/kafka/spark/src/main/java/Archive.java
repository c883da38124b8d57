// Copies the topic `lines` into JSON files, exactly once. After a restart, it goes on from its checkpoint.
//
// Arguments: BOOTSTRAP_SERVERS DIRECTORY, such as hdfs://namenode:8020/archive or a local path
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

public class Archive {
    public static void main(String[] args) throws Exception {
        if (args.length != 2) {
            System.err.println("usage: Archive BOOTSTRAP_SERVERS DIRECTORY");
            System.exit(2);
        }
        var spark = SparkSession.builder()
                .appName("archive")
                .master("local[2]")
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.driver.bindAddress", "127.0.0.1")
                .config("spark.ui.enabled", false)
                .getOrCreate();

        spark.readStream()
                .format("kafka")
                .option("kafka.bootstrap.servers", args[0])
                .option("subscribe", "lines")
                .option("startingOffsets", "earliest")
                .load()
                .selectExpr("partition", "offset", "timestamp", "CAST(key AS STRING)", "CAST(value AS STRING)")
                .writeStream()
                .format("json")
                .option("checkpointLocation", args[1] + "/checkpoint")
                .trigger(Trigger.ProcessingTime("2 seconds"))
                .start(args[1] + "/lines")
                .awaitTermination();
    }
}
