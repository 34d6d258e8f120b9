// Checks: the passes that `kronika cluster check` asks for. The broker that it talks to passes each
// question on to all others, and keeps nothing.
//
// A check ends on a broker when nobody has asked about it for kForget, or for some seconds when
// another one begins.
#pragma once

#include <map>
#include <memory>

#include "base/scope.h"
#include "broker/scrub/scrubber.h"

namespace kronika::broker {

class Checks {
 public:
  static constexpr Duration kForget = std::chrono::seconds(30);
  static constexpr std::size_t kChecksMax = 4;
  using Reports = std::map<BrokerId, Result<CheckReport>>;

  // Answers other brokers from now on.
  Checks(const ScrubEnvironment& environment, Digests& digests, SegmentRepairs& repairs,
         Scrubber& scrubber);

  // Unlike those of other brokers, and of earlier lives.
  std::uint64_t NextId();
  // Of every broker of the cluster. `done` runs once all have answered or were given up.
  void AskAll(const CheckQuestion& question, std::move_only_function<void(Reports)> done);

 private:
  struct Check {
    std::string topic;
    CheckReport report = {};
    std::uint64_t repairs_before = 0;
    std::unique_ptr<ScrubPass> pass = nullptr;
    Instant asked = {};
    TimerId forget = {};
  };
  Result<CheckReport> Answer(const CheckQuestion& question);
  Status Begin(const CheckQuestion& question);
  void OnReplica(Check& check, GroupId group, BrokerId peer,
                 const ReplicaComparison::Outcome& outcome);
  CheckReport ReportOf(const Check& check) const;

  const ScrubEnvironment& environment_;
  Digests& digests_;
  SegmentRepairs& repairs_;
  Scrubber& scrubber_;
  std::map<std::uint64_t, Check> checks_;
  std::uint64_t last_id_ = 0;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
