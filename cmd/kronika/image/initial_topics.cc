// See initial_topics.h.
#include "cmd/kronika/image/initial_topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text/parse_number.h"
#include "base/text/split.h"
#include "cmd/cli/terminal/output.h"
#include "config/parts.h"
#include "metadata/acl/caller.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/controller/topic_rules.h"

namespace kronika::cmd::container {
namespace {

constexpr const char* kTopicsVariable = "KAFKA_CREATE_TOPICS";
constexpr client::Milliseconds kInitialTopicsTimeout{60'000};

std::optional<client::NewTopic> ParseInitialTopic(std::string_view entry) {
  const auto field = [&] { return config::Trimmed(TakePart(entry, ':')); };
  const auto count = [&] {
    const std::string_view text = field();
    return text.empty() ? -1 : ParseWhole<std::int32_t>(text).value_or(0);
  };
  client::NewTopic topic;
  topic.name = field();
  if (metadata::CheckTopicName(metadata::Image(), topic.name)) return std::nullopt;
  topic.partitions = count();
  const std::int32_t replicas = count();
  if (topic.partitions == 0 || replicas == 0 || !std::in_range<std::int16_t>(replicas))
    return std::nullopt;
  topic.replication_factor = static_cast<std::int16_t>(replicas);
  const std::string_view policy = field();
  if (policy.empty()) return topic;
  const metadata::ConfigDefinition& definition = *metadata::FindTopicConfig("cleanup.policy");
  if (!metadata::CheckConfig(definition, metadata::NormalConfigValue(definition, policy)))
    return std::nullopt;
  topic.configs.emplace_back("cleanup.policy", policy);
  return topic;
}

// An existing cluster may have the topics already, and has to survive an upgrade of the image.
void RefuseOrSkipTopics(std::string_view why, Settings& settings,
                        const Surroundings& surroundings) {
  const std::string text =
      fmt::format("{}. Correct or remove it; `kronika topic create` can create any topic", why);
  if (surroundings.IsFirstStart()) return settings.Refuse(kTopicsVariable, text);
  settings.notes.push_back(fmt::format("warning: {}: {}", kTopicsVariable, text));
}

std::optional<HostPort> FindPlaintextListener(const Settings& settings) {
  const auto listeners = settings.ClientListeners(
      [](SecurityProtocol protocol) { return protocol == SecurityProtocol::kPlaintext; });
  for (const KafkaListener& each : listeners) {
    auto address = HostPort::Parse((each.host.empty() ? "0.0.0.0" : each.host) + ":" + each.port);
    if (!address) continue;
    if (address->wildcard()) address->host = address->host.contains(':') ? "::1" : "127.0.0.1";
    return *address;
  }
  return std::nullopt;
}

bool MaySucceedLater(const Error& error, const client::NewTopic& topic, std::size_t brokers) {
  if (client::KafkaErrorOf(error) == kafka::KafkaError::kInvalidReplicationFactor)
    return brokers > 1 && std::cmp_less_equal(topic.replication_factor, brokers);
  return error.code == ErrorCode::kIo || error.code == ErrorCode::kUnavailable ||
         error.code == ErrorCode::kTimedOut;
}

}  // namespace

InitialTopics TakeInitialTopics(Settings& settings, const Surroundings& surroundings) {
  // The variables themselves are read, because the separator may be a line break.
  std::string text = surroundings.VariableOr(kTopicsVariable, "");
  if (text.empty()) return {};
  const std::string separators = surroundings.VariableOr("KAFKA_CREATE_TOPICS_SEPARATOR", ",");
  settings.Take("create.topics");
  settings.Take("create.topics.separator");
  const auto broker = FindPlaintextListener(settings);
  if (!broker) {
    settings.origins.erase("create.topics");
    RefuseOrSkipTopics("it has no effect without a PLAINTEXT listener", settings, surroundings);
    return {};
  }
  for (char& letter : text) {
    const bool blank = letter == '\n' || letter == '\r' || letter == '\t';
    letter = separators.contains(letter) ? '\n' : blank ? ' ' : letter;
  }
  InitialTopics out{.topics = {}, .broker = *broker};
  for (const std::string_view entry : SplitAt(text, '\n')) {
    if (config::Trimmed(entry).empty()) continue;
    if (auto topic = ParseInitialTopic(entry)) {
      out.topics.push_back(std::move(*topic));
    } else {
      RefuseOrSkipTopics(
          fmt::format("cannot create {:?}, which is not NAME:PARTITIONS:REPLICAS[:POLICY]", entry),
          settings, surroundings);
    }
  }
  return out;
}

void CheckMayCreateTopics(const std::vector<std::string>& super_users, Settings& settings,
                          const Surroundings& surroundings) {
  if (!surroundings.IsFirstStart() || std::ranges::count(super_users, metadata::kAnonymous) > 0)
    return;
  settings.Refuse(kTopicsVariable,
                  "the authorizer would deny the anonymous client that creates the topics. Remove "
                  "the variable, and use `kronika topic create` as a super user");
}

void CreateInitialTopics(const InitialTopics& initial, std::size_t brokers) {
  // The advertised addresses are never used: they may be valid only outside the container.
  client::ClientOptions options;
  options.brokers = {initial.broker};
  client::Cluster cluster(std::move(options));
  const client::Moment deadline = client::Now() + kInitialTopicsTimeout;
  for (const client::NewTopic& topic : initial.topics) {
    Status created = client::CreateTopic(cluster, topic);
    while (!created && MaySucceedLater(created.error(), topic, brokers) &&
           client::Now() < deadline) {
      cluster.PauseAfter(created.error());
      created = client::CreateTopic(cluster, topic);
    }
    if (created || created.error().code == ErrorCode::kAlreadyExists) {
      PrintMessage(fmt::format("{}: topic {} {}", kTopicsVariable, topic.name,
                               created ? "was created" : "exists, and was not changed"));
    } else {
      PrintMessage(fmt::format("warning: {}: topic {} was not created: {}", kTopicsVariable,
                               topic.name, created.error().text));
    }
  }
}

}  // namespace kronika::cmd::container
