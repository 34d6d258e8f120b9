// Counts numbers by their last digit with Flink, in one process; see ../README.md.
//
//   Count BOOTSTRAP INPUT OUTPUT GROUP FOLDER INCREMENTING|POOLING [CHECKPOINT]
import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.*;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class Count {
  public static void main(String[] words) throws Exception {
    var config = Configuration.fromMap(Map.of(
        "execution.checkpointing.interval", "500 ms",
        "execution.checkpointing.dir", "file://" + words[4],
        "restart-strategy.type", "none",  // an error of the brokers ends the program
        "rest.bind-address", "127.0.0.1",
        "jobmanager.bind-host", "127.0.0.1",
        "taskmanager.bind-host", "127.0.0.1"));
    if (words.length > 6) config.setString("execution.state-recovery.path", words[6]);

    var source = KafkaSource.<String>builder().setBootstrapServers(words[0]).setTopics(words[1]).setGroupId(words[3])
        .setProperty("isolation.level", "read_committed")
        .setValueOnlyDeserializer(new SimpleStringSchema()).build();
    var sink = KafkaSink.<String>builder().setBootstrapServers(words[0])
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
        .setTransactionalIdPrefix(words[3])
        .setTransactionNamingStrategy(TransactionNamingStrategy.valueOf(words[5]))
        .setProperty("transaction.timeout.ms", "900000")  // Flink's own hour is above transaction.max.timeout.ms
        .setRecordSerializer(
            KafkaRecordSerializationSchema.builder().setTopic(words[2]).setValueSerializationSchema(new SimpleStringSchema()).build())
        .build();

    var flink = StreamExecutionEnvironment.createLocalEnvironment(2, config);
    flink.fromSource(source, WatermarkStrategy.noWatermarks(), "numbers")
        .map(number -> number + " 1")
        .keyBy(counted -> Long.parseLong(counted.split(" ")[0]) % 10)
        .reduce((last, next) -> next.split(" ")[0] + " " + (Long.parseLong(last.split(" ")[1]) + 1))
        .sinkTo(sink);
    flink.execute();
  }
}
