// Surveyor: on the controller's broker, uploads surveys for a restore (decision 0054).
//
//   list ─▶ groups' offsets ─▶ metadata ─▶ starts and ends ─▶ upload, if changed ─▶ thin out
//
// Before a round it enables tiered storage for the registry's _schemas, if another topic is tiered.
// On any broker it also tells what a claim would hide (claim_preview.h).
// Called on the broker's loop; a round runs on a thread of its own. Invariants:
// 1. It asks through the relay, in the cluster's name, and needs no listener or password.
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
#include "base/scope.h"
#include "broker/api/storage.h"
#include "services/backup/bucket/survey_names.h"
#include "services/host/service.h"

namespace kronika::broker {
class Broker;
}  // namespace kronika::broker

namespace kronika::surveyor {

class Surveyor final : public host::Service {
 public:
  // All of it outlives the surveyor.
  struct Parts {
    broker::Broker& broker;
    ObjectStore* objects;  // null: there is no bucket, and the surveyor only has its metrics
    Log& log;
  };

  Surveyor(const host::Environment& environment, Parts parts);

  void Start() override;
  // Ends the round under way, and begins no other.
  void Stop() override;
  void Collect(broker::admin::MetricsText& out) const override;

 private:
  class Rounds;

  void PreviewClaim(Callback<broker::api::ClaimLosses> done);
  void Look();
  void OnRound(const Status& done, Duration gathering);

  const Parts parts_;
  std::shared_ptr<Rounds> rounds_;       // shared with the jobs
  std::optional<Instant> good_at_;       // none: this broker is not the controller
  std::optional<Instant> ended_at_;      // of the last round
  backup::SurveyName::History history_;  // when the last round began
  Duration pause_min_{};
  Duration pause_{};
  std::uint64_t failures_ = 0;                // in a row
  Done<broker::api::ClaimLosses> previewed_;  // of the preview under way
  Scope scope_;
};

}  // namespace kronika::surveyor
