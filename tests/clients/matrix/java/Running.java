// The act `run` of the Java client; see ../README.md.
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

public class Running {
  static void report(String role, String event, Object value) {
    System.out.println("{\"role\": \"" + role + "\", \"" + event + "\": " + value + "}");
  }

  static void reportError(String role, Exception error) {
    report(role, "error", '"' + (error + ", " + error.getCause()).replaceAll("[\"\\\\\\s]", " ") + '"');
  }

  static void produce(String bootstrap, String topic, String role, Path hold) {
    boolean transactional = !role.equals("idempotent");
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap));
    if (transactional) config.put("transactional.id", topic + "-" + role);
    for (int round = 0; ; round++) {
      var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
      try {
        if (transactional) producer.initTransactions();
        for (; ; round++) {
          Thread.sleep(200);
          if (!role.equals("interrupted")) waitWhileHeld(role, hold, round);
          if (transactional) producer.beginTransaction();
          var sent = new ArrayList<Future<RecordMetadata>>();
          for (int partition = 0; partition < 3; partition++)
            sent.add(producer.send(new ProducerRecord<>(topic, partition, null, role + " " + round)));
          for (var each : sent) each.get();
          if (role.equals("interrupted")) waitWhileHeld(role, hold, round);
          if (transactional) producer.commitTransaction();
          report(role, "acknowledged", round);
        }
      } catch (Exception error) {
        reportError(role, error);
        producer.close(Duration.ZERO);
      }
    }
  }

  static void waitWhileHeld(String role, Path hold, int round) throws InterruptedException {
    if (Files.exists(hold)) report(role, "held", round);
    while (Files.exists(hold)) Thread.sleep(50);
  }

  static void consume(String bootstrap, String topic, String protocol) {
    var consumer = new KafkaConsumer<>(Map.of("bootstrap.servers", bootstrap, "group.id", topic + "-" + protocol,
        "group.protocol", protocol, "auto.offset.reset", "earliest", "isolation.level", "read_committed",
        "auto.commit.interval.ms", 500), new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    try {
      while (true)
        for (var record : consumer.poll(Duration.ofSeconds(1))) report(protocol, "read", List.of(record.partition(), record.offset()));
    } catch (Exception error) {
      reportError(protocol, error);
    }
  }

  public static void main(String[] words) {
    for (var role : List.of("idempotent", "transactional", "interrupted"))
      new Thread(() -> produce(words[0], words[1], role, Path.of(words[2], role))).start();
    for (var protocol : List.of("classic", "consumer")) new Thread(() -> consume(words[0], words[1], protocol)).start();
  }
}
