// Checks: one shard's part of the passes that `kronika cluster check` asks for.
//
// On the shard's loop. A check ends when nobody has asked about it for kForget, or for some seconds
// when another one begins.
#pragma once

#include <map>
#include <memory>

#include "base/scope.h"
#include "broker/scrub/shard/scrubber.h"

namespace kronika::broker {

class Checks {
 public:
  static constexpr Duration kForget = std::chrono::seconds(30);
  static constexpr std::size_t kChecksMax = 4;
  // How long one broker waits for the report of another.
  static constexpr Duration kReportPatience = std::chrono::seconds(5);

  Checks(const ScrubEnvironment& environment, Digests& digests, SegmentRepairs& repairs,
         Scrubber& scrubber);

  Result<CheckReport> Answer(const CheckQuestion& question);

 private:
  struct Check {
    std::string topic;
    CheckReport report = {};
    std::uint64_t repairs_before = 0;
    std::unique_ptr<ScrubPass> pass = nullptr;
    Instant asked = {};
    TimerId forget = {};
  };
  Status Begin(const CheckQuestion& question);
  void OnReplica(Check& check, GroupId group, BrokerId peer,
                 const ReplicaComparison::Outcome& outcome);
  CheckReport ReportOf(const Check& check) const;

  const ScrubEnvironment& environment_;
  Digests& digests_;
  SegmentRepairs& repairs_;
  Scrubber& scrubber_;
  std::map<std::uint64_t, Check> checks_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
