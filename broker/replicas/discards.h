// Discards: the only two reasons for which a broker asks the controller to end a hidden topic
// before its grace is over.
//
// On the main loop. The controller ends a topic only if it is still hidden.
// 1. A data directory has been short of room for kPatience, and the end of the topic relieves it.
//    Short begins at twice the reserve, before records are refused (partition/disk_reserve.h).
//    Nothing ends if all hidden topics together would not suffice, and none that is not needed.
// 2. A transaction has waited for nothing but the topic's markers (transaction/marker_calls.h).
//
// Most of a tiered topic may take no disk at all. It first loses its uploaded segments, and only
// its other local bytes count. A decision is made when all shards have answered, by the newest
// reading of the disk.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/disk/files.h"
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
  std::size_t open_replicas = 0;

  void Merge(const UnshedBytes& other);
};

class Discards {
 public:
  static constexpr Duration kPatience = std::chrono::seconds(30);

  using Topics = std::vector<metadata::TopicPtr>;
  struct Environment {
    Loop& loop;
    DeletionGate& gate;
    BrokerId self;
    std::uint64_t disk_reserve_bytes = 0;
    // As ShedUploadedInShards() and AskToDiscard() below.
    std::function<void(DataDirId, const Topics&, Callback<std::vector<UnshedBytes>>)> shed_uploaded;
    std::function<void(op::DeleteTopics::Request, std::string why)> discard;
  };
  explicit Discards(Environment environment) : environment_(std::move(environment)) {}

  // To be called with each reading of a disk, or more often.
  void OnReading(const metadata::Image& image, DataDirId dir, const SpaceInfo& space);
  // Without `topics`, which are hidden, the transaction would be complete.
  void OnBlockedTransaction(const Topics& topics, std::string_view transactional_id);

 private:
  struct Disk {
    SpaceInfo space;
    bool is_asking = false;
    Instant next_question;
    std::map<Uuid, Instant> short_since;  // by hidden topic
  };

  // How many bytes would relieve the disk. None: there is room, or nothing may be deleted now.
  std::optional<std::uint64_t> LackingBytes(const SpaceInfo& space) const;
  void Choose(Disk& disk, const Topics& topics, const std::vector<UnshedBytes>& unshed);
  void Discard(const Topics& topics, std::string why) const;

  const Environment environment_;
  std::map<DataDirId, Disk> disks_;
  Lifetime lifetime_;
};

// On the shard's loop. Has the topic's replicas there drop what the bucket has. Only those in `dir`
// count, so a topic with none there never seems to relieve it.
UnshedBytes ShedUploaded(Replicas& replicas, const metadata::Topic& topic,
                         DataDirId dir = kFirstDataDir);
// The same in all shards, with one result for each topic. It fails if a shard does not answer.
void ShedUploadedInShards(const Sharded<Replicas>& shards, DataDirId dir,
                          const Discards::Topics& topics, Callback<std::vector<UnshedBytes>> done);

// Logs `why` for each topic that ends. What fails is chosen again as long as the reason lasts.
void AskToDiscard(op::DeleteTopics::Request topics, std::string why, AdminForwarder& admin,
                  const Loop& loop, Log& log);

}  // namespace kronika::broker
