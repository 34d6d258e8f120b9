// See discards.h.
#include "broker/replicas/discards.h"

#include <algorithm>
#include <utility>

#include "broker/partition/replica_tiers.h"
#include "broker/replicas/replicas.h"
#include "metadata/controller/hidden_topics.h"

namespace kronika::broker {
namespace {

constexpr std::uint64_t kFreeBytesMin = std::uint64_t{256} << 20;  // also without a reserve
constexpr std::size_t kTopicsAtOnce = 1000;
constexpr Duration kDiscardTimeout = std::chrono::seconds(2);

}  // namespace

op::DeleteTopics::Request Discards::Choose(const metadata::Image& image, std::uint64_t free_bytes) {
  const std::uint64_t reserve = environment_.disk_reserve_bytes;
  const std::uint64_t enough = std::max(2 * reserve, kFreeBytesMin);
  auto shed_before = std::exchange(shed_since_, {});
  if (free_bytes >= enough || !environment_.gate.Check()) return {};
  // It is a relief already if producers are taken again.
  const std::uint64_t takes_records = reserve + reserve / 8;
  const std::uint64_t lack = (free_bytes < reserve ? takes_records : enough) - free_bytes;
  const Instant now = environment_.loop.Now();
  op::DeleteTopics::Request out;
  std::optional<Uuid> tiered;
  for (const auto& topic : metadata::HiddenTopics(image)) {
    if (out.size() == kTopicsAtOnce || !metadata::HasReplicaOn(*topic, environment_.self)) continue;
    const auto other_bytes = environment_.shed_uploaded(*topic);
    if (!other_bytes) {
      out.push_back({.id = topic->id, .intent = metadata::DeleteIntent::kDiscard});
      continue;
    }
    const Instant since = shed_before.try_emplace(topic->id, now).first->second;
    shed_since_[topic->id] = since;
    if (now - since >= kTieredPatience && *other_bytes >= lack) tiered = topic->id;
  }
  if (out.empty() && tiered)
    out.push_back({.id = *tiered, .intent = metadata::DeleteIntent::kDiscard});
  if (!out.empty()) shed_since_.clear();  // what goes now may be enough
  return out;
}

std::optional<std::uint64_t> ShedUploaded(Replicas& replicas, const metadata::Topic& topic) {
  bool is_tiered = false;
  bool has_open_replica = false;
  std::uint64_t bytes = 0;
  for (const metadata::PartitionPtr& partition : topic.partitions) {
    Replica* replica = replicas.FindGroup(partition->group);
    if (replica == nullptr || !replica->log().is_open()) continue;
    has_open_replica = true;
    is_tiered = is_tiered || replica->log().is_tiered();
    bytes += replica->log().is_tiered() ? replica->tiers()->ShedUploaded() : replica->LogBytes();
  }
  return is_tiered || !has_open_replica ? std::optional(bytes) : std::nullopt;
}

void AskToDiscard(op::DeleteTopics::Request topics, std::uint64_t free_bytes, AdminForwarder& admin,
                  const Loop& loop, Log& log) {
  if (topics.empty()) return;
  auto tell = [&log, free_bytes](const Result<op::TopicResults>& results) {
    if (!results) return;
    for (const metadata::TopicResult& outcome : *results) {
      if (outcome.refusal) continue;
      log.Info(
          "permanently removed the deleted topic {} early: only {} bytes of disk space are free",
          outcome.name, free_bytes);
    }
  };
  admin.Call<op::DeleteTopics>(metadata::TheCluster(), std::move(topics),
                               loop.Now() + kDiscardTimeout, std::move(tell));
}

}  // namespace kronika::broker
