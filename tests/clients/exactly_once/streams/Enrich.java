// Joins numbers with the name of their last digit and counts them by that digit, exactly once; see ../README.md.
//
//   Enrich BOOTSTRAP GROUP PROTOCOL INSTANCE FOLDER
//
// Reads GROUP-in and the table GROUP-names, and writes "NUMBER COUNT NAME" to GROUP-out. Prints a JSON line whenever its state
// or the answers to its interactive queries change. INSTANCE is the host name of its endpoint, where nothing listens.
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.*;

public class Enrich {
  // For each digit: [its active host, its standby hosts, its count if that is here].
  static List<String> query(KafkaStreams streams, String instance) {
    var out = new ArrayList<String>();
    for (int digit = 0; digit < 10; ++digit) {
      var where = streams.queryMetadataForKey("counts", "" + digit, new StringSerializer());
      if (where == null) return List.of();
      String found = null;
      if (where.activeHost().host().equals(instance)) {
        ReadOnlyKeyValueStore<String, String> store =
            streams.store(StoreQueryParameters.fromNameAndType("counts", QueryableStoreTypes.keyValueStore()));
        found = store.get("" + digit);
      }
      var standbys = where.standbyHosts().stream().map(each -> '"' + each.host() + '"').sorted().toList();
      out.add("[\"" + where.activeHost().host() + "\", " + standbys + ", " + (found == null ? null : found.split(" ")[1]) + "]");
    }
    return out;
  }

  public static void main(String[] words) throws InterruptedException {
    String group = words[1], instance = words[3];
    var config = new Properties();
    config.put("bootstrap.servers", words[0]);
    config.put("application.id", group);
    config.put("group.protocol", words[2]);
    config.put("application.server", instance + ":1");
    config.put("state.dir", words[4]);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    config.put("statestore.cache.max.bytes", 0);  // one output for each input

    var builder = new StreamsBuilder();
    builder.<String, String>stream(group + "-in")
        .selectKey((key, number) -> number.substring(number.length() - 1))
        .join(builder.<String, String>table(group + "-names"), (number, name) -> number + " " + name)
        .groupByKey()
        .aggregate(() -> "none 0", (digit, named, last) -> named.replace(" ", " " + (Long.parseLong(last.split(" ")[1]) + 1) + " "),
            Materialized.as("counts"))
        .toStream()
        .to(group + "-out");
    var streams = new KafkaStreams(builder.build(), config);
    Runtime.getRuntime().addShutdownHook(new Thread(
        () -> streams.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP))));
    streams.start();
    for (String last = ""; streams.state() != KafkaStreams.State.ERROR; Thread.sleep(200)) {
      List<String> digits = List.of();
      try {
        if (streams.state() == KafkaStreams.State.RUNNING) digits = query(streams, instance);
      } catch (InvalidStateStoreException moving) {
        continue;
      }
      String line = "{\"state\": \"" + streams.state() + "\", \"digits\": " + digits + "}";
      if (!line.equals(last)) System.out.println(last = line);
    }
  }
}
