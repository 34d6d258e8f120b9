// The calls of Java's share consumer, for Calls.java; see ../README.md.
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.StringDeserializer;

class Sharing {
  static KafkaShareConsumer<String, String> consumer;
  static List<ConsumerRecord<String, String>> held;

  static void poll(Duration wait) {
    held = new ArrayList<>();
    consumer.poll(wait).forEach(held::add);
  }

  static Object commit() {
    for (var error : consumer.commitSync().values()) {
      if (error.isPresent()) throw error.get();
    }
    return null;
  }

  static void addTo(Map<String, Calls.Call> calls) {
    calls.put("share_join", a -> {
      var config = new HashMap<String, Object>(Map.of("bootstrap.servers", Calls.bootstrap, "group.id", a.group, "fetch.max.wait.ms", 100,
          "share.acknowledgement.mode", "explicit", "max.poll.records", a.count));
      if (a.strict) config.put("share.acquire.mode", "record_limit");
      consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
      consumer.subscribe(List.of(a.topic));
      var about = new Properties();
      about.load(KafkaShareConsumer.class.getResourceAsStream("/kafka/kafka-version.properties"));
      return about.get("version");
    });
    calls.put("share_poll", a -> {
      poll(Duration.ofMillis(100));
      return Calls.each(held, record -> List.of(record.value(), record.deliveryCount().orElseThrow()));
    });
    calls.put("share_acknowledge", a -> {
      for (int i = 0; i < held.size(); i++) consumer.acknowledge(held.get(i), AcknowledgeType.forId(a.types.get(i)));
      return commit();
    });
    calls.put("share_renew", a -> {
      held.forEach(record -> consumer.acknowledge(record, AcknowledgeType.RENEW));
      commit();
      poll(Duration.ofSeconds(30));  // gives the renewed records back
      return null;
    });
    calls.put("share_leave", a -> {
      consumer.close();
      return null;
    });
  }
}
