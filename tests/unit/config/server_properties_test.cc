// A server.properties of Apache Kafka as a node file: what is taken, what is named as ignored, and
// what is refused.
#include "config/server_properties.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "config/options.h"

namespace kronika::config {
namespace {

// The lines of the file that comes with Kafka 4, without its comments.
constexpr std::string_view kShipped = R"(process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL
num.network.threads=3
num.io.threads=8
socket.send.buffer.bytes=102400
socket.receive.buffer.bytes=102400
socket.request.max.bytes=104857600
log.dirs=/tmp/kraft-combined-logs
num.partitions=4
num.recovery.threads.per.data.dir=1
offsets.topic.replication.factor=1
share.coordinator.state.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
log.retention.hours=168
log.segment.bytes=1073741824
log.retention.check.interval.ms=300000
)";

Result<Options> LoadText(std::string text) {
  return Load({.yaml = std::move(text), .yaml_name = "server.properties"});
}

std::vector<std::string> Ignored(std::string_view text) {
  std::vector<std::string> out;
  const auto translated = FromServerProperties(ParseProperties(text));
  EXPECT_TRUE(translated.problems.empty());
  for (const auto& each : translated.ignored) {
    EXPECT_FALSE(each.why.empty()) << each.name;
    out.push_back(each.name);
  }
  return out;
}

TEST(ServerProperties, TheFileThatComesWithKafkaStartsABroker) {
  const auto options = LoadText(std::string(kShipped) + "kronika.allow_insecure=true\n");
  ASSERT_TRUE(options) << options.error().Describe();
  EXPECT_EQ(options->node_id.value, 1);
  EXPECT_EQ(options->data_dir, "/tmp/kraft-combined-logs");
  ASSERT_EQ(options->listeners.size(), 1u);
  EXPECT_EQ(options->listeners[0].address.Describe(), "0.0.0.0:9092");
  EXPECT_EQ(options->advertised_listeners[0].address.Describe(), "localhost:9092");
  EXPECT_EQ(options->peer_listener.Describe(), "0.0.0.0:9093");
  EXPECT_EQ(options->topic_defaults.at("retention.ms"), "604800000");
  EXPECT_EQ(options->broker_defaults.at("num.partitions"), "4");
}

TEST(ServerProperties, WhatIsIgnoredIsNamed) {
  const auto names = Ignored(kShipped);
  for (const std::string_view name :
       {"process.roles", "num.io.threads", "inter.broker.listener.name",
        "transaction.state.log.min.isr", "socket.send.buffer.bytes"}) {
    EXPECT_NE(std::ranges::find(names, name), names.end()) << name;
  }
  for (const std::string_view name : {"node.id", "log.dirs", "num.partitions", "log.segment.bytes"})
    EXPECT_EQ(std::ranges::find(names, name), names.end()) << name;
  EXPECT_EQ(Ignored("log.dirs=/a,/b\nnothing.at.all=1\nunclean.leader.election.enable=true"),
            (std::vector<std::string>{"nothing.at.all", "unclean.leader.election.enable"}));
}

TEST(ServerProperties, AnAssignorsClassIsIgnored) {
  EXPECT_EQ(Ignored("group.consumer.assignors=org.example.Assignor").size(), 1u);
  EXPECT_EQ(Ignored("group.consumer.assignors=range").size(), 0u);
}

TEST(ServerProperties, AFolderKeepsItsBlanks) {
  const auto options = LoadText("node.id=1\nlog.dirs= /srv/my data/kafka , /b");
  ASSERT_TRUE(options) << options.error().Describe();
  EXPECT_EQ(options->data_dir, "/srv/my data/kafka");
}

TEST(ServerProperties, TheShorterUnitWins) {
  const auto options = LoadText(
      "node.id=1\nlog.dirs=/"
      "d\nlog.retention.ms=5000\nlog.retention.minutes=3\nlog.retention.hours=1");
  ASSERT_TRUE(options) << options.error().Describe();
  EXPECT_EQ(options->topic_defaults.at("retention.ms"), "5000");
}

TEST(ServerProperties, AConfigWithoutAnEffectIsKept) {
  const auto options = LoadText("node.id=1\nlog.dirs=/d\nlog.flush.interval.ms=1000");
  ASSERT_TRUE(options) << options.error().Describe();
  EXPECT_EQ(options->topic_defaults.at("flush.ms"), "1000");
}

TEST(ServerProperties, MistakesAreRefusedByName) {
  const auto refusal = [](const std::string& line) {
    const auto options = LoadText("node.id=1\nlog.dirs=/d\n" + line);
    return options ? std::string("taken") : options.error().Describe();
  };
  EXPECT_NE(refusal("listeners=OUT://h:9092\nlistener.security.protocol.map=OUT:SASL_SSL")
                .find("tls_certificate: is required by listener OUT"),
            std::string::npos);
  EXPECT_NE(refusal("num.partitions=many").find("num.partitions"), std::string::npos);
  EXPECT_NE(refusal("kronika.journal_fils=3").find("journal_files"), std::string::npos);
  EXPECT_EQ(refusal("node.id=0"), "taken");
  EXPECT_NE(refusal("node.id=-2").find("from 0 to"), std::string::npos);
  EXPECT_NE(refusal("listeners=PLAINTEXT://:9092").find("0.0.0.0"), std::string::npos);
}

TEST(ServerProperties, TakesCapitalsAndBlanksAsKafkaDoes) {
  const auto options =
      Load({.yaml = "node.id=7 \nlog.dirs=/data\t\nauto.create.topics.enable=FALSE\n",
            .yaml_name = "SERVER.PROPERTIES"});
  ASSERT_TRUE(options) << options.error().Describe();
  EXPECT_EQ(options->node_id.value, 7);
  EXPECT_EQ(options->data_dir, "/data");
  EXPECT_EQ(options->broker_defaults.at("auto.create.topics.enable"), "false");
  EXPECT_FALSE(LoadText("node.id=7\nlog.dirs=/data\ncontroller.listener.names=C\nlisteners=C\n"));
}

TEST(ServerProperties, AMalformedNumberIsRefusedWithItsFileAndKey) {
  for (const std::string key : {"log.retention.hours", "log.retention.minutes", "log.roll.hours",
                                "log.retention.ms", "log.flush.interval.ms", "num.partitions",
                                "group.consumer.session.timeout.ms", "broker.id"}) {
    for (const char* value : {"", " ", "-", "7d", "7,", "1.5", "99999999999999999999"}) {
      const auto options = LoadText(fmt::format("node.id=1\nlog.dirs=/d\n{}={}", key, value));
      ASSERT_FALSE(options) << key << '=' << value;
      EXPECT_EQ(options.error().where, "server.properties");
      EXPECT_TRUE(options.error().text.starts_with(key)) << options.error().text;
    }
  }
}

TEST(ServerProperties, HoursAreConvertedExactlyOrRefused) {
  const std::string front = "node.id=1\nlog.dirs=/d\nbroker.rack=\nlog.retention.hours=";
  EXPECT_EQ(LoadText(front + "+2").value().topic_defaults.at("retention.ms"), "7200000");
  EXPECT_FALSE(LoadText(front + "144115188075855872")) << "2^57 hours wrap around to 0 ms";
}

}  // namespace
}  // namespace kronika::config
