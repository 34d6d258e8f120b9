// One check reports all problems and warnings, in the names of the file that it was given.
#include "config/check.h"

#include <gtest/gtest.h>

namespace kronika::config {
namespace {

CheckReport CheckProperties(const std::string& lines) {
  return CheckSources({.yaml = "broker.id=1\nlog.dirs=/d\n" + lines, .yaml_name = "a.properties"});
}

std::string SubjectsOfProblems(const CheckReport& report) {
  std::string out;
  for (const Error& error : report.problems)
    out += error.text.substr(0, error.text.find(':')) + ";";
  return out;
}

TEST(ConfigCheck, ListsAllProblemsUnderTheirPropertyNames) {
  EXPECT_EQ(SubjectsOfProblems(CheckProperties(R"(broker.id=0
controller.quorum.voters=0@a:3,1@b:3
controller.listener.names=C
listeners=SASL_PLAINTEXT://:2,C://:3
sasl.enabled.mechanisms=NTLM
log.retention.hours=
log.roll.hours=0
num.partitions=0
kronika.workers=0)")),
            "log.retention.hours;sasl.enabled.mechanisms;"
            "kronika.workers;num.partitions;log.roll.hours;advertised.listeners;listeners;"
            "listeners (C);");
}

TEST(ConfigCheck, NamesQuotesAroundListenersAsTheOnlyProblem) {
  for (const char* lines :
       {"listeners=\"PLAINTEXT://localhost:1\"", "advertised.listeners='PLAINTEXT://a:1'",
        "listeners=A://localhost:1\nlistener.security.protocol.map='A:SSL'"}) {
    const auto problems = CheckProperties(lines).problems;
    ASSERT_EQ(problems.size(), 1u) << lines;
    EXPECT_TRUE(problems.front().text.contains("quotes")) << problems.front().text;
  }
}

TEST(ConfigCheck, AnInvalidValueIsReportedOnce) {
  EXPECT_EQ(
      SubjectsOfProblems(CheckSources({.yaml = "node_id: x\nlisteners: A\nallow_insecure: A"})),
      "listeners;node_id;data_dir;");
  EXPECT_EQ(CheckSources({.yaml = "rack: ["}).problems.size(), 1u);
}

TEST(ConfigCheck, QuotedAdviceWorksWhenAppendedToTheFile) {
  const std::string file =
      "listeners=SSL://h:1\nssl.keystore.type=PEM\nssl.keystore.location=/k\n"
      "ssl.truststore.type=PEM\nssl.truststore.location=/t\n";
  const std::string text = CheckProperties(file).problems.at(0).text;
  for (const std::string line : {"kronika.allow_insecure=true", "ssl.client.auth=required"}) {
    EXPECT_TRUE(text.contains("'" + line + "'")) << text;
    EXPECT_EQ(SubjectsOfProblems(CheckProperties(file + line)), "");
  }
  EXPECT_TRUE(CheckProperties("allow_insecure: true")
                  .ignored.at(0)
                  .why.contains("kronika.allow_insecure="));
}

TEST(ConfigCheck, AcceptsKafkasSpellings) {
  const CheckReport report = CheckProperties(R"(listeners=tc-0://localhost:1,sasl_no://localhost:2
listener.security.protocol.map=Tc-0 : sasl_plaintext, SASL_NO:PLAINTEXT
listener.name.tc-0.sasl.enabled.mechanisms=SCRAM-SHA-512
sasl.enabled.mechanisms=GSSAPI
queued.max.request.bytes=-1
connections.max.idle.ms=-1
log.cleaner.io.max.bytes.per.second=1.7976931348623157E308
log.retention.ms=-5
kronika.remote.upload.interval.ms=600
kronika.storage.delete.grace.ms=7)");
  ASSERT_EQ(SubjectsOfProblems(report), "");
  EXPECT_EQ(report.options.ProtocolOf("TC-0"), SecurityProtocol::kSaslPlaintext);
  EXPECT_EQ(report.options.sasl_mechanisms, std::vector<std::string>{"SCRAM-SHA-512"});
  EXPECT_EQ(
      report.options.topic_defaults,
      (metadata::ConfigMap{{"kronika.remote.upload.interval.ms", "600"}, {"retention.ms", "-1"}}));
  EXPECT_EQ(report.options.broker_defaults.at("kronika.storage.delete.grace.ms"), "7");
}

TEST(ConfigCheck, AListenerNamedAfterASecureProtocolKeepsIt) {
  for (const char* name : {"SSL", "SASL_SSL", "SASL_PLAINTEXT"}) {
    const CheckReport report = CheckProperties(
        std::string("kronika.tls_certificate=c\nkronika.tls_key=k\nlisteners=") + name +
        "://localhost:1\nlistener.security.protocol.map=" + name + ":PLAINTEXT");
    EXPECT_EQ(SubjectsOfProblems(report), "");
    EXPECT_EQ(Name(report.options.ProtocolOf(name)), name);
    EXPECT_TRUE(report.warnings.at(0).contains(":PLAINTEXT is ignored"));
  }
}

TEST(ConfigCheck, AShareSessionShorterThanItsHeartbeatIsAWarning) {
  const CheckReport report = CheckProperties("group.share.session.timeout.ms=5000");
  EXPECT_EQ(SubjectsOfProblems(report), "");
  ASSERT_EQ(report.warnings.size(), 1u);
  EXPECT_TRUE(report.warnings[0].contains("greater than group.share.heartbeat.interval.ms (5000)"));
  EXPECT_TRUE(CheckProperties("group.share.session.timeout.ms=5001").warnings.empty());
}

TEST(ConfigCheck, DelegationTokensWithoutScramAreAWarning) {
  Sources sources{.yaml = "node_id: 1\ndata_dir: /d\ndelegation_token_secret_file: s\n"};
  EXPECT_TRUE(CheckSources(sources).warnings.empty());
  sources.yaml += "sasl_mechanisms: [PLAIN]\n";
  const CheckReport report = CheckSources(sources);
  EXPECT_EQ(SubjectsOfProblems(report), "");
  ASSERT_EQ(report.warnings.size(), 1u);
  EXPECT_TRUE(report.warnings[0].ends_with("SCRAM-SHA-512 to sasl_mechanisms"));
}

TEST(ConfigCheck, TheFipsVariableWarnsAndChangesNoEndpoint) {
  Sources sources{.yaml =
                      "node_id: 1\ndata_dir: /d\nstorage_url: s3://bucket/p\n"
                      "storage_web_identity_file: t\nstorage_role_arn: r\n"};
  EXPECT_TRUE(CheckSources(sources).warnings.empty());
  sources.environment["AWS_USE_FIPS_ENDPOINT"] = "True";
  const CheckReport report = CheckSources(sources);
  ASSERT_EQ(SubjectsOfProblems(report), "");
  EXPECT_TRUE(report.options.storage.endpoint.contains("/s3.us-east-1."));
  EXPECT_TRUE(report.options.storage.sts_endpoint.contains("/sts.us-east-1."));
  EXPECT_EQ(report.warnings.size(), 2u);
  sources.yaml +=
      "storage_region: us-gov-west-1\n"
      "storage_endpoint: https://s3-fips.us-gov-west-1.amazonaws.com";
  EXPECT_TRUE(CheckSources(sources).warnings.empty());
}

TEST(ConfigCheck, TheOnlyTlsListenerNeverFallsBackToTheGeneralTrustStore) {
  const std::string file =
      "listeners=SSL://localhost:1\nssl.keystore.type=PEM\nssl.keystore.location=/k\n"
      "ssl.truststore.type=PEM\nssl.truststore.location=/all\nlistener.name.ssl.ssl.truststore.";
  EXPECT_EQ(CheckProperties(file + "location=/few").options.tls_client_authority, "/few");
  EXPECT_EQ(SubjectsOfProblems(CheckProperties(file + "certificates=x")),
            "listener.name.ssl.ssl.truststore.certificates;");
}

TEST(ConfigCheck, WarnsOfWhatNeedsActionButAllowsAStart) {
  for (const auto& [line, advice] :
       Properties{{"controller.quorum.voters=1@a:1,2@b:1", "kronika format --brokers"},
                  {"advertised.listeners=PLAINTEXT://h:9092", "127.0.0.1:9092 only"},
                  {"authorizer.class.name=A", "rights enforce"},
                  {"log.dirs=/d # data", "its own line"}}) {
    const CheckReport report = CheckProperties(line);
    EXPECT_EQ(SubjectsOfProblems(report), "");
    EXPECT_TRUE(report.warnings.at(0).contains(advice)) << line;
  }
}

TEST(ConfigCheck, AnUnknownVariableGetsTheRightForm) {
  const auto warnings = [](const std::string& name, const std::string& value) {
    const CheckReport report =
        CheckSources({.yaml = "node_id: 1\ndata_dir: /d", .environment = {{name, value}}});
    EXPECT_EQ(SubjectsOfProblems(report), "");
    return report.warnings;
  };
  for (const auto& [name, form] :
       Properties{{"LOG_RETENTION_HOURS", "KRONIKA_TOPIC_DEFAULTS=retention.ms=7200000"},
                  {"TOPIC_DEFAULTS_RETENTION_MS", "KRONIKA_TOPIC_DEFAULTS=retention.ms=2"},
                  {"NUM_PARTITIONS", "KRONIKA_BROKER_DEFAULTS=num.partitions=2"},
                  {"BROKER_DEFAULTS_NUM_PARTITIONS", "KRONIKA_BROKER_DEFAULTS=num.partitions=2"},
                  {"LOG_DIRS", "KRONIKA_DATA_DIR"}}) {
    EXPECT_TRUE(warnings("KRONIKA_" + name, "2").at(0).contains(form)) << name;
  }
  EXPECT_FALSE(warnings("KRONIKA_PASSWORD", "secret").at(0).contains("secret"));
  for (const char* name :
       {"HOME", "KRONIKA_BROKERS", "KRONIKA_REGISTRY", "KRONIKA_PORT", "KRONIKA_SERVICE_HOST"})
    EXPECT_TRUE(warnings(name, "tcp://h:1").empty()) << name;
}

}  // namespace
}  // namespace kronika::config
