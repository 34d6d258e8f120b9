// The acts `transact` and `copy` of the Java client; see ../README.md.
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

public class Transactions {
  static Producer<String, String> producer(String bootstrap, String id) {
    var producer = new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap, "transactional.id", id),
        new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  static void transact(String bootstrap, String topic) throws Exception {
    try (var producer = producer(bootstrap, topic)) {
      for (var value : List.of("first", "aborted", "last")) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(topic, 0, null, value)).get();
        if (value.equals("aborted")) producer.abortTransaction();
        else producer.commitTransaction();
      }
    }
  }

  static void copy(String bootstrap, String input, String output, String group) {
    var producer = producer(bootstrap, group);
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "group.id", group,
        "auto.offset.reset", "earliest", "enable.auto.commit", false, "isolation.level", "read_committed"));
    if ("consumer".equals(System.getenv("GROUP_PROTOCOL"))) config.put("group.protocol", "consumer");
    else config.put("group.instance.id", "only");
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(input));
    while (true) {
      var records = consumer.poll(Duration.ofSeconds(1));
      if (records.isEmpty()) continue;
      producer.beginTransaction();
      for (var record : records) producer.send(new ProducerRecord<>(output, record.partition(), null, record.value()));
      producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
      producer.commitTransaction();
    }
  }

  public static void main(String[] words) throws Exception {
    if (words[0].equals("transact")) transact(words[1], words[2]);
    else copy(words[1], words[2], words[3], words[4]);
  }
}
