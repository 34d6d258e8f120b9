// DeletionGuard: a broker's DeletionGate. It refuses while the broker may not know what the cluster
// wants, and reports a refusal that lasts. docs/internals/safety.md has the table.
//
// On the main loop.
// 1. After a start it refuses until every doubt has been ruled out anew.
// 2. It waits for no write, so a full disk can still free itself.
// 3. All who wait for a confirmation share one question to the controller.
#pragma once

#include <array>
#include <string_view>

#include "base/log.h"
#include "broker/model/deletion_gate.h"
#include "broker/replicas/clock_watch.h"

namespace kronika::broker {

// The first that applies counts. With kClock only the rules by time are refused.
enum class Doubt : std::uint8_t { kHeld, kOlderCopy, kMetadata, kStarting, kClock, kNone };
inline constexpr std::array<std::string_view, 5> kDoubtNames = {"held", "older_copy", "metadata",
                                                                "starting", "clock"};

// A permit that another loop may repeat for a while (shard/shard_gate.h).
struct PermitLease {
  Instant given_at;
  std::optional<Instant> until = std::nullopt;        // none: deletions are refused
  std::optional<std::int64_t> now_ms = std::nullopt;  // as the permit's, at `given_at`
};

class DeletionGuard final : public DeletionGate {
 public:
  static constexpr Duration kMetadataAgeMax = std::chrono::seconds(3);
  static constexpr Duration kReportedAfter = std::chrono::seconds(15);

  struct Environment {
    Log& log;
    ClockWatch::Environment clock;
    std::function<bool()> is_held;
    // By the bucket's owner marks. None: their first listing is still awaited.
    std::function<std::optional<bool>()> is_older_copy;
    // As Freshness::Age().
    std::function<std::optional<Duration>()> metadata_age;
    // Succeeds when the image has all that was committed before the call; ends within seconds.
    std::function<void(Callback<void>)> catch_up;
  };
  explicit DeletionGuard(Environment environment);

  Answer Check() override;
  void Confirm(Answered done) override;
  // The answer of Check(), good until the metadata is kMetadataAgeMax old.
  PermitLease Lease();

  ClockWatch& clock() { return clock_; }
  // kNone until the gate has refused for kReportedAfter.
  Doubt lasting_doubt() const { return reported_; }
  // Follows "broker 1 ": what is paused, why, and what ends that. Empty: no doubt lasts.
  std::string DescribeLastingDoubt() const;
  // The first doubt that holds at this moment.
  Doubt FindDoubt();

 private:
  void AskController();
  void Tick();

  const Environment environment_;
  ClockWatch clock_{environment_.clock};
  std::vector<Answered> waiting_;  // for the next question
  bool asking_ = false;
  Instant open_at_;
  Doubt reported_ = Doubt::kNone;
  Scope scope_{environment_.clock.loop};
};

}  // namespace kronika::broker
