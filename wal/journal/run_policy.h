// RunPolicy: decides whether small runs go to their segments too (payload_writer.h). That saves the
// second write of each byte and costs a disk operation per run, so it pays only where the disk's
// bandwidth is the bottleneck. No device says so; the policy tries it and compares the rates.
//
// The baseline is the journal's rate just before a trial. A trial starts with some credit, gains
// more while it beats the baseline, and ends when the credit is spent.
//
// Pure; any thread. Source: docs/decisions/0064-small-runs-where-bandwidth-binds.md.
#pragma once

#include <cstdint>
#include <vector>

#include "base/loop.h"

namespace kronika::wal {

// What the journal did in about one second.
struct LoadPeriod {
  Duration length{};
  Duration backlogged{};    // many bytes were waiting to become durable
  Duration stalled{};       // of that time: the loop was free, and a group commit was at the disk
  std::uint64_t bytes = 0;  // of all new payloads
  std::uint64_t bytes_referenced = 0;  // of these: written to segments alone
  std::uint64_t bytes_eligible = 0;    // of the others: in entries large enough for a run
  double bytes_per_second() const;
};

class RunPolicy {
 public:
  void Observe(const LoadPeriod& period);
  bool small_runs() const { return small_runs_; }
  double baseline_bytes_per_second() const { return baseline_; }

 private:
  void StartTrialIfStalled(const LoadPeriod& period);
  void JudgeTrial(const LoadPeriod& period);

  std::vector<LoadPeriod> stalled_;  // the latest consecutive periods that waited for the disk
  double average_ = 0;               // of the rate in recent periods with a backlog
  double average_weight_ = 0;
  bool small_runs_ = false;
  double baseline_ = 0;
  double credit_ = 0;    // in seconds of the baseline
  bool proven_ = false;  // this trial has reached the highest credit
  Duration age_{};       // of the current mode
  Duration backoff_{};
};

}  // namespace kronika::wal
