// Surveyor: on the controller's broker, uploads surveys for a restore (decision 0054).
//
//   list ─▶ groups' offsets ─▶ metadata ─▶ starts and ends ─▶ upload, if changed ─▶ thin out
//
// On any broker it also tells what a claim would hide (claim_preview.h).
// Called on the broker's loop; a round runs on a thread of its own. Invariants:
// 1. It asks through the console's relay, in the cluster's name, and needs no listener or password.
// 2. The bucket's owner is asked before each upload and each deletion (safety rule S5).
// 3. Gathering takes at most a fifth of the time.
// 4. The destructor waits for no broker and no store.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/log.h"
#include "base/objects/object_store.h"
#include "base/result.h"
#include "base/runtime/worker_pool.h"
#include "base/scope.h"
#include "cmd/services/backup/bucket/survey_names.h"

namespace kronika::broker {
class Broker;
class ConsoleRelay;
}  // namespace kronika::broker

namespace kronika::surveyor {

class Surveyor {
 public:
  // All of it outlives the surveyor. The broker has started.
  struct Parts {
    broker::Broker& broker;
    broker::ConsoleRelay& relay;
    ObjectStore& objects;
    Log& log;
  };

  explicit Surveyor(Parts parts);
  ~Surveyor();

  // Ends the round under way, and begins no other.
  void Stop();
  // Since the bucket last had a survey that was up to date and had nothing stale, or since this
  // broker became the controller. Zero on other brokers.
  Duration Age() const;
  // Whether that is more than three pauses between rounds.
  bool IsOverdue() const { return Age() > 3 * pause_; }

 private:
  class Rounds;

  void PreviewClaim(Done<std::string> done);
  void Look();
  void OnRound(const Status& done, Duration gathering);

  const Parts parts_;
  const std::unique_ptr<Rounds> rounds_;
  std::optional<Instant> good_at_;       // none: this broker is not the controller
  std::optional<Instant> ended_at_;      // of the last round
  backup::SurveyName::History history_;  // when the last round began
  Duration pause_min_{};
  Duration pause_{};
  std::uint64_t failures_ = 0;   // in a row
  Done<std::string> previewed_;  // of the preview under way
  WorkerPool thread_{"surveyor", 1};
  Scope scope_;
};

}  // namespace kronika::surveyor
