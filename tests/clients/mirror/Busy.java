// The Java application of busy.py, which describes its roles and its reports.
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.serialization.*;

public class Busy {
  static final int PARTITIONS = 3, BATCH_RECORDS = 50, IDEMPOTENT_INTERVAL_MS = 20;
  final String bootstrap, prefix, role;
  final Path stopFile;
  final KafkaProducer<String, String> producer;

  Busy(String[] words, String role) {
    bootstrap = words[0];
    prefix = words[1];
    stopFile = Path.of(words[2]);
    this.role = role;
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "client.id", "java-" + role));
    if (!role.equals("idempotent")) config.put("transactional.id", prefix + "-" + role);
    producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  void report(String event, Object value) {
    var text = value instanceof Exception error ? error + ", " + error.getCause() : value.toString();
    System.out.println(String.format(Locale.ROOT, "{\"role\": \"%s\", \"time\": %.3f, \"%s\": \"%s\"}", role,
        System.currentTimeMillis() / 1000.0, event, text.replaceAll("[\"\\\\\\s]", " ")));
  }

  void run() {
    try {
      if (!role.equals("idempotent")) producer.initTransactions();
      switch (role) {
        case "idempotent" -> writeNumbers();
        case "transactional" -> transfer();
        default -> transform();
      }
      report("done", true);
    } catch (Exception error) {
      report("fatal", error);
    }
  }

  // False after an abortable error. After any other, the abort throws too.
  boolean commit(Runnable work) {
    producer.beginTransaction();
    try {
      work.run();
      producer.flush();  // Otherwise a descheduled sender thread can send the commit before the first batch.
      producer.commitTransaction();
      return true;
    } catch (ApplicationRecoverableException | OutOfOrderSequenceException | TimeoutException error) {
      throw error;
    } catch (KafkaException error) {
      report("aborted", error);
      producer.abortTransaction();
      return false;
    }
  }

  void writeNumbers() throws InterruptedException {
    for (int number = 0; !Files.exists(stopFile); number++) {
      var value = String.valueOf(number);
      producer.send(new ProducerRecord<>(prefix + "-numbers", number % PARTITIONS, null, value),
          (where, error) -> report(error == null ? "confirmed" : "fatal", error == null ? value : error));
      Thread.sleep(IDEMPOTENT_INTERVAL_MS);
    }
    producer.flush();
  }

  void transfer() {
    for (int number = 0; !Files.exists(stopFile); number++) {
      var value = String.valueOf(number);
      boolean committed = commit(() -> {
        for (var word : List.of("debits", "credits"))
          for (int partition = 0; partition < PARTITIONS; partition++)
            producer.send(new ProducerRecord<>(prefix + "-" + word, partition, null, value));
      });
      if (committed) report("confirmed", value);
    }
  }

  void transform() {
    var consumer = new KafkaConsumer<>(Map.of("bootstrap.servers", bootstrap, "group.id", prefix + "-" + role, "group.protocol", role,
        "enable.auto.commit", false, "auto.offset.reset", "earliest", "isolation.level", "read_committed",
        "max.poll.records", BATCH_RECORDS), new StringDeserializer(), new StringDeserializer());
    // With a listener, the consumer protocol too takes partitions away only within poll(), so that seek() finds them.
    consumer.subscribe(List.of(prefix + "-numbers"), new ConsumerRebalanceListener() {
      public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

      public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
    });
    while (true) {
      var batch = consumer.poll(Duration.ofSeconds(1));
      if (batch.isEmpty()) continue;
      boolean committed = commit(() -> {
        for (var record : batch)
          producer.send(new ProducerRecord<>(prefix + "-" + role, record.partition(), null, "seen-" + record.value()));
        producer.sendOffsetsToTransaction(batch.nextOffsets(), consumer.groupMetadata());
      });
      if (committed) report("confirmed", batch.count());
      else for (var partition : batch.partitions()) consumer.seek(partition, batch.records(partition).get(0).offset());
    }
  }

  public static void main(String[] words) {
    for (var role : Arrays.copyOfRange(words, 3, words.length)) new Thread(new Busy(words, role)::run).start();
  }
}
