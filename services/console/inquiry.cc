// See inquiry.h.
#include "services/console/inquiry.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/admin/admin.h"
#include "proto/kafka/describe_log_dirs.h"
#include "proto/kafka/list_offsets.h"
#include "services/health/health_view.h"

namespace kronika::web {
namespace {

using kafka::KafkaError;

// Shorter than a call, so that a leader tells the offsets that it has before it is given up on.
constexpr std::int32_t kOffsetsWaitMs = 2000;
constexpr std::size_t kNotesMax = 5;
constexpr std::size_t kNamesShownMax = 20;

// The functions of client may send many requests, each with a timeout of its own.
client::Relay RelayUntil(const client::Relay& relay, client::Moment end) {
  return [&relay, end](const HostPort& to, Slices frame, client::Moment deadline) -> Result<Slice> {
    if (client::Now() < end) return relay(to, std::move(frame), deadline);
    return Fail(ErrorCode::kTimedOut,
                "the request takes too long for the console; use the command line");
  };
}

}  // namespace

std::string Sentence(const Error& error) {
  return error.where.empty() ? error.text : error.where + ": " + error.text;
}

std::vector<std::string> FirstNames(const std::vector<TopicPartition>& partitions) {
  std::vector<std::string> out;
  for (const auto& where : partitions) {
    if (out.size() < kNamesShownMax) out.push_back(where.Describe());
  }
  return out;
}

Inquiry::Inquiry(std::vector<HostPort> brokers, client::Moment deadline, Visitor visitor,
                 client::Milliseconds call_max)
    : visitor_(std::move(visitor)),
      cluster_({.brokers = std::move(brokers),
                .request_timeout = call_max,
                .relay = visitor_.relays_all ? RelayUntil(visitor_.relay, deadline) : nullptr}),
      deadline_(deadline) {}

Status Inquiry::Describe(const std::optional<std::vector<std::string>>& topics) {
  auto info = cluster_.Describe(topics);
  if (client::IsDenied(info)) return std::unexpected(info.error());
  if (!info)
    return Fail(ErrorCode::kUnavailable, Sentence(info.error()),
                "no broker returned cluster metadata");
  info_ = std::move(*info);
  return {};
}

Status Inquiry::DescribeTopic(const std::string& topic) {
  KRONIKA_TRY(Describe(std::vector{topic}));
  if (info_.topics.empty() || info_.topics.front().error == KafkaError::kUnknownTopicOrPartition)
    return Fail(ErrorCode::kNotFound, "there is no such topic", "topic " + topic);
  if (!info_.topics.front().partitions.empty()) return {};
  return std::unexpected(client::FromKafka(info_.topics.front().error, "topic " + topic));
}

std::optional<std::string> Inquiry::IdOf(const std::string& topic) const {
  const auto found = std::ranges::lower_bound(info_.topics, topic, {}, &client::TopicInfo::name);
  if (found == info_.topics.end() || found->name != topic || found->id.IsZero())
    return std::nullopt;
  return found->id.ToString();
}

Status Inquiry::RequireId(const std::string& topic, std::string_view id) const {
  if (IdOf(topic) == id) return {};
  return Fail(ErrorCode::kNotFound, "the topic that the page showed was deleted; reload the page",
              "topic " + topic);
}

std::int32_t Inquiry::LeaderOf(const TopicPartition& where) const {
  const auto topic =
      std::ranges::lower_bound(info_.topics, where.topic, {}, &client::TopicInfo::name);
  if (topic == info_.topics.end() || topic->name != where.topic) return -1;
  const auto index = static_cast<std::size_t>(where.partition);
  return index < topic->partitions.size() ? topic->partitions[index].leader : -1;
}

health::Health Inquiry::Health() {
  if (!visitor_.sees_cluster) return health::Judge({.info = info_});
  const health::HealthView view = health::LookAt(cluster_, info_, 0);
  for (const auto& broker : info_.brokers) {
    if (view.silent.contains(broker.id))
      GiveUpOn(broker.id, {ErrorCode::kUnavailable, "no connection", broker.address.Describe()});
  }
  return health::Judge(view);
}

ByPartition Inquiry::Offsets(const std::set<TopicPartition>& partitions, std::int64_t timestamp) {
  const bool stable = timestamp == client::kStableEndOfLog;
  if (stable) timestamp = client::kEndOfLog;
  std::map<std::int32_t, kafka::ListOffsetsRequest> by_leader;
  for (const auto& each : partitions) {
    auto& topics = by_leader[LeaderOf(each)].topics;
    if (topics.empty() || topics.back().name != each.topic) topics.emplace_back().name = each.topic;
    topics.back().partitions.push_back({.partition_index = each.partition, .timestamp = timestamp});
  }
  if (by_leader.erase(-1) > 0)
    Note("Some partitions have no leader. Their offsets and records are omitted.");
  ByPartition out;
  for (auto& [leader, request] : by_leader) {
    request.replica_id = -1;
    request.isolation_level = stable ? 1 : 0;
    request.timeout_ms = kOffsetsWaitMs;
    const auto answer = Ask(leader, request);
    if (!answer) continue;
    for (const auto& topic : answer->topics) {
      for (const auto& each : topic.partitions) {
        const TopicPartition where{std::string(topic.name), each.partition_index};
        if (each.error_code == KafkaError::kNone) {
          out[where] = each.offset;
        } else {
          Note(Sentence(client::FromKafka(each.error_code, where.Describe())));
        }
      }
    }
  }
  return out;
}

PartitionSizes Inquiry::Sizes(std::span<const client::TopicInfo> topics) {
  if (!visitor_.sees_cluster) return {};
  kafka::DescribeLogDirsRequest request;
  request.include_tiers = true;
  auto& asked = request.topics.emplace();
  for (const auto& topic : topics) {
    asked.emplace_back().topic = topic.name;
    for (const auto& each : topic.partitions) asked.back().partitions.push_back(each.index);
  }
  PartitionSizes out;
  for (const auto& broker : info_.brokers) {
    const auto answer = Ask(broker.id, request);
    if (!answer) continue;
    for (const auto& directory : answer->results) {
      for (const auto& topic : directory.topics) {
        for (const auto& each : topic.partitions) {
          if (each.is_future_key) continue;
          const TopicPartition where{topic.name, each.partition_index};
          out.by_broker[broker.id][where] = each.partition_size;
          out.largest[where] = std::max(out.largest[where], each.partition_size);
          if (each.remote_bytes >= 0) out.remote[where] = each.remote_bytes;
        }
      }
    }
  }
  return out;
}

Result<RowsByBroker> Inquiry::Query(const broker::ConsoleQuery& query,
                                    std::optional<std::int64_t> only) {
  const Slices frame{broker::EncodeConsoleQuery(query)};
  RowsByBroker out;
  for (const auto& each : info_.brokers) {
    if (only.value_or(each.id) != each.id || silent_.contains(each.id) || OutOfTime()) continue;
    const auto answer = visitor_.relay(each.address, frame, CallDeadline());
    auto rows = answer ? broker::DecodeConsoleRows(*answer) : std::unexpected(answer.error());
    if (client::IsDenied(rows)) return std::unexpected(rows.error());
    if (rows) {
      out[each.id] = std::move(*rows);
    } else if (rows.error().code == ErrorCode::kNotFound) {
      Note(fmt::format("Broker {} is omitted: {}.", each.id, rows.error().text));
    } else {
      GiveUpOn(each.id, rows.error());
    }
  }
  return out;
}

client::Moment Inquiry::CallDeadline() const {
  return std::min(deadline_, cluster_.RequestDeadline());
}

bool Inquiry::OutOfTime() {
  if (client::Now() < deadline_) return false;
  Note("The cluster is responding slowly. Some values are omitted.");
  return true;
}

void Inquiry::Note(std::string text) {
  if (notes_.size() < kNotesMax && std::ranges::find(notes_, text) == notes_.end())
    notes_.push_back(std::move(text));
}

void Inquiry::GiveUpOn(std::int32_t broker, const Error& why) {
  cluster_.Drop(broker);
  silent_.insert(broker);
  Note(fmt::format("Broker {} does not respond ({}).", broker, Sentence(why)));
}

bool Inquiry::MaySort(std::size_t rows) {
  constexpr std::size_t kSortedRowsMax = 500;
  if (rows <= kSortedRowsMax) return true;
  Note("The list is sorted by name. To use this order, filter it down to " +
       std::to_string(kSortedRowsMax) + " rows.");
  return false;
}

}  // namespace kronika::web
