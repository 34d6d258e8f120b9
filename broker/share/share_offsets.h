// ShareOffsets: what a share group's coordinator asks of a partition's leader, and what it answers
// when a leader asks.
//
// On the shard's loop. Completions run once, and may run inside the call.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/model/kafka_error.h"
#include "broker/share/share_state.h"

namespace kronika::broker {

// The coordinator's answer to a leader that has no state of a group.
struct ShareOpening {
  // Any error is worth asking again: the group may not have subscribed yet.
  KafkaError error = KafkaError::kNone;
  ShareEpoch epoch = {};
  // The partition is younger than the subscription. Else share.auto.offset.reset says where the
  // group begins.
  bool from_beginning = false;
};
using ShareOpeningDone = std::move_only_function<void(ShareOpening)>;

// Unfinished records that cannot be delivered now. The rest of the lag is available.
struct LagParts {
  std::int64_t locked = 0;
  std::int64_t delayed = 0;
  std::int64_t dead_letters_due = 0;
  std::int64_t oldest_age_ms = -1;  // of the first unfinished record; -1: none, or not known
};

struct ShareProgress {
  KafkaError error = KafkaError::kNone;  // kNotLeaderOrFollower
  std::int64_t start_offset = -1;        // -1: the group's start is not known yet
  std::int64_t lag = -1;
  std::int32_t leader_epoch = -1;
  std::optional<LagParts> parts = std::nullopt;
};

// kNotLeaderOrFollower: the outcome is unknown. Repeating the call does no harm.
using ShareDone = std::move_only_function<void(KafkaError)>;

class ShareOffsets {
 public:
  // Share groups of one partition, and the bytes of their ids.
  static constexpr std::size_t kGroupsMax = 1'000;
  static constexpr std::size_t kGroupIdBytesMax = 1'024;

  virtual ~ShareOffsets() = default;
  // The group begins anew at `start` (not negative), and its locks end. `done` runs when that, or
  // something newer, is committed; the caller keeps the time limit. kPolicyViolation is final: the
  // partition has kGroupsMax other groups.
  virtual void Reset(const std::string& group, ShareEpoch epoch, std::int64_t start,
                     ShareDone done) = 0;
  // As Reset; the partition forgets the group.
  virtual void Delete(const std::string& group, ShareEpoch epoch, ShareDone done) = 0;
  // Once a quorum has confirmed the leader. With `from_beginning`, as in ShareOpening, a group
  // without state has the whole log before it.
  virtual void Describe(const std::string& group, bool from_beginning,
                        std::move_only_function<void(ShareProgress)> done) = 0;
  // After Describe has given a lag. It reads a batch of the log.
  virtual void DescribeLag(const std::string& group,
                           std::move_only_function<void(LagParts)> done) = 0;
};

}  // namespace kronika::broker
