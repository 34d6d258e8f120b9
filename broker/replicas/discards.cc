// See discards.h.
#include "broker/replicas/discards.h"

#include <algorithm>
#include <iterator>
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

void UnshedBytes::Merge(const UnshedBytes& other) {
  bytes += other.bytes;
  is_tiered = is_tiered || other.is_tiered;
  has_open_replica = has_open_replica || other.has_open_replica;
}

std::optional<std::uint64_t> Discards::LackingBytes() const {
  const std::uint64_t reserve = environment_.disk_reserve_bytes;
  const std::uint64_t enough = std::max(2 * reserve, kFreeBytesMin);
  if (free_bytes_ >= enough || !environment_.gate.Check()) return std::nullopt;
  // It is a relief already if producers are taken again.
  const std::uint64_t takes_records = reserve + reserve / 8;
  return (free_bytes_ < reserve ? takes_records : enough) - free_bytes_;
}

void Discards::OnFreeBytes(const metadata::Image& image, std::uint64_t free_bytes) {
  free_bytes_ = free_bytes;
  if (!LackingBytes()) return shed_since_.clear();
  if (std::exchange(is_asking_, true)) return;
  Topics topics;
  std::ranges::copy_if(
      metadata::HiddenTopics(image), std::back_inserter(topics),
      [this](const auto& topic) { return metadata::HasReplicaOn(*topic, environment_.self); });
  environment_.shed_uploaded(
      topics, lifetime_.Guard([this, topics](const Result<std::vector<UnshedBytes>>& unshed) {
        is_asking_ = false;
        if (unshed) Choose(topics, *unshed);
      }));
}

void Discards::Choose(const Topics& topics, const std::vector<UnshedBytes>& unshed) {
  auto shed_before = std::exchange(shed_since_, {});
  const std::optional<std::uint64_t> lack = LackingBytes();
  if (!lack) return;
  const Instant now = environment_.loop.Now();
  op::DeleteTopics::Request out;
  std::optional<Uuid> tiered;
  for (std::size_t i = 0; i < topics.size() && out.size() < kTopicsAtOnce; ++i) {
    const Uuid& id = topics[i]->id;
    if (!unshed[i].may_be_tiered()) {
      out.push_back({.id = id, .intent = metadata::DeleteIntent::kDiscard});
      continue;
    }
    const Instant since = shed_before.try_emplace(id, now).first->second;
    shed_since_[id] = since;
    if (now - since >= kTieredPatience && unshed[i].bytes >= *lack) tiered = id;
  }
  if (out.empty() && tiered)
    out.push_back({.id = *tiered, .intent = metadata::DeleteIntent::kDiscard});
  if (out.empty()) return;
  shed_since_.clear();  // what goes now may be enough
  environment_.discard(std::move(out), free_bytes_);
}

UnshedBytes ShedUploaded(Replicas& replicas, const metadata::Topic& topic, DataDirId dir) {
  UnshedBytes out;
  for (const metadata::PartitionPtr& partition : topic.partitions) {
    Replica* replica = replicas.FindGroup(partition->group);
    if (replica == nullptr || !replica->log().is_open() || replica->log().data_dir() != dir)
      continue;
    const bool is_tiered = replica->log().is_tiered();
    out.Merge({.bytes = is_tiered ? replica->tiers()->ShedUploaded() : replica->LogBytes(),
               .is_tiered = is_tiered,
               .has_open_replica = true});
  }
  return out;
}

void ShedUploadedInShards(const Sharded<Replicas>& shards, DataDirId dir,
                          const Discards::Topics& topics, Callback<std::vector<UnshedBytes>> done) {
  using ByTopic = std::vector<UnshedBytes>;
  shards.AskAll<ByTopic>(
      [topics, dir](Replicas& replicas, Callback<ByTopic> answer) {
        ByTopic own;
        for (const metadata::TopicPtr& topic : topics)
          own.push_back(ShedUploaded(replicas, *topic, dir));
        answer(std::move(own));
      },
      [all = ByTopic(topics.size()),
       done = std::move(done)](const std::vector<Result<ByTopic>>& answers) mutable {
        for (const Result<ByTopic>& answer : answers) {
          if (!answer) return done(std::unexpected(answer.error()));
          for (std::size_t i = 0; i < all.size(); ++i) all[i].Merge((*answer)[i]);
        }
        done(std::move(all));
      });
}

void AskToDiscard(op::DeleteTopics::Request topics, std::uint64_t free_bytes, AdminForwarder& admin,
                  const Loop& loop, Log& log) {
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
