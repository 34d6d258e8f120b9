// Where an install begins: what a replica offers of its own log and of an interrupted install, and
// what its leader makes of that (SAFETY A10, C7).
//
// Pure. An end is continued only if all of this holds; of two the higher one is:
//
//   it lies on the leader's history    by the identities of the terms, or else by its last batch
//   it is not below the log's start    else nothing of it is worth keeping
//   it lies behind the removal horizon else it would miss a deletion (removal_horizon.h)
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace kronika::wal {

struct LastBatch {
  std::int64_t next_offset = 0;
  std::int32_t leader_epoch = 0;
  std::uint32_t crc = 0;
  bool operator==(const LastBatch&) const = default;
};

struct OfferedEnd {
  std::int64_t offset = 0;
  bool proven = false;     // by the identities
  bool compacted = false;  // so its last batch may have been rebuilt
  std::optional<LastBatch> last = std::nullopt;
  bool operator==(const OfferedEnd&) const = default;
};

struct InstallOffer {
  std::optional<OfferedEnd> own = std::nullopt;     // none: its log is empty
  std::optional<OfferedEnd> staged = std::nullopt;  // of an interrupted install
  bool operator==(const InstallOffer&) const = default;
};

std::string EncodeOffer(const InstallOffer& offer);
// kCorruption.
Result<InstallOffer> DecodeOffer(std::string_view bytes);

// The leader's log as the install describes it.
struct InstalledLog {
  std::int64_t first_offset = 0;  // of its first segment
  std::int64_t log_start_offset = 0;
  std::int64_t end_offset = 0;
  std::int64_t removal_horizon = -1;
  bool compacted = false;
  // Its batches that hold the last offsets of the offer.
  std::optional<LastBatch> at_own = std::nullopt;
  std::optional<LastBatch> at_staged = std::nullopt;
};

// The numbers are on the wire.
enum class InstallFrom : std::uint8_t {
  kFirstSegment = 0,
  kOwnEnd = 1,
  kStagedEnd = 2,
  kNowhere = 3,  // the replica is of another history, and keeps what it has
};

struct InstallPlan {
  InstallFrom from = InstallFrom::kFirstSegment;
  std::int64_t offset = 0;
  std::string_view why_full = {};  // empty: the replica is sent only what it lacks
};

InstallPlan PlanInstall(const InstallOffer& offer, const InstalledLog& log);

}  // namespace kronika::wal
