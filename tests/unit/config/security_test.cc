// The keys for TLS and login, in a node file and in Kafka's server.properties.
#include <gtest/gtest.h>

#include "config/options.h"

namespace kronika::config {
namespace {

using Names = std::vector<std::string>;

Result<Options> Bare(const std::string& more) {
  return Load({.yaml = "node_id: 1\ndata_dir: /d\n" + more});
}
Result<Options> WithFiles(const std::string& more) {
  return Bare(
      "tls_certificate: c\ntls_key: k\ntls_client_authority: a\npeer_tls_certificate: "
      "pc\npeer_tls_key: pk\npeer_tls_authority: pa\n" +
      more);
}
Result<Options> Kafkas(const std::string& more) {
  return Load({.yaml = "node.id=1\nlog.dirs=/d\n" + more, .yaml_name = "server.properties"});
}
void Expect(const Result<Options>& loaded, std::string_view part) {
  const std::string text = loaded ? "taken" : loaded.error().Describe();
  EXPECT_TRUE(text.contains(part)) << part << " is not in: " << text;
}

TEST(Security, APortBeyondThisMachineNeedsEncryptionAndLogin) {
  Expect(WithFiles("listeners: SASL_SSL://h:1"), "taken");
  Expect(WithFiles("listeners: SSL://h:1\ntls_client_auth: required"), "taken");
  Expect(WithFiles("listeners: SSL://h:1\ntls_client_auth: requested"), "without authentication");
  Expect(WithFiles("listeners: SSL://h:1\ntls_client_auth: required,SSL:none"),
         "without authentication");
  Expect(WithFiles("listeners: SASL_PLAINTEXT://h:1"), "without encryption;");
  Expect(WithFiles("listeners: A://h:1,B://h:2\nallow_insecure: [A, peer]"), "add B to");
  Expect(WithFiles("listeners: A://h:1\npeer_listener: h:2\nallow_insecure: [A, peer]"), "taken");
  Expect(WithFiles("peer_listener: h:1\npeer_tls: dial"), "add peer to");
  Expect(WithFiles("peer_listener: h:1\npeer_tls: require"), "taken");
  Expect(WithFiles("admin_listener: h:1\nadmin_tls: true"), "without authentication");
  Expect(WithFiles("admin_listener: h:1\nadmin_login: required"), "without encryption;");
  Expect(WithFiles("admin_listener: h:1\nadmin_tls: true\nadmin_login: required"), "taken");
  const std::string registry = "schema_registry_listener: h:1\n";
  Expect(WithFiles(registry + "allow_insecure: admin"), "add registry to");
  Expect(WithFiles(registry + "allow_insecure: registry"), "taken");
  Expect(WithFiles(registry + "admin_tls: true\nadmin_login: required"), "taken");
}

TEST(Security, MistakesAreRefusedByName) {
  Expect(Bare("allow_insecure: yes"), "'yes' is not true, false");
  Expect(Bare("allow_insecure: OUT"), "no listener OUT");
  Expect(Bare("listener_protocols: OUT:SSL"), "no listener OUT");
  Expect(Bare("listener_protocols: SSL"), "NAME:PROTOCOL");
  Expect(Bare("listener_protocols: SSL:PLAINTEXT"), "must use SSL");
  Expect(Bare("listeners: SASL_TLS://localhost:1"), "specify the protocol");
  Expect(Bare("tls_client_auth: PLAINTEXT:required"), "has no TLS");
  Expect(WithFiles("listeners: SASL_SSL://h:1\ntls_client_auth: required"), "NAME:required");
  Expect(Bare("listeners: SSL://h:1\ntls_certificate: c\ntls_key: k\ntls_client_auth: required"),
         "tls_client_authority: is required");
  Expect(Bare("admin_tls: true\ntls_certificate: c"), "tls_key: is required");
  Expect(Bare("peer_tls: accept"), "peer_tls_certificate: is required");
  Expect(Bare("tls_key: '-----BEGIN'"), "the path of a file");
  Expect(Bare("tls_principal_rules: RULE:a"), "tls_principal_rules");
  Expect(Bare("sasl_mechanisms: NTLM"), "not one of SCRAM");
  Expect(Bare("sasl_mechanisms: GSSAPI"), "kerberos_keytab: is required");
  Expect(Bare("listeners: SASL_PLAINTEXT://localhost:1\nsasl_mechanisms: PLAIN"), "over TLS only");
  Expect(Bare("oauth_keys: k"), "oauth_issuer: is required");
  Expect(Bare("oauth_keys: k\noauth_issuer: i"), "oauth_audience: is required");
  Expect(Bare("oauth_keys: k\noauth_issuer: i\noauth_audience: a"),
         "oauth_algorithms: is required");
  Expect(Bare("oauth_algorithms: none"), "not one of RS256");
  for (const std::string users : {"alice", "['User:a', b]", "'User:*'", "'User:'"})
    Expect(Bare("super_users: " + users), "not a single principal");
}

TEST(Security, OtherProgramsVariablesAreNoMistypedKeys) {
  const auto with = [](const std::string& variable) {
    return Load({.yaml = "node_id: 1\ndata_dir: /d", .environment = {{variable, "true"}}});
  };
  Expect(with("KRONIKA_ADMIN_URL"), "taken");
  Expect(with("KRONIKA_ADMIN_SSL"), "did you mean 'admin_tls'");
  Expect(with("KRONIKA_ADMIN_TLS"), "required by admin_tls");
}

TEST(Security, ASuperUsersSubjectKeepsItsCommas) {
  EXPECT_EQ(
      Bare(R"(super_users: ['User:CN=a\,User:b,O=c\;d', 'User:e; User:f'])").value().super_users,
      (Names{R"(User:CN=a\,User:b,O=c\;d)", "User:e", "User:f"}));
}

TEST(Security, AKeysUrlIsUsedOnlyIfTokensNeedIt) {
  Expect(Bare("oauth_keys: http://p.invalid/k"), "only on loopback");
  std::string file = R"(listeners=SASL_SSL://h:1
ssl.keystore.type=PEM
ssl.keystore.location=/k
sasl.oauthbearer.jwks.endpoint.url=https://p.invalid/k
)";
  EXPECT_TRUE(Kafkas(file).value().oauth_keys.empty());
  file += R"(sasl.enabled.mechanisms=OAUTHBEARER
sasl.oauthbearer.expected.issuer=i
sasl.oauthbearer.expected.audience=a,b
)";
  EXPECT_EQ(Kafkas(file).value().oauth_keys.location, "https://p.invalid/k");
  const std::string own = "listener.name.sasl_ssl.oauthbearer.sasl.oauthbearer.jwks.endpoint.url=";
  EXPECT_EQ(Kafkas(file + own + "https://own.invalid/k").value().oauth_keys.location,
            "https://own.invalid/k");
  file += "kronika.oauth_algorithms=RS256\n";
  EXPECT_EQ(Kafkas(file).value().oauth_algorithms, Names{"RS256"});
  EXPECT_EQ(Kafkas(file + "kronika.oauth_keys=/f").value().oauth_keys.location, "/f");
}

TEST(Security, OnlyListsOfAudiencesAreSplit) {
  const auto audiences = [](const Result<Options>& loaded) {
    return loaded.value().oauth_expected.audiences;
  };
  EXPECT_EQ(audiences(Bare("oauth_audience: a,b\noauth_audiences:")), Names{"a,b"});
  EXPECT_EQ(audiences(Bare("oauth_audience: c\noauth_audiences: [a, b]")), (Names{"a", "b"}));
  const std::string file =
      "listeners=SASL_PLAINTEXT://localhost:1\nsasl.oauthbearer.expected.audience=a,b\n";
  EXPECT_EQ(audiences(Kafkas(file)), (Names{"a,b", "a", "b"}));
  EXPECT_EQ(audiences(Kafkas(file + "kronika.oauth_audience=c,d")), Names{"c,d"});
}

TEST(Security, OnlyASoleSaslListenerMayHaveOAuthSettingsAndASessionLimitOfItsOwn) {
  const std::string one = "listeners=SASL_PLAINTEXT://localhost:1\n";
  const std::string two =
      "listeners=SASL_PLAINTEXT://localhost:1,IN://localhost:2\n"
      "listener.security.protocol.map=IN:SASL_PLAINTEXT\n";
  const std::string own = "listener.name.sasl_plaintext.";
  const std::string claims = own + "oauthbearer.sasl.oauthbearer.sub.claim.name=azp\n" + own +
                             "sasl.oauthbearer.sub.claim.name=less\n"
                             "sasl.oauthbearer.sub.claim.name=least\n";
  EXPECT_EQ(Kafkas(one + claims).value().oauth_principal_claim, "azp");
  Expect(Kafkas(two + claims), "taken");  // without OAuth it makes no difference
  Expect(Kafkas(two + claims + "sasl.enabled.mechanisms=OAUTHBEARER"), "all listeners share");

  const std::string limits = own + "gssapi.connections.max.reauth.ms=9000\n" + own +
                             "oauthbearer.connections.max.reauth.ms=5000\n" + own +
                             "plain.connections.max.reauth.ms=0\n";
  EXPECT_EQ(Kafkas(one + limits).value().broker_defaults.at("connections.max.reauth.ms"), "5000");
  Expect(Kafkas(two + limits), "all listeners share");
  Expect(Kafkas(two + own + "plain.connections.max.reauth.ms=9\nconnections.max.reauth.ms=9"),
         "taken");
  Expect(Kafkas(one + limits + own + "scram-sha-256.connections.max.reauth.ms=1h"), "reauth.ms");
}

TEST(Security, KafkasNamesAreTranslated) {
  const std::string stores =
      "ssl.keystore.type=PEM\nssl.keystore.location=/"
      "k\nssl.truststore.type=PEM\nssl.truststore.location=/"
      "t\nssl.client.auth=required\nsuper.users=User:a;User:CN=b,O=c\n";
  EXPECT_FALSE(Kafkas(stores + "sasl.enabled.mechanisms=GSSAPI").value().HasSecurity());
  const std::string file = stores + R"(listeners=SSL://h:1,IN://h:2,OUT://h:3
listener.security.protocol.map=SSL:SSL,IN:SASL_SSL,OUT:SASL_SSL,UNUSED:SSL
listener.name.out.ssl.client.auth=requested
ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/
sasl.enabled.mechanisms=PLAIN,OAUTHBEARER
sasl.oauthbearer.jwks.endpoint.url=file:///keys
sasl.oauthbearer.expected.issuer=i
sasl.oauthbearer.expected.audience=a
kronika.oauth_algorithms=RS256
)";
  const Options options = Kafkas(file).value();
  EXPECT_EQ(options.ProtocolOf("IN"), SecurityProtocol::kSaslSsl);
  EXPECT_EQ(options.ClientAuthOf("SSL"), ClientAuth::kRequired);
  EXPECT_EQ(options.ClientAuthOf("IN"), ClientAuth::kNone);
  EXPECT_EQ(options.ClientAuthOf("OUT"), ClientAuth::kRequested);
  EXPECT_EQ((Names{options.tls_certificate, options.tls_key, options.tls_client_authority,
                   options.oauth_keys.location}),
            (Names{"/k", "/k", "/t", "/keys"}));
  EXPECT_EQ(options.tls_principal_rules.PrincipalOf("CN=x").value(), "User:x");
  EXPECT_EQ(options.super_users, (Names{"User:a", "User:CN=b,O=c"}));
  EXPECT_EQ(options.sasl_mechanisms, (Names{"PLAIN", "OAUTHBEARER"}));
  Expect(Kafkas(file + "listener.name.ssl.ssl.truststore.location=/few"), "all listeners share");
  Expect(Kafkas(file + "principal.builder.class=Own"), "Java classes");
  Expect(Kafkas(file + "ssl.keystore.type=JKS"), "tls_certificate: is required");
}

}  // namespace
}  // namespace kronika::config
