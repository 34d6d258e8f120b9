// Discards: a broker whose disk fills up asks for the end of the hidden topics that it holds,
// before its reserve is reached and records are refused (broker/partition/disk_reserve.h).
//
// On the main loop. The controller ends a topic only if it is still hidden.
// 1. Most of a tiered topic may take no disk at all. It first loses its uploaded segments, and ends
//    only if the disk stays short and its other local bytes would relieve it.
// 2. It decides when all shards have answered, by the newest reading of the disk.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/lifetime.h"
#include "base/log.h"
#include "base/loop.h"
#include "broker/model/data_dir.h"
#include "broker/model/deletion_gate.h"
#include "broker/model/sharded.h"
#include "broker/rpc/admin_forwarder.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class Replicas;

// What some replicas of a hidden topic keep on the disk.
struct UnshedBytes {
  std::uint64_t bytes = 0;  // that the bucket does not have
  bool is_tiered = false;
  bool has_open_replica = false;

  // Only an open replica shows that a topic is not tiered.
  bool may_be_tiered() const { return is_tiered || !has_open_replica; }
  void Merge(const UnshedBytes& other);
};

class Discards {
 public:
  static constexpr Duration kTieredPatience = std::chrono::seconds(30);

  using Topics = std::vector<metadata::TopicPtr>;
  struct Environment {
    Loop& loop;
    DeletionGate& gate;
    BrokerId self;
    std::uint64_t disk_reserve_bytes = 0;
    // As ShedUploadedInShards() and AskToDiscard() below.
    std::function<void(const Topics&, Callback<std::vector<UnshedBytes>>)> shed_uploaded;
    std::function<void(op::DeleteTopics::Request, std::uint64_t free_bytes)> discard;
  };
  explicit Discards(Environment environment) : environment_(std::move(environment)) {}

  // To be called with each reading of the disk.
  void OnFreeBytes(const metadata::Image& image, std::uint64_t free_bytes);

 private:
  // How many bytes would relieve the disk. None: there is room, or nothing may be deleted now.
  std::optional<std::uint64_t> LackingBytes() const;
  void Choose(const Topics& topics, const std::vector<UnshedBytes>& unshed);

  const Environment environment_;
  std::uint64_t free_bytes_ = 0;
  bool is_asking_ = false;
  std::map<Uuid, Instant> shed_since_;  // by tiered topic, while the disk is short
  Lifetime lifetime_;
};

// On the shard's loop. Has the topic's replicas there drop what the bucket has. Only those in `dir`
// count, so a topic with none there never seems to relieve it.
UnshedBytes ShedUploaded(Replicas& replicas, const metadata::Topic& topic,
                         DataDirId dir = kFirstDataDir);
// The same in all shards, with one result for each topic. It fails if a shard does not answer.
void ShedUploadedInShards(const Sharded<Replicas>& shards, DataDirId dir,
                          const Discards::Topics& topics, Callback<std::vector<UnshedBytes>> done);

// What fails is chosen again with the next look at the disk.
void AskToDiscard(op::DeleteTopics::Request topics, std::uint64_t free_bytes, AdminForwarder& admin,
                  const Loop& loop, Log& log);

}  // namespace kronika::broker
