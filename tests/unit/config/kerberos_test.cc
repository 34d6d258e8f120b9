// Kerberos in the node file and in server.properties, and the mapping of principals.
#include <gtest/gtest.h>

#include <fstream>

#include "config/options.h"

namespace kronika::config {
namespace {

std::string KerberosUser(const std::string& rules, const std::string& principal) {
  const auto parsed = KerberosRules::Parse(rules);
  return parsed ? parsed->UserOf(principal, "HOME").value_or("-") : "-";
}

Result<Options> WithKerberosJaas(const std::string& more) {
  return Load({.yaml = R"(node.id=1
log.dirs=/d
listeners=A://localhost:1,B://localhost:2
listener.security.protocol.map=A:SASL_PLAINTEXT,B:SASL_PLAINTEXT
listener.name.a.gssapi.sasl.jaas.config=M required useKeyTab=true keyTab="/k" principal="k/a@R";
)" + more,
               .yaml_name = "server.properties"});
}

// tests/clients/security/test_kerberos.py checks the same table with KerberosShortNamer.
TEST(Kerberos, MappingsEqualKafkas) {
  std::ifstream table("tests/unit/config/kerberos_names.txt");
  ASSERT_TRUE(table.is_open());
  for (std::string rules, principal, user; table >> rules >> principal >> user;)
    EXPECT_EQ(KerberosUser(rules, principal), user) << rules << " " << principal;
}

TEST(Kerberos, ReservedAndAmbiguousNamesAreRefused) {
  for (const char* principal :
       {"*@HOME", "ANONYMOUS@HOME", "WELLKNOWN/ANONYMOUS@HOME", "a\\/b@HOME", "a", "\xff@HOME"})
    EXPECT_EQ(KerberosUser("DEFAULT", principal), "-") << principal;
  EXPECT_EQ(KerberosUser("RULE:[1:$1]/U,DEFAULT", "anonymous@HOME"), "-");
  EXPECT_EQ(KerberosUser("RULE:[1:],DEFAULT", "a@HOME"), "-");
}

TEST(Kerberos, KafkasPropertiesAreTranslated) {
  const std::string on = "sasl.enabled.mechanisms=GSSAPI\n";
  const KerberosOptions keys =
      WithKerberosJaas(on + "sasl.kerberos.principal.to.local.rules=DEFAULT, RULE:[1:$0]")
          .value()
          .kerberos;
  EXPECT_EQ(keys.keytab, "/k");
  EXPECT_EQ(keys.principal, "k/a@R");
  EXPECT_EQ(keys.rules.UserOf("a@X", "R").value(), "X");
  const std::string second =
      on + "listener.name.b.gssapi.sasl.jaas.config=M required useKeyTab=true principal=b keyTab=";
  EXPECT_EQ(WithKerberosJaas(second + "'/k';").value().kerberos.principal, "");
  EXPECT_FALSE(WithKerberosJaas(second + "'/other';"));
}

TEST(Kerberos, UnusedPropertiesNeitherEnableItNorPreventStartup) {
  for (const std::string line : {"sasl.kerberos.principal.to.local.rules=wrong",
                                 "listener.name.b.sasl.kerberos.principal.to.local.rules=DEFAULT",
                                 "listener.name.b.gssapi.sasl.jaas.config=wrong"}) {
    EXPECT_EQ(WithKerberosJaas(line).value().kerberos.keytab, "") << line;
    const std::string on = line + "\nsasl.enabled.mechanisms=GSSAPI\n";
    EXPECT_FALSE(WithKerberosJaas(on)) << line;
    EXPECT_TRUE(WithKerberosJaas(on + "kronika.sasl_mechanisms=SCRAM-SHA-256")) << line;
  }
}

}  // namespace
}  // namespace kronika::config
