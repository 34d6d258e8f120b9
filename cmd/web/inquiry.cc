// See inquiry.h.
#include "cmd/web/inquiry.h"

#include <fmt/format.h>

#include <algorithm>

#include "cmd/cli/health_view.h"
#include "cmd/client/admin/admin.h"
#include "proto/kafka/describe_log_dirs.h"
#include "proto/kafka/list_offsets.h"

namespace kronika::web {
namespace {

using kafka::KafkaError;

constexpr client::Milliseconds kCallMax{3000};
// Shorter, so that a leader tells the offsets that it has before it is given up on.
constexpr std::int32_t kOffsetsWaitMs = 2000;
constexpr std::size_t kNotesMax = 5;

}  // namespace

std::string Sentence(const Error& error) {
  return error.where.empty() ? error.text : error.where + ": " + error.text;
}

Inquiry::Inquiry(std::vector<HostPort> brokers, client::Moment deadline, Visitor visitor)
    : visitor_(std::move(visitor)),
      cluster_(
          {.brokers = std::move(brokers), .request_timeout = kCallMax, .relay = visitor_.relay}),
      deadline_(deadline) {}

Status Inquiry::Describe(const std::optional<std::vector<std::string>>& topics) {
  auto info = cluster_.Describe(topics);
  if (client::IsDenied(info)) return std::unexpected(info.error());
  if (!info)
    return Fail(ErrorCode::kUnavailable, Sentence(info.error()), "no broker describes the cluster");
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

std::int32_t Inquiry::LeaderOf(const TopicPartition& where) const {
  const auto topic =
      std::ranges::lower_bound(info_.topics, where.topic, {}, &client::TopicInfo::name);
  if (topic == info_.topics.end() || topic->name != where.topic) return -1;
  const auto index = static_cast<std::size_t>(where.partition);
  return index < topic->partitions.size() ? topic->partitions[index].leader : -1;
}

cmd::Health Inquiry::Health() {
  if (!visitor_.sees_cluster) return cmd::Judge({.info = info_});
  const cmd::HealthView view = cmd::LookAt(cluster_, info_, 0);
  for (const auto& broker : info_.brokers) {
    if (view.silent.contains(broker.id))
      GiveUpOn(broker.id, {ErrorCode::kUnavailable, "no connection", broker.address.Describe()});
  }
  return cmd::Judge(view);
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
    Note("Some partitions have no leader. Their offsets and records are left out.");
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

ByPartition Inquiry::Sizes(std::span<const client::TopicInfo> topics) {
  if (!visitor_.sees_cluster) return {};
  kafka::DescribeLogDirsRequest request;
  auto& asked = request.topics.emplace();
  for (const auto& topic : topics) {
    asked.emplace_back().topic = topic.name;
    for (const auto& each : topic.partitions) asked.back().partitions.push_back(each.index);
  }
  ByPartition out;
  for (const auto& broker : info_.brokers) {
    const auto answer = Ask(broker.id, request);
    if (!answer) continue;
    for (const auto& directory : answer->results) {
      for (const auto& topic : directory.topics) {
        for (const auto& each : topic.partitions) {
          auto& size = out[{std::string(topic.name), each.partition_index}];
          size = std::max(size, each.partition_size);
        }
      }
    }
  }
  return out;
}

client::Moment Inquiry::CallDeadline() const {
  return std::min(deadline_, client::Now() + kCallMax);
}

bool Inquiry::OutOfTime() {
  if (client::Now() < deadline_) return false;
  Note("The cluster answers slowly. Some values are left out.");
  return true;
}

void Inquiry::Note(std::string text) {
  if (notes_.size() < kNotesMax && std::ranges::find(notes_, text) == notes_.end())
    notes_.push_back(std::move(text));
}

void Inquiry::GiveUpOn(std::int32_t broker, const Error& why) {
  cluster_.Drop(broker);
  silent_.insert(broker);
  Note(fmt::format("Broker {} does not answer ({}).", broker, Sentence(why)));
}

}  // namespace kronika::web
