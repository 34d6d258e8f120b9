// Reads lines of "RULES PRINCIPAL ...", and prints each with the user name that Kafka gives in the realm HOME, or "-".
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;

public class ShortNames {
  public static void main(String[] arguments) throws Exception {
    for (String line : Files.readAllLines(Path.of(arguments[0]))) {
      String[] words = line.split(" ");
      String user;
      try {
        user = KerberosShortNamer.fromUnparsedRules("HOME", List.of(words[0].split(","))).shortName(KerberosName.parse(words[1]));
      } catch (Exception refused) {
        user = "-";
      }
      System.out.println(words[0] + " " + words[1] + " " + user);
    }
  }
}
