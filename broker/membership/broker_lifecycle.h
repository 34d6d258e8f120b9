// BrokerLifecycle: whether this broker still belongs to its cluster, by the metadata image and by
// its peers' refusals. On the broker's loop.
//
// Source: safety rule D-8. Every error is kFenced: the owner stops the broker with it.
#pragma once

#include <string>

#include "base/log.h"
#include "broker/membership/exclusion.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {

// Refused if the cluster heard of a later state of this directory, or of one that was formatted
// anew: what is held here may lack what was promised since.
Status CheckOwnClaim(const metadata::BrokerRegistered& self, const metadata::Image& image);

class BrokerLifecycle {
 public:
  // `self` and `log` outlive it.
  BrokerLifecycle(const metadata::BrokerRegistered& self, Log& log, Exclusion::Heard heard)
      : self_(self), log_(log), exclusion_(std::move(heard)) {}

  // For every image. Fails if another directory took this one's place: whatever is held here counts
  // no more and is kept for people to look at.
  Status CheckNotReplaced(const metadata::Image& image);
  // Logs what the operator wants of this broker, once for each change.
  void LogState(const metadata::Image& image);
  // A peer refused this broker's hello. Fails once it is certain that the cluster goes on alone.
  Status OnRefused(BrokerId by, const std::string& why, const metadata::Image& image, Instant now);
  // A peer refused it as decommissioned. Whoever was there to its end goes on to say so. One that
  // comes later, or as an older copy, is not let in again: it ends with the reason.
  Status OnDecommissioned(const std::string& why, const metadata::Image& image, bool registered);
  bool decommissioned() const { return decommissioned_; }

 private:
  const metadata::BrokerRegistered& self_;
  Log& log_;
  Exclusion exclusion_;
  bool known_ = false;  // an image named this directory
  bool decommissioned_ = false;
  metadata::BrokerState logged_state_ = metadata::BrokerState::kServing;
};

}  // namespace kronika::broker
