// A real HDFS in one process, on loopback. Arguments: DATA_DIRECTORY NAMENODE_PORT HTTP_PORT
import java.io.File;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.MiniDFSCluster;

public class Hdfs {
    public static void main(String[] args) throws Exception {
        new MiniDFSCluster.Builder(new HdfsConfiguration(), new File(args[0]))
                .nameNodePort(Integer.parseInt(args[1]))
                .nameNodeHttpPort(Integer.parseInt(args[2]))
                .build()
                .waitActive();
        System.out.println("HDFS is ready");
        Thread.currentThread().join();
    }
}
