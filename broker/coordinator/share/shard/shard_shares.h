// ShardShares: share groups in one shard. It has what the shard's partitions stand on, and takes
// the main loop's messages about sessions, fetches and acknowledgements.
//
// On the shard's loop. It outlives the replicas.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/mailbox.h"
#include "broker/coordinator/share/shard/dead_letter_routes.h"
#include "broker/coordinator/share/shard/shard_share_calls.h"
#include "broker/coordinator/share/shard/shard_share_fetch.h"

namespace kronika::broker {

struct ShareParts;

// One ShareFetch of this broker.
enum class ShareFetchId : std::uint64_t {};

class ShardShares {
 public:
  struct Environment {
    Loop& loop;
    Loop& running;  // ends with the last checkpoint
    Log& log;
    Mailbox& main;
    Remote<ShareParts> parts;
    // It is not called before the first message.
    std::function<Partitions&()> partitions;
    std::function<metadata::ImagePtr()> image;
    DeletionGate& gate;
    const metadata::BrokerSettings& settings;
    const metadata::ConfigMap& topic_defaults;
    BrokerId self;
    std::size_t read_bytes_max = 256 << 20;  // of all shards that share `windows`
    SharedUsage windows = {};
    SharedUsage dead_letter_batches = {};
  };
  // What one request acknowledges in this shard.
  struct Acks {
    std::string group;
    Holder holder{};
    std::vector<std::pair<PartitionId, std::vector<ShareAck>>> partitions = {};
  };

  explicit ShardShares(Environment environment);

  ShareEnvironment& for_partitions() { return for_partitions_; }
  ShardShareCalls& calls() { return calls_; }
  StuckDeadLetterSummary SummarizeStuckDeadLetters() const;
  Loop& loop() const { return environment_.loop; }
  Mailbox& main() const { return environment_.main; }

  // The leaders take them inside the call. `done` gets an outcome for each partition when all are
  // committed, or after seconds: kRequestTimedOut is that of those which are not.
  void Acknowledge(const Acks& acks, Callback<std::vector<KafkaError>> done);
  // The session has ended.
  void ReleaseAll(const std::string& group, Holder holder);
  void ExtendLocks(const std::string& group, Holder holder, Duration by);

  ShardShareFetch& BeginFetch(ShareFetchId id, ShardShareFetch::Request request);
  ShardShareFetch& fetch(ShareFetchId id) { return fetches_.at(id); }
  void EndFetch(ShareFetchId id) { fetches_.erase(id); }
  std::size_t fetch_count() const { return fetches_.size(); }

  // The rest is for ShardShareFetch. Null unless the partition is led here, and not hidden.
  ShareLeader* FindLeader(const PartitionId& id) const;
  // Null unless, moreover, the group is open there.
  SharePartition* FindShare(const std::string& group, const PartitionId& id) const;
  // As ShareCalls::Open().
  void AskCoordinator(const std::string& group, PartitionId id, ShareOpeningDone done) const;
  void NoteLocks(Holder holder, const PartitionId& id) { acquired_from_[holder].insert(id); }

 private:
  const Environment environment_;
  DeadLetterRoutes dead_letters_;
  ShareEnvironment for_partitions_;
  ShardShareCalls calls_;
  std::map<Holder, std::set<PartitionId>> acquired_from_;
  std::map<ShareFetchId, ShardShareFetch> fetches_;
};

}  // namespace kronika::broker
