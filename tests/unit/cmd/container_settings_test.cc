// The variables of Kafka images, as the broker will load them.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "cmd/kronika/image/earlier_volume.h"
#include "cmd/kronika/image/jaas_file.h"
#include "cmd/kronika/image/translation.h"
#include "cmd/kronika/image/volume.h"
#include "metadata/configs/broker_configs.h"

namespace kronika::cmd::container {
namespace {

constexpr const char* kSomePem = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

// `variables`: a NAME=VALUE on each line.
StartPlan PlanOf(const std::string& variables, const config::Properties& files = {}) {
  const config::Properties parsed = config::ParseProperties(variables);
  const Environment environment(parsed.begin(), parsed.end());
  const auto read_file = [&](const std::string& path) -> Result<std::string> {
    if (!files.contains(path)) return Fail(ErrorCode::kNotFound, "absent", path);
    return files.at(path);
  };
  return PlanStart(ReadVariables(environment), {.environment = environment,
                                                .host_name = "box",
                                                .read_file = read_file,
                                                .data_dir = "/d",
                                                .run_dir = "/r",
                                                .admin_listener = "0.0.0.0:9644",
                                                .peer_listener = "127.0.0.1:9192"});
}

std::string AsLines(const std::vector<std::string>& lines) {
  return fmt::format("{}", fmt::join(lines, "\n"));
}

TEST(ContainerSettings, ReadsNamesAsTheVendorsDo) {
  EXPECT_EQ(ReadVariables({{"KAFKA_A_B__C___D", "1"},
                           {"KAFKA_CFG_X", "2"},
                           {"KAFKA_X", "3"},
                           {"KAFKA_PORT", "tcp://box:9092"},
                           {"KAFKA_SSL_SERVICE_HOST", "box"},
                           {"KAFKA_PORT_9092_TCP_PROTO", "tcp"},
                           {"HOME", "/"}})
                .properties,
            (config::Properties{{"a.b_c-d", "1"}, {"x", "2"}}));
}

TEST(ContainerSettings, CompletesASingleBrokerAndLetsOwnVariablesWin) {
  const StartPlan plan = PlanOf(R"(KAFKA_NODE_ID=7
      KAFKA_LISTENERS=PLAINTEXT://:1,CONTROLLER://:2
      KAFKA_CONTROLLER_QUORUM_VOTERS=7@alias:2
      KAFKA_HEAP_OPTS=-Xmx1g
      KAFKA_BROKER_RACK=a\\b
      KRONIKA_NODE_ID=8
      CLUSTER_ID=mine)");
  ASSERT_EQ(AsLines(plan.problems), "");
  EXPECT_EQ(plan.options.node_id.value, 8);
  EXPECT_EQ(plan.options.rack, "a\\b");
  EXPECT_EQ(plan.options.advertised_listeners.at(0).address.Describe(), "box:1");
  EXPECT_EQ(plan.options.PeerAddress().Describe(), "127.0.0.1:2");
  EXPECT_EQ(plan.options.console, config::ConsoleMode::kOpen);
  EXPECT_EQ(plan.options.journal_files, 4u);
  EXPECT_EQ(plan.options.disk_reserve_bytes, 64u << 20);
  EXPECT_EQ(plan.cluster_id, "mine");
  EXPECT_TRUE(AsLines(plan.notes).contains("KAFKA_HEAP_OPTS has no effect"));
  EXPECT_EQ(PlanOf("KAFKA_MESSAGE_MAX_BYTES=10000000").options.journal_files, 8u);
}

TEST(ContainerSettings, WarnsIfAllListenersAreOnLoopback) {
  const auto warns = [](const std::string& listeners) {
    const StartPlan plan = PlanOf("KAFKA_LISTENERS=" + listeners);
    EXPECT_EQ(AsLines(plan.problems), "") << listeners;
    return AsLines(plan.notes).contains("are on loopback");
  };
  EXPECT_TRUE(warns("PLAINTEXT://localhost:1,CONTROLLER://:2"));
  EXPECT_TRUE(warns("PLAINTEXT://[::1]:1"));
  EXPECT_FALSE(warns("PLAINTEXT://:1,CONTROLLER://localhost:2"));
}

TEST(ContainerSettings, RefusesWhatWouldSplitTheClusterOrWeakenSecurity) {
  const std::string tls =
      "KAFKA_LISTENERS=SSL://:1,SASL_SSL://:2,CONTROLLER://:3\nKAFKA_SSL_KEYSTORE_LOCATION=/pem\n";
  const std::string zookeeper =
      "KAFKA_ZOOKEEPER_CONNECT=z:1\nKAFKA_BROKER_ID=1\nKAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1\n";
  const std::string voters = "KAFKA_NODE_ID=1\nKAFKA_CONTROLLER_QUORUM_VOTERS=1@a:3,2@b:3\n";
  const std::string acls = "KAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer\n";
  const config::Properties files = {{"/pem", kSomePem}, {"/jks", "\xFE\xED\xFE\xED"}};
  const std::tuple<std::string, const char*, const char*> cases[] = {
      {zookeeper, "KAFKA_DEFAULT_REPLICATION_FACTOR=3", "QUORUM_VOTERS"},
      {"", "KAFKA_PROCESS_ROLES=controller", "no dedicated controllers"},
      {"", "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=other:9092", "QUORUM_VOTERS"},
      {"", "KRONIKA_PEER_LISTENER=0.0.0.0:1", "no other broker"},
      {"", "KAFKA_LOG_RETENTION_HOURS=", "KAFKA_LOG_RETENTION_HOURS: the value is empty"},
      {"", "KAFKA_ADVERTISED_LISTENERS=SSL://a:1", "is required by listener SSL"},
      {"KAFKA_MAX_CONNECTIONS_PER_IP=9\n", "KAFKA_MAX_CONNECTIONS_PER_IP_OVERRIDES=a:10, [::1]:0",
       "cannot honour"},
      {tls + voters, "KAFKA_NODE_ID=3", "not among the voters"},
      {tls + voters, "KAFKA_INTER_BROKER_LISTENER_NAME=SSL", "KRONIKA_PEER_TLS"},
      {tls, "KAFKA_SSL_KEYSTORE_LOCATION=/jks", "keytool"},
      {tls, "KAFKA_SSL_KEYSTORE_FILENAME=absent", "mount the file"},
      {tls, "KAFKA_SSL_ENABLED_PROTOCOLS=TLSv1.3", "cannot honour"},
      {tls, "KAFKA_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH=required", "tls_client_authority"},
      {tls, "KAFKA_LISTENER_NAME_SSL_SSL_KEYSTORE_LOCATION=/other", "the same value"},
      {tls, "KAFKA_LISTENER_NAME_SASL_SSL_PLAIN_SASL_SERVER_CALLBACK_HANDLER_CLASS=a",
       "cannot honour"},
      {tls, "KAFKA_LISTENER_NAME_SASL_SSL_PLAIN_SASL_JAAS_CONFIG=a.Ldap required;", "Java classes"},
      {tls, "KAFKA_CLIENT_USERS=a,b\nKAFKA_CLIENT_PASSWORDS=c", "as many passwords"},
      {acls, "KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true", "set it to false"}};
  for (const auto& [valid, change, advice] : cases) {
    EXPECT_EQ(AsLines(PlanOf(valid, files).problems), "") << valid;
    const std::string problems = AsLines(PlanOf(valid + change, files).problems);
    EXPECT_TRUE(problems.contains(advice)) << change << ": " << problems;
  }
}

TEST(ContainerSettings, IgnoresOnlyOverridesThatRaiseTheConnectionLimit) {
  const std::string overrides = "KAFKA_MAX_CONNECTIONS_PER_IP_OVERRIDES=a:10,[::1]:9\n";
  EXPECT_EQ(AsLines(PlanOf(overrides + "KAFKA_MAX_CONNECTIONS_PER_IP=9").problems), "");
  EXPECT_TRUE(AsLines(PlanOf(overrides).problems).contains("cannot honour"));
}

TEST(ContainerSettings, RefusesAProtectiveSettingAlsoOnAnExistingVolume) {
  const std::string variable = "KAFKA_LOG_CLEANER_ENABLE";
  EXPECT_TRUE(AsLines(PlanOf(variable + "=false").problems).starts_with(variable + ": "));
  const StartPlan plan = PlanOf(variable + "=false", {{"/d/identity", ""}});
  EXPECT_TRUE(AsLines(plan.problems).starts_with(variable + ": "));
}

TEST(ContainerSettings, FindsWhatAnEarlierVolumeMustNotIgnore) {
  const Environment harmless = {{"KAFKA_LISTENERS", "PLAINTEXT://:1"},
                                {"KAFKA_HEAP_OPTS", "-Xmx1g"},
                                {"KAFKA_DELETE_TOPIC_ENABLE", "true"},
                                {"KAFKA_MIN_INSYNC_REPLICAS", "1"},
                                {"KAFKA_LOG_RETENTION_CHECK_INTERVAL_MS", "9"},
                                {"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "IN:SASL_SSL"}};
  EXPECT_EQ(AsLines(FindProtectiveVariables(ReadVariables(harmless))), "");
  for (const auto& [variable, value] :
       Environment{{"KAFKA_ADVERTISED_LISTENERS", "IN://a:1"},
                   {"KAFKA_AUTHORIZER_CLASS_NAME", "kafka.security.authorizer.AclAuthorizer"},
                   {"KAFKA_CFG_LOG_RETENTION_HOURS", "-1"},
                   {"KAFKA_DELETE_TOPIC_ENABLE", "false"},
                   {"KAFKA_LOG_CLEANER_ENABLE", "false"},
                   {"KAFKA_OPTS", "-Djava.security.auth.login.config=/jaas"},
                   {"KAFKA_SSL_CLIENT_AUTH", "required"}}) {
    Environment changed = harmless;
    changed[variable] = value;
    EXPECT_EQ(AsLines(FindProtectiveVariables(ReadVariables(changed))), variable);
  }
}

TEST(ContainerSettings, CanDisableTopicDeletion) {
  const StartPlan plan = PlanOf("KAFKA_DELETE_TOPIC_ENABLE=FALSE");
  ASSERT_EQ(AsLines(plan.problems), "");
  EXPECT_FALSE(metadata::ResolveBrokerSettings(plan.options.broker_defaults).delete_topics);
}

TEST(ContainerSettings, BitnamiRequiresClientCertificatesByDefault) {
  const std::string certs = "/opt/bitnami/kafka/config/certs/kafka.";
  const StartPlan plan =
      PlanOf("KAFKA_CFG_LISTENERS=SSL://:1",
             {{certs + "keystore.jks", kSomePem}, {certs + "truststore.jks", kSomePem}});
  ASSERT_EQ(AsLines(plan.problems), "");
  EXPECT_EQ(plan.options.ClientAuthOf("SSL"), ClientAuth::kRequired);
  EXPECT_EQ(plan.files.at(plan.options.tls_client_authority), kSomePem);
  EXPECT_TRUE(plan.options.admin_listener.loopback());
}

TEST(ContainerSettings, OffersPlainWithoutTlsOnlyWhereKafkaWould) {
  const auto offers = [](const std::string& more) {
    const StartPlan plan = PlanOf("KAFKA_LISTENERS=SASL_PLAINTEXT://:1\n" + more);
    EXPECT_EQ(AsLines(plan.problems), "") << more;
    return plan.options.sasl_plain_without_tls;
  };
  EXPECT_TRUE(offers("KAFKA_SASL_ENABLED_MECHANISMS=PLAIN"));
  EXPECT_TRUE(offers("KAFKA_CFG_NODE_ID=0"));
  EXPECT_FALSE(offers(""));
  EXPECT_FALSE(offers("KAFKA_CFG_SASL_ENABLED_MECHANISMS=SCRAM-SHA-512"));
  EXPECT_FALSE(offers("KAFKA_CFG_NODE_ID=0\nKRONIKA_SASL_PLAIN_WITHOUT_TLS=false"));
}

TEST(ContainerSettings, CollectsUsersWithoutShowingPasswords) {
  const char* jaas = R"(/* { */ KafkaServer { a.PlainLoginModule required // user_no="x"
      user_a="secret;}//\""; }; Client { a.PlainLoginModule required user_zk="x"; };)";
  const StartPlan plan =
      PlanOf(R"(KAFKA_LISTENERS=SASL_PLAINTEXT://:1
      KAFKA_OPTS=-Djava.security.auth.login.config=/jaas -Dother
      KAFKA_CLIENT_USERS=b
      KAFKA_CLIENT_PASSWORDS_FILE=/b
      KAFKA_ADD_SCRAM_1=SCRAM-SHA-256=[name=c,password="secret="])",
             {{"/jaas", std::string("\uFEFF") + jaas}, {"/b", "\uFEFFsecret\r\n"}});
  ASSERT_EQ(AsLines(plan.problems), "");
  EXPECT_EQ(plan.access.passwords,
            (config::Properties{{"a", "secret;}//\""}, {"b", "secret"}, {"c", "secret="}}));
  EXPECT_FALSE((AsLines(plan.notes) + plan.files.at(plan.config_path)).contains("secret"));
  for (const char* broken : {"A { m required }", "A { m required a=\"; };", "m required;", "{"})
    EXPECT_FALSE(ParseJaasFile(broken)) << broken;
}

TEST(ContainerSettings, FirstUsersGetNoAclsAndCannotBeChangedSilently) {
  metadata::Identity identity;
  identity.voters.emplace_back();
  identity.access.users = *metadata::NewAdministrator("a", Secret("old"));
  EXPECT_EQ(metadata::RecordsOf(identity.access).size(), kScramMechanisms.size());
  EXPECT_TRUE(CheckAccessUnchanged({.passwords = {{"a", "old"}}}, identity));
  EXPECT_FALSE(CheckAccessUnchanged({.passwords = {{"a", "new"}}}, identity));
  EXPECT_FALSE(CheckAccessUnchanged({.passwords = {{"a", "old"}, {"b", "x"}}}, identity));
  EXPECT_FALSE(CheckAccessUnchanged({.passwords = {}, .enforces_acls = true}, identity));
}

TEST(ContainerSettings, InitialTopicsThatCannotBeCreatedRefuseOnlyTheFirstStart) {
  const std::string acls = "\nKAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer";
  const std::string sasl = "\nKAFKA_LISTENERS=SASL_PLAINTEXT://:1";
  const auto is_refused = [](const std::string& value, const config::Properties& files = {}) {
    return AsLines(PlanOf("KAFKA_CREATE_TOPICS=" + value, files).problems)
        .contains("KAFKA_CREATE_TOPICS: ");
  };
  for (const std::string& value : std::vector<std::string>{
           "a:x:1", "a:1:1 --config=retention.ms=-1", "a:1:1:compact --config=retention.ms=-1",
           "$NAME:1:1", "a:1:1" + sasl, "a:1:1" + acls + "\nKAFKA_SUPER_USERS=User:admin"}) {
    EXPECT_TRUE(is_refused(value)) << value;
    EXPECT_FALSE(is_refused(value, {{"/d/identity", ""}})) << value;
  }
  EXPECT_FALSE(is_refused("a:1:1:compact, b:2:1"));
  EXPECT_FALSE(is_refused("a:1:1" + acls + "\nKAFKA_SUPER_USERS=User:ANONYMOUS"));
}

TEST(ContainerSettings, DataGoesToAMountedDirectory) {
  const auto chosen = [](const std::string& mount) {
    return ChooseVolume({.own = "/none/own",
                         .log_dirs = {"/none/logs/"},
                         .vendors = {"/tmp/none/logs", "/none/vendor/data"},
                         .mounts = "a / ext4\nb " + mount + " ext4\n"})
        .value();
  };
  EXPECT_EQ(chosen("/tmp"), "/none/own");
  EXPECT_EQ(chosen("/none/logs"), "/none/logs/");
  EXPECT_EQ(chosen("/none/vendor"), "/none/vendor/data");
}

TEST(ContainerSettings, FurtherLogDirsMustBeMounted) {
  const VolumeCandidates candidates{.own = "/own",
                                    .log_dirs = {"/a/", "/b", "/c/kafka", "/tmp/d"},
                                    .mounts = "r / ext4\na /a ext4\nc /c xfs\nt /tmp tmpfs\n"};
  EXPECT_EQ(ChooseFurtherVolumes(candidates, "/a"), std::vector<std::string>{"/c/kafka"});
}

}  // namespace
}  // namespace kronika::cmd::container
