// See discards.h.
#include "broker/replicas/discards.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <tuple>
#include <utility>

#include "broker/partition/replica_tiers.h"
#include "broker/replicas/replicas.h"
#include "metadata/controller/hidden_topics.h"

namespace kronika::broker {
namespace {

constexpr std::uint64_t kFreeBytesMin = std::uint64_t{256} << 20;  // also without a reserve
constexpr std::size_t kTopicsAtOnce = 1000;
constexpr Duration kDiscardTimeout = std::chrono::seconds(2);
constexpr Duration kShedIntervalMin = std::chrono::milliseconds(500);

struct DiscardCandidate {
  metadata::TopicPtr topic;
  UnshedBytes local;
};

std::uint64_t EnoughFreeBytes(std::uint64_t reserve_bytes) {
  return std::max(2 * reserve_bytes, kFreeBytesMin);
}

// Topics that together free `lack` bytes, and of which none can be spared. Tiered topics are spared
// first, since they have more to lose, and then those with the most grace left.
Discards::Topics ChooseByBytes(std::vector<DiscardCandidate> candidates, std::uint64_t lack) {
  std::uint64_t freed = 0;
  for (const DiscardCandidate& each : candidates) freed += each.local.bytes;
  if (freed < lack) return {};
  std::ranges::sort(candidates, std::greater(), [](const DiscardCandidate& each) {
    return std::tuple(each.local.is_tiered, each.topic->hidden.value_or(metadata::Grace()).until_ms,
                      each.topic->id);
  });
  Discards::Topics out;
  for (const DiscardCandidate& each : candidates) {
    if (freed - each.local.bytes >= lack) {
      freed -= each.local.bytes;
    } else {
      out.push_back(each.topic);
    }
  }
  return out;
}

// Writes wait for inodes or a quota, and nothing says how much is missing.
bool IsShortOfOtherThanBytes(const SpaceInfo& space, std::uint64_t reserve_bytes) {
  const bool lacks_inodes = space.total_inodes != 0 && space.free_inodes == 0;
  return !space.shortage.empty() &&
         (lacks_inodes || space.free_bytes >= EnoughFreeBytes(reserve_bytes));
}

// One topic at a time, the one with the most replicas, until the writes go on.
Discards::Topics ChooseByReplicas(std::vector<DiscardCandidate> candidates) {
  std::erase_if(candidates, [](const DiscardCandidate& each) { return each.local.is_tiered; });
  const auto widest = std::ranges::max_element(candidates, {}, [](const DiscardCandidate& each) {
    return std::pair(each.local.open_replicas, each.local.bytes);
  });
  if (widest == candidates.end()) return {};
  return {widest->topic};
}

}  // namespace

void UnshedBytes::Merge(const UnshedBytes& other) {
  bytes += other.bytes;
  is_tiered = is_tiered || other.is_tiered;
  open_replicas += other.open_replicas;
}

std::optional<std::uint64_t> Discards::LackingBytes(const SpaceInfo& space) const {
  const std::uint64_t reserve = environment_.disk_reserve_bytes;
  const std::uint64_t enough = EnoughFreeBytes(reserve);
  const std::uint64_t free_bytes = space.writable_bytes();
  if (free_bytes >= enough || !environment_.gate.Check()) return std::nullopt;
  // It is a relief already if producers are taken again.
  const std::uint64_t takes_records = reserve + reserve / 8;
  return (free_bytes < reserve ? takes_records : enough) - free_bytes;
}

void Discards::OnReading(const metadata::Image& image, DataDirId dir, const SpaceInfo& space) {
  Disk& disk = disks_[dir];
  disk.space = space;
  if (!LackingBytes(space)) return disk.short_since.clear();
  const Instant now = environment_.loop.Now();
  if (now < disk.next_question || std::exchange(disk.is_asking, true)) return;
  disk.next_question = now + kShedIntervalMin;
  Topics topics;
  std::ranges::copy_if(
      metadata::HiddenTopics(image), std::back_inserter(topics),
      [this](const auto& topic) { return metadata::HasReplicaOn(*topic, environment_.self); });
  auto choose = [this, &disk, topics](const Result<std::vector<UnshedBytes>>& unshed) {
    disk.is_asking = false;
    if (unshed) Choose(disk, topics, *unshed);
  };
  environment_.shed_uploaded(dir, topics, lifetime_.Guard(std::move(choose)));
}

void Discards::Choose(Disk& disk, const Topics& topics, const std::vector<UnshedBytes>& unshed) {
  auto short_before = std::exchange(disk.short_since, {});
  const std::optional<std::uint64_t> lack = LackingBytes(disk.space);
  if (!lack) return;
  const Instant now = environment_.loop.Now();
  std::vector<DiscardCandidate> candidates;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const Instant since = short_before.try_emplace(topics[i]->id, now).first->second;
    disk.short_since[topics[i]->id] = since;
    if (unshed[i].open_replicas > 0 && now - since >= kPatience)
      candidates.push_back({topics[i], unshed[i]});
  }
  Topics chosen = ChooseByBytes(candidates, *lack);
  if (chosen.empty() && IsShortOfOtherThanBytes(disk.space, environment_.disk_reserve_bytes))
    chosen = ChooseByReplicas(std::move(candidates));
  if (chosen.empty()) return;
  // What goes now may be enough, also for the other disks.
  for (auto& [dir, each] : disks_) each.short_since.clear();
  Discard(chosen, disk.space.shortage.empty()
                      ? fmt::format("only {} bytes of disk space are free", disk.space.free_bytes)
                      : "the disk " + disk.space.shortage);
}

void Discards::OnBlockedTransaction(const Topics& topics, std::string_view transactional_id) {
  if (!environment_.gate.Check()) return;
  Discard(topics, fmt::format("the transaction of {:?} cannot complete, because its marker cannot "
                              "be written there",
                              transactional_id));
}

void Discards::Discard(const Topics& topics, std::string why) const {
  op::DeleteTopics::Request request;
  for (const metadata::TopicPtr& topic : topics) {
    if (request.size() == kTopicsAtOnce) break;
    request.push_back({.id = topic->id, .intent = metadata::DeleteIntent::kDiscard});
  }
  environment_.discard(std::move(request), std::move(why));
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
               .open_replicas = 1});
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

void AskToDiscard(op::DeleteTopics::Request topics, std::string why, AdminForwarder& admin,
                  const Loop& loop, Log& log) {
  auto tell = [&log, why = std::move(why)](const Result<op::TopicResults>& results) {
    if (!results) return;
    for (const metadata::TopicResult& outcome : *results) {
      if (outcome.refusal) continue;
      log.Info("permanently removed the deleted topic {} early: {}; its id was {}", outcome.name,
               why, outcome.id.ToString());
    }
  };
  admin.Call<op::DeleteTopics>(metadata::TheCluster(), std::move(topics),
                               loop.Now() + kDiscardTimeout, std::move(tell));
}

}  // namespace kronika::broker
