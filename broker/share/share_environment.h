// What the share groups of a partition stand on: the shard, and the replica that leads.
//
// On the shard's loop. Completions may run inside the call, unless said otherwise.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/limits/shared_limit.h"
#include "base/log.h"
#include "base/loop.h"
#include "broker/model/deletion_gate.h"
#include "broker/model/kafka_error.h"
#include "broker/model/partition_id.h"
#include "broker/model/transactional.h"
#include "broker/share/share_counts.h"
#include "broker/share/share_state.h"
#include "metadata/configs/share_settings.h"

namespace kronika::broker {

// Where the dead letters of one partition go.
struct DeadLetterRoute {
  std::string source_topic;
  std::int32_t source_partition = 0;
  PartitionId target;
  std::size_t batch_bytes_max = 0;
};

class DeadLetterTopics {
 public:
  virtual ~DeadLetterTopics() = default;
  // The error says why `topic` takes no dead letters now, and the way out.
  virtual Result<DeadLetterRoute> Route(GroupId source, const std::string& topic) = 0;
  // `done` runs within seconds, never inside the call; without an error the batch is committed.
  // kInvalidArgument: it is too large.
  virtual void Write(PartitionId target, const Slice& batch, Done<void> done) = 0;
};

struct ShareEnvironment {
  Loop& loop;
  Log& log;
  std::function<metadata::ImagePtr()> image;
  const metadata::BrokerSettings& defaults;
  DeadLetterTopics& dead_letters;
  DeletionGate& gate;
  ShareCounts counts = {};
  // The bytes that all partitions hold, or are reading (read_window.h).
  SharedLimit windows{loop};
  std::size_t window_bytes_max = 256 << 20;  // of the broker; half of it for those that are kept
  SharedLimit dead_letter_batches{loop};     // that are being read, built or written
  StuckDeadLetters stuck_dead_letters = {};
};

// The committed records of the partition.
struct ShareLog {
  std::int64_t start = 0;
  std::int64_t last_stable_offset = 0;
  std::int64_t high_watermark = 0;
  bool delivery_headers = false;
  bool restoring = false;        // or it is a mirror that has not ended
  std::int64_t local_start = 0;  // records below it are read from the bucket
  bool mirroring = false;        // it is such a mirror
  std::int64_t ReadableEnd(bool read_committed) const {
    return read_committed ? last_stable_offset : high_watermark;
  }
};

struct ShareRead {
  KafkaError error = KafkaError::kNone;
  Slices batches = {};
  std::vector<AbortedFrom> aborted = {};
};

// The replica, for one term in which it leads.
class ShareHost {
 public:
  virtual ~ShareHost() = default;
  virtual GroupId group_id() const = 0;
  virtual Term term() const = 0;
  // False while no quorum confirms the leader, or it hands over.
  virtual bool MayDeliver() const = 0;
  virtual const ShareState& state() const = 0;
  virtual ShareLog log() const = 0;
  virtual std::int64_t AgreedWallMs() const = 0;
  // No entry behind this one has left the broker yet.
  virtual Index last_sent() const = 0;
  virtual Index applied() const = 0;
  // An error: not now.
  virtual Result<Index> Propose(Slice entry) = 0;
  // Whether a quorum confirmed the leader after this call (safety rule C1).
  virtual void Confirm(std::move_only_function<void(bool)> done) = 0;
  // At least the batch that has `offset`, if that is readable.
  virtual void Read(std::int64_t offset, std::size_t bytes_max, bool read_committed,
                    std::move_only_function<void(ShareRead)> done) = 0;
  // A read of `offset` from the bucket has just failed: the next offset that may be readable.
  virtual std::int64_t EndOfUnreadable(std::int64_t offset) const = 0;
  // Of the first record that is not older. None: it is not known now; -1: there is none.
  virtual void FindTimestamp(std::int64_t timestamp_ms,
                             std::move_only_function<void(std::optional<std::int64_t>)> done) = 0;
};

}  // namespace kronika::broker
