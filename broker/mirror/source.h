// MirrorSource: the clusters that this broker copies from. A service implements it with the Kafka
// client, and the simulator with a model. It makes one attempt for each call, and decides nothing.
//
// Called on the main loop. Each call completes there once, within a bounded time and never
// inside the call, unless the broker stops first. The caller guards its completions against its own
// destruction. Arguments are copied.
// 1. At most one Describe() is under way for a link, and one other call for each source broker.
// 2. A broker whose cluster id is not the link's fails a call with kFenced (safety rule M2).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "broker/model/kafka_error.h"
#include "metadata/image/mirror.h"

namespace kronika::broker {

class MirrorSource {
 public:
  struct PartitionLeader {
    std::int32_t broker = -1;  // -1: none
    std::int32_t epoch = -1;
  };
  struct Topic {
    std::string name = {};
    KafkaError error = KafkaError::kNone;
    Uuid id = {};
    std::vector<PartitionLeader> partitions = {};  // by number
  };

  struct Query {
    std::string topic = {};
    Uuid topic_id = {};  // the source's
    std::int32_t partition = 0;
    std::int32_t leader_epoch = -1;  // as Describe() gave it; the source refuses another one
    std::int64_t offset = 0;         // for Fetch()
    std::int32_t copied_epoch = -1;  // for Locate(); -1: the end of no epoch is asked for
  };
  // OffsetForLeaderEpoch, and ListOffsets for both ends.
  struct Located {
    KafkaError error = KafkaError::kNone;
    std::int32_t epoch = -1;      // the highest one up to `copied_epoch`; -1: unknown there
    std::int64_t epoch_end = -1;  // where that one ends
    std::int64_t log_start = -1;
    std::int64_t high_watermark = -1;
  };

  struct FetchLimits {
    std::size_t bytes = 0;  // the first batch may exceed both
    std::size_t partition_bytes = 0;
    std::int32_t wait_ms = 0;
    bool in_session = true;  // false: the fetch session stays as it is, for other partitions
  };
  struct Fetched {
    std::size_t query = 0;                 // its position in the call
    KafkaError error = KafkaError::kNone;  // kUnsupportedForMessageFormat: magic 0 or 1
    std::int64_t log_start = -1;
    std::int64_t high_watermark = -1;  // -1 without an error: the source throttles
    std::vector<Slice> batches = {};   // whole, with checked CRCs, each in a block of its own
  };

  virtual ~MirrorSource() = default;

  // These two give one element for each that was asked for, in the same order.
  virtual void Describe(const metadata::MirrorLink& link, std::vector<std::string> topics,
                        Callback<std::vector<Topic>> done) = 0;
  virtual void Locate(const metadata::MirrorLink& link, std::int32_t broker,
                      std::vector<Query> queries, Callback<std::vector<Located>> done) = 0;
  // Reads uncommitted. It may leave out a partition without batches, error or changed bounds.
  virtual void Fetch(const metadata::MirrorLink& link, std::int32_t broker,
                     std::vector<Query> queries, FetchLimits limits,
                     Callback<std::vector<Fetched>> done) = 0;
  // This broker copies nothing for the link any more, so its connections may close.
  virtual void Release(const Uuid& /*link*/) {}
};

}  // namespace kronika::broker
