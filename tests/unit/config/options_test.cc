// The node file: sources, their order, what is refused and with which words.
#include "config/options.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kronika::config {
namespace {

constexpr std::string_view kMinimal = "node_id: 2\ndata_dir: /tmp/k\n";

Sources Yaml(std::string_view more) {
  Sources sources;
  sources.yaml = std::string(kMinimal) + std::string(more);
  sources.yaml_name = "node.yaml";
  return sources;
}

std::string Refusal(const Sources& sources) {
  const auto loaded = Load(sources);
  return loaded ? "" : loaded.error().Describe();
}

// The sentence must name the key and the reason; `part` is what the reader needs.
void ExpectRefused(std::string_view yaml, std::string_view part) {
  const auto text = Refusal(Yaml(yaml));
  EXPECT_NE(text.find(part), std::string::npos) << yaml << " → " << text;
}

TEST(Options, DefaultsAreWhatTheTableSays) {
  const auto options = Load(Yaml(""));
  ASSERT_TRUE(options) << options.error().Describe();
  EXPECT_EQ(options->node_id, BrokerId{2});
  EXPECT_EQ(options->journal_files, 8u);
  EXPECT_EQ(options->journal_file_bytes, 64u << 20);
  EXPECT_EQ(options->durability, "fsync");
  EXPECT_EQ(options->workers, std::nullopt);
  ASSERT_EQ(options->listeners.size(), 1u);
  EXPECT_EQ(options->listeners[0].address.Describe(), "127.0.0.1:9092");
  EXPECT_EQ(options->advertised_listeners, options->listeners);
  EXPECT_EQ(options->PeerAddress().Describe(), "127.0.0.1:9192");
}

TEST(Options, TheConsoleIsLocalUntilItIsOpened) {
  EXPECT_EQ(Load(Yaml("admin_listener: 0.0.0.0:9644\nallow_insecure: true\n"))->console,
            ConsoleMode::kLocal);
  EXPECT_EQ(Load(Yaml("console: off\n"))->console, ConsoleMode::kOff);
  EXPECT_EQ(Load(Yaml("console_hosts: [a.test, b]\n"))->console_hosts,
            (std::vector<std::string>{"a.test", "b"}));
  ExpectRefused("console: true\n", "not one of local, open, off");
  ExpectRefused("console_hosts: a.test:443\n", "leave out scheme, port");
  ExpectRefused("console_schema_registry_url: a.test:8081\n", "begins with http://");
  ExpectRefused("console_schema_registry_url: http://u:p@a.test\n", "not the URL");
}

TEST(Options, LaterSourcesWin) {
  auto sources =
      Yaml("rack: file\njournal_io: thread\nlog_level: warn\ntopic_defaults:\n  retention.ms: 1\n");
  sources.environment = {
      {"KRONIKA_RACK", "environment"}, {"KRONIKA_LOG_LEVEL", "debug"}, {"HOME", "/root"}};
  sources.overrides = {"rack=override", "topic_defaults.retention.ms=2",
                       "topic_defaults.cleanup.policy=compact,delete"};
  const auto options = Load(sources);
  ASSERT_TRUE(options) << options.error().Describe();
  EXPECT_EQ(options->rack, "override");
  EXPECT_EQ(options->log_level, LogLevel::kDebug);
  EXPECT_EQ(options->journal_device.io, JournalIo::kThread);
  const metadata::ConfigMap expected = {{"cleanup.policy", "compact,delete"},
                                        {"retention.ms", "2"}};
  EXPECT_EQ(options->topic_defaults, expected);
}

TEST(Options, ListsMayBeSequencesOrText) {
  const auto options =
      Load(Yaml("cluster_peers: [1@a:9192, '2@b:9193']\nallow_insecure: true\n"
                "listeners: 'PLAINTEXT://0.0.0.0:9092, INSIDE://[::1]:9093'\n"
                "advertised_listeners: [PLAINTEXT://broker2:9092, INSIDE://inner:9093]\n"));
  ASSERT_TRUE(options) << options.error().Describe();
  EXPECT_EQ(options->PeerAddress().Describe(), "b:9193");
  ASSERT_EQ(options->listeners.size(), 2u);
  EXPECT_EQ(options->listeners[1].address.Describe(), "[::1]:9093");
  EXPECT_EQ(options->advertised_listeners[0].address.Describe(), "broker2:9092");
}

TEST(Options, ASessionOutlastsItsHeartbeatInterval) {
  ExpectRefused("broker_defaults:\n  group.consumer.session.timeout.ms: 45\n",
                "45 ms would expire sessions");
  ExpectRefused("broker_defaults:\n  group.streams.session.timeout.ms: 45\n",
                "must be greater than group.streams.heartbeat.interval.ms (5000)");
}

TEST(Options, UnknownKeyNamesTheNearest) {
  ExpectRefused("jurnal_files: 8\n", "unknown key 'jurnal_files'; did you mean 'journal_files'?");
  ExpectRefused("topic_defaults:\n  retention.m: 5\n", "did you mean retention.ms?");
  ExpectRefused("broker_defaults:\n  num.partition: 5\n", "did you mean num.partitions?");
  auto sources = Yaml("");
  sources.overrides = {"worker=1"};
  EXPECT_NE(Refusal(sources).find("did you mean 'workers'?"), std::string::npos);
  sources.overrides.clear();
  sources.environment = {{"KRONIKA_LOG_LEVLE", "info"}};
  EXPECT_NE(Refusal(sources).find("did you mean 'log_level'?"), std::string::npos);
}

TEST(Options, ShardsAreAutoOrZeroOrAPowerOfTwo) {
  EXPECT_EQ(Load(Yaml("")).value().shards, std::nullopt);
  EXPECT_EQ(Load(Yaml("shards: auto\n")).value().shards, std::nullopt);
  for (const std::uint32_t count : {0U, 2U, 4U, 8U, 16U, 32U, 64U})
    EXPECT_EQ(Load(Yaml("shards: " + std::to_string(count) + "\n")).value().shards, count);
  for (const char* text : {"1", "3", "48", "128", "-2", "many"}) {
    const std::string value = text;
    ExpectRefused("shards: " + value + "\n", "shards: '" + value + "' is not one of auto, 0, 2,");
  }
}

TEST(Options, EveryRefusalNamesTheKey) {
  ExpectRefused("workers: 0\n", "workers: '0' is not a whole number from 1 to 64");
  ExpectRefused("durability: relaxed\n", "durability: 'relaxed' is not one of fsync");
  ExpectRefused("journal_file_bytes: 8MiB\n",
                "journal_file_bytes: 8MiB is not between 16MiB and 1GiB");
  ExpectRefused("journal_file_bytes: 16777217\n", "not a whole number of MiB");
  ExpectRefused("journal_files: 3\n", "journal_files: ");
  ExpectRefused("listeners: SASL_SSL://127.0.0.1:9092\n", "tls_certificate: is required");
  ExpectRefused("listeners: 127.0.0.1:9092\n", "NAME://HOST:PORT");
  ExpectRefused("cluster_peers: 1@a:1,1@b:1\n", "broker 1 is specified twice");
  ExpectRefused("rack: a\nrack: b\n", "rack is specified twice");
  ExpectRefused("rack:\n  a: b\n", "must not be a map");
  ExpectRefused("rack: [\n", "node.yaml line");
}

TEST(Options, ACeilingOfBatchesMayExceedTheJournal) {
  EXPECT_TRUE(Load(Yaml("topic_defaults:\n  max.message.bytes: 2147483647\n")));
}

// As editors, word processors and web pages leave them.
TEST(Options, WhatPeoplesProgramsMakeOfAFile) {
  const auto rack = [](std::string text) {
    Sources sources;
    sources.yaml = std::move(text);
    const auto options = Load(sources);
    return options ? options->rack : options.error().Describe();
  };
  const std::string lines = "node_id: 2\ndata_dir: /tmp/k\nrack: n\xC3\xB6rd\n";
  std::string returns = lines;
  for (std::size_t at = 0; (at = returns.find('\n', at)) != returns.npos; at += 2)
    returns.insert(at, "\r");
  for (const std::string& text : {lines, returns}) EXPECT_EQ(rack(text), "n\xC3\xB6rd") << text;
}

TEST(Options, WhatWouldBeMisreadIsRefused) {
  ExpectRefused("rack: \u201cnorth\u201d\n",
                "node.yaml line 3): '\u201cnorth\u201d': \u201c is not a YAML quote");
  ExpectRefused("listeners: [\u2018PLAINTEXT://a:1\u2019]\n", "is not a YAML quote");
  ExpectRefused("rack:\u00a0a\nlog_level: info\n", "line 3): this line contains a no-break space");
  ExpectRefused("topic_defaults:\n\tretention.ms: 5\n",
                "line 4): this line is indented with a tab");
  ExpectRefused("---\nrack: a\n", "line 4): a second document begins here");
  ExpectRefused("rack: K\xF6ln\n", "rack: 'K?ln' is not UTF-8");
  ExpectRefused("advertised_listeners: PLAINTEXT://k\xF6ln:9092\n", "is not UTF-8");
  ExpectRefused("log_file: ~/kronika.log\n", "log_file: '~/kronika.log' begins with ~");
  auto sources = Yaml("");
  sources.overrides = {"data_dir=~/kronika"};
  EXPECT_NE(Refusal(sources).find("begins with ~"), std::string::npos);
  const auto options =
      Load(Yaml("allow_insecure: TRUE\nlog_level: Warn\nrack: '\u201cnorth\u201d'\n"));
  ASSERT_TRUE(options) << options.error().Describe();
  EXPECT_TRUE(options->allow_insecure);
  EXPECT_EQ(options->log_level, LogLevel::kWarn);
  EXPECT_EQ(options->rack, "\u201cnorth\u201d") << "in quotes it is meant";
}

TEST(Options, RequiredKeys) {
  Sources sources;
  EXPECT_NE(Refusal(sources).find("node_id: is required"), std::string::npos);
  sources.yaml = "node_id: 1\n";
  EXPECT_NE(Refusal(sources).find("data_dir: is required"), std::string::npos);
}

TEST(Options, WildcardsAreNotAdvertised) {
  ExpectRefused("listeners: PLAINTEXT://0.0.0.0:9092\nallow_insecure: true\n",
                "clients cannot connect to 0.0.0.0:9092");
  ExpectRefused("advertised_listeners: PLAINTEXT://0.0.0.0:9092\n",
                "clients cannot connect to 0.0.0.0:9092");
  ExpectRefused("advertised_listeners: OTHER://a:9092\n", "there is no listener OTHER");
}

TEST(Options, ListeningBeyondTheMachineMustBeAllowed) {
  ExpectRefused("listeners: PLAINTEXT://10.0.0.1:9092\n", "allow_insecure: true");
  ExpectRefused("peer_listener: 10.0.0.1:9192\n", "allow_insecure: true");
  ExpectRefused("admin_listener: 10.0.0.1:9644\n", "allow_insecure: true");
  EXPECT_EQ(Refusal(Yaml("admin_listener: 10.0.0.1:9644\nallow_insecure: true\n")), "");
}

TEST(Options, Sizes) {
  EXPECT_EQ(ParseSize("0"), 0u);
  EXPECT_EQ(ParseSize("4096"), 4096u);
  EXPECT_EQ(ParseSize("64KiB"), 65536u);
  EXPECT_EQ(ParseSize("64Mi"), 64u << 20);
  EXPECT_EQ(ParseSize("2GiB"), 2ull << 30);
  for (const auto* bad : {"", "MiB", "64MB", "64 MiB", "-1", "1.5GiB", "99999999999GiB"})
    EXPECT_FALSE(ParseSize(bad)) << bad;
  EXPECT_EQ(FormatSize(0), "0");
  EXPECT_EQ(FormatSize(1000), "1000");
  EXPECT_EQ(FormatSize(1536 << 10), "1536KiB");
  EXPECT_EQ(FormatSize(1ull << 30), "1GiB");
}

TEST(HostPort, ParsesAndRefuses) {
  EXPECT_EQ(HostPort::Parse("a.b:1")->Describe(), "a.b:1");
  EXPECT_EQ(HostPort::Parse("[::1]:65535")->host, "::1");
  for (const auto* bad : {"a", "a:", ":1", "a:65536", "a:-1", "a:1x", "::1:9092"})
    EXPECT_FALSE(HostPort::Parse(bad)) << bad;
  EXPECT_TRUE(HostPort::Parse("127.8.0.1:1")->loopback());
  EXPECT_FALSE(HostPort::Parse("127.example.org:1")->loopback());
  EXPECT_FALSE(HostPort::Parse("128.0.0.1:1")->loopback());
  EXPECT_TRUE(HostPort::Parse("[::]:1")->wildcard());
}

TEST(NumericKeys, NoneTakesAMalformedNumber) {
  for (const OptionDefinition& key : OptionTable()) {
    if (key.type != "integer" && key.type != "size") continue;
    for (const char* value : {"", "8x", "18446744073709551624", "17179869185GiB"}) {
      Options options;
      EXPECT_FALSE(key.set(options, value)) << key.name << '=' << value;
    }
  }
}

}  // namespace
}  // namespace kronika::config
