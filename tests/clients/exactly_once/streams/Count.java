// Counts numbers by their last digit with Kafka Streams, through a repartition topic and a RocksDB store; see ../README.md.
//
//   Count BOOTSTRAP INPUT OUTPUT GROUP FOLDER
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.Materialized;

public class Count {
  public static void main(String[] words) {
    var config = new Properties();
    config.put("bootstrap.servers", words[0]);
    config.put("application.id", words[3]);
    config.put("state.dir", words[4]);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    config.put("statestore.cache.max.bytes", 0);  // one output for each input
    config.put("main.consumer.group.instance.id", "only");  // a restart does not wait for the old session's end
    config.put("producer.transaction.timeout.ms", 60_000);
    config.put("repartition.purge.interval.ms", 100);

    var builder = new StreamsBuilder();
    builder.<String, String>stream(words[1])
        .groupBy((key, number) -> number.substring(number.length() - 1))
        .aggregate(() -> "none 0", (digit, number, last) -> number + " " + (Long.parseLong(last.split(" ")[1]) + 1),
            Materialized.as("counts"))
        .toStream()
        .to(words[2]);
    new KafkaStreams(builder.build(), config).start();
  }
}
