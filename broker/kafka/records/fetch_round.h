// FetchRound: one pass of a fetch over its partitions, which lie in any number of shards.
//
//   ask all shards at once for what is in memory ─▶ take the outcomes in the order of the fetch
//                                                     └─ one that needs the disk: read it alone
//
// On the request's loop. Invariants:
// 1. Records that are in memory cost one question to each shard, however many partitions it has.
// 2. The records that are taken stay within the limits, except that the first batch is given whole.
//    The shards share the limit, and what exceeds it all the same is dropped and uncharged.
// 3. Records are charged to the fetch's lease when they arrive, and a read of the disk before it
//    begins (net/fetch_memory.h). Without room only offsets and errors are read.
// 4. A round that has records, and has taken seconds, reads no more from the disk.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "broker/kafka/records/shard/shard_read.h"
#include "broker/kafka/request/record_services.h"
#include "broker/kafka/request/request.h"

namespace kronika::broker {

class FetchRound {
 public:
  // It owns the round, and is kept alive while that is under way. `target` is as given to Add().
  class Owner {
   public:
    // The partition's wait list has to be joined now, or never.
    virtual void OnWatched(std::size_t target) = 0;
    // For each partition, in the order in which they were added.
    virtual void OnRead(std::size_t target, ReadOutcome& outcome) = 0;
    virtual void OnAllRead() = 0;

   protected:
    ~Owner() = default;
  };

  FetchRound(const RecordServices& services, const RequestContext& context)
      : services_(services), context_(context) {}

  // The last round has ended, and its records were dropped.
  void Reset(std::size_t partitions);
  void Add(std::size_t target, ShardId shard, const PartitionRead& read);
  // The owner may be called inside the call. `rules.first_batch_whole` is ignored.
  void Run(const std::shared_ptr<Owner>& owner, ReadRules rules);
  // The owner is not called any more.
  void Abandon() { is_abandoned_ = true; }

  std::size_t bytes_read() const { return bytes_read_; }
  // Some records were not read, for want of room in the lease's pool.
  bool lacks_memory() const { return lacks_memory_; }

 private:
  struct Item {
    std::size_t target;
    ShardId shard;
    std::size_t position;  // in its shard's share
    PartitionRead read;
  };
  struct Share {
    std::vector<std::size_t> items;
    std::vector<ReadOutcome> outcomes;
  };

  std::size_t ApplyRoom();
  void AskShard(const std::shared_ptr<Owner>& owner, ShardId shard, std::size_t even_part,
                std::size_t most);
  void OnShardAnswered(Owner& owner, Share& share);
  void TakeOutcomes(const std::shared_ptr<Owner>& owner);
  void ReadAlone(const std::shared_ptr<Owner>& owner, const Item& item, ReadOutcome& outcome);
  void Take(Owner& owner, const Item& item, ReadOutcome& outcome);

  const RecordServices& services_;
  const RequestContext& context_;
  ReadRules rules_;
  std::vector<Item> items_;
  std::vector<Share> shares_;  // by shard
  Instant began_;
  std::size_t unanswered_ = 0;  // questions
  std::size_t taken_ = 0;       // items
  std::size_t bytes_read_ = 0;
  bool is_taking_ = false;  // an answer that comes inside its question finds the loop running
  bool is_full_ = false;    // a read has found no room for its first batch
  bool lacks_memory_ = false;
  bool is_abandoned_ = false;
};

}  // namespace kronika::broker
