// Creates a token, and at once writes to the topic with it, beginning at each broker in turn: CLIENT.PROPERTIES BOOTSTRAP TOPIC.
import java.io.FileReader;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

class TokenLogins {
  public static void main(String[] words) throws Exception {
    var settings = new Properties();
    settings.load(new FileReader(words[0]));
    settings.put("bootstrap.servers", words[1]);
    try (var owner = Admin.create(settings)) {
      for (String broker : words[1].split(",")) {
        var token = owner.createDelegationToken().delegationToken().get();
        settings.put("bootstrap.servers", broker);
        settings.put("sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required tokenauth=true username=\""
            + token.tokenInfo().tokenId() + "\" password=\"" + token.hmacAsBase64String() + "\";");
        try (var holder = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
          System.out.println(holder.send(new ProducerRecord<>(words[2], "java")).get().offset());
        }
      }
    }
  }
}
