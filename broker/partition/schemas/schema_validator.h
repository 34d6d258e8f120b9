// SchemaValidator: validates producers' batches against the schema registry, for all partitions of
// a shard. A batch whose ids were all known during its first check passes at once.
//
//   Hold ─▶ queued ─▶ checked on another thread ─▶ verdict, in the partition's order
//             ▲                 │ unknown schema
//             └─ the registry confirms that it is up to date
//
// On the shard's loop.
// 1. The batches of a partition get their verdicts in the order of the calls. Other partitions do
//    not wait for them.
// 2. An unknown schema is a final error only after a confirmation that began after the batch came
//    (SAFETY R4). Without one the error is retriable, and so is that of the connection's batches
//    behind it, so that none overtakes the retry.
// 3. The loop decodes no payload and parses no schema.
// 4. A topic that only counts never delays or rejects a batch.
// 5. While ACLs are enforced, a refusal tells nothing about a schema that the topic's own subjects
//    do not use. Only the log does.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/limits/shared_limit.h"
#include "base/log.h"
#include "base/scope.h"
#include "base/workers.h"
#include "broker/model/kafka_error.h"
#include "broker/partition/schemas/schema_counters.h"

namespace kronika::broker {

// A producer's batch that has passed all other checks.
struct BatchToValidate {
  GroupId partition;
  Slice bytes;
  wal::BatchHeader header;
  std::shared_ptr<const metadata::ValidationSettings> validation;  // null: it only keeps its order
  bool all_ids_known = false;                                      // by a KnownIdsCheck
  Duration timeout = {};
  std::optional<std::uint64_t> connection = std::nullopt;
  std::function<void(Duration)> charge_work = nullptr;
};

struct SchemaRefusal {
  KafkaError error = KafkaError::kNone;
  std::string text;
  std::vector<InvalidRecord> records = {};
};

class SchemaValidator {
 public:
  using Done = std::move_only_function<void(std::optional<SchemaRefusal>)>;

  // Held batches also count as their requests' memory. Those that are only counted do not, since
  // their requests may be answered already. Both bounds hold for all shards together.
  static constexpr std::size_t kHeldBytesMax = std::size_t{256} << 20;
  static constexpr std::size_t kCountedBytesMax = std::size_t{16} << 20;
  static constexpr Duration kConfirmTimeMax = std::chrono::seconds(5);

  struct Environment {
    Loop& loop;
    Log& log;
    std::function<SchemaSource*()> source;  // none, or null: no registry runs on this broker
    Workers* workers = nullptr;             // none: the loop's background, one job at a time
    SharedUsage held = {};
    SharedUsage counted = {};
  };

  explicit SchemaValidator(Environment environment);

  // Null while no schema is known.
  std::shared_ptr<const SchemaTable> table() const;
  // If so, even a batch without validation has to go through Admit().
  bool HoldsBatchesOf(GroupId partition) const { return held_.contains(partition); }
  // True: the batch may be appended now. False: the caller passes it to Hold().
  bool Admit(const BatchToValidate& batch);
  // `done` may run inside the call, and does not run if this object ends first.
  void Hold(BatchToValidate batch, Done done);

  const SchemaCounters& counters() const { return counters_; }

 private:
  struct Item;
  using ItemPtr = std::shared_ptr<Item>;

  SchemaSource* source() const;
  SchemaCounters::OfTopic& CountersOf(const BatchToValidate& batch);
  ItemPtr MakeItem(BatchToValidate batch);
  void Enqueue(ItemPtr item);
  void StartJobs();
  void OnChecked(const ItemPtr& item);
  void RequestConfirmation();
  void OnConfirmation(std::uint64_t number, const Status& confirmed);
  void FinishChecked(Item& item);
  void FinishUnchecked(Item& item, std::string_view why);
  void Finish(Item& item);
  void DeliverInOrder(GroupId partition);

  const Environment environment_;
  SchemaCounters counters_;
  std::map<GroupId, std::deque<ItemPtr>> held_;  // oldest first; no entry is empty
  std::deque<ItemPtr> queued_;
  std::vector<ItemPtr> unconfirmed_;
  SharedLimit held_bytes_{environment_.loop, environment_.held};
  SharedLimit counted_bytes_{environment_.loop, environment_.counted};
  std::size_t running_ = 0;
  bool start_posted_ = false;
  // Confirmations are numbered from 1. At most one is under way.
  std::uint64_t last_requested_ = 0;
  std::uint64_t last_confirmed_ = 0;
  bool confirming_ = false;
  TimerId confirm_timer_;
  Scope scope_;
};

}  // namespace kronika::broker
