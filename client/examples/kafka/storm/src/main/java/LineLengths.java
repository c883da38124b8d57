// For each record of the topic `lines`, writes its key and its number of words to `line-lengths`, at least once.
//
// Arguments: BOOTSTRAP_SERVERS
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.storm.Config;
import org.apache.storm.LocalCluster;
import org.apache.storm.kafka.bolt.KafkaBolt;
import org.apache.storm.kafka.spout.KafkaSpout;
import org.apache.storm.kafka.spout.KafkaSpoutConfig;
import org.apache.storm.shade.org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.storm.shade.org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;

public class LineLengths {
    public static void main(String[] args) throws Exception {
        if (args.length != 1) {
            System.err.println("usage: LineLengths BOOTSTRAP_SERVERS");
            System.exit(2);
        }
        var source = KafkaSpoutConfig.builder(args[0], "lines")
                .setProp(ConsumerConfig.GROUP_ID_CONFIG, "line-lengths")
                .setOffsetCommitPeriodMs(1000)
                .build();
        var sink = new Properties();
        sink.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
        sink.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, StringSerializer.class.getName());
        sink.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, StringSerializer.class.getName());

        var topology = new TopologyBuilder();
        topology.setSpout("read", new KafkaSpout<>(source));
        topology.setBolt("count", new CountWords()).shuffleGrouping("read");
        topology.setBolt("write", new KafkaBolt<>().withProducerProperties(sink).withTopicSelector("line-lengths"))
                .shuffleGrouping("count");

        var cluster = new LocalCluster("127.0.0.1", startZooKeeper());
        cluster.submitTopology("line-lengths", new Config(), topology.createTopology());
        Thread.currentThread().join();
    }

    static class CountWords extends BaseBasicBolt {
        @Override
        public void execute(Tuple line, BasicOutputCollector output) {
            int words = line.getStringByField("value").split(" ").length;
            output.emit(new Values(line.getStringByField("key"), Integer.toString(words)));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("key", "message"));
        }
    }

    // Storm needs a ZooKeeper, and the one that LocalCluster would start listens on all interfaces. Returns the port.
    private static long startZooKeeper() throws Exception {
        var folder = Files.createTempDirectory("zookeeper").toFile();
        var listener = ServerCnxnFactory.createFactory(new InetSocketAddress("127.0.0.1", 0), 100);
        listener.startup(new ZooKeeperServer(folder, folder, 2000));
        return listener.getLocalPort();
    }
}
