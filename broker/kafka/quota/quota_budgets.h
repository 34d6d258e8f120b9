// The state of a broker's quotas, which all loops that serve clients share (client_quotas.h).
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "base/locked.h"
#include "base/token_bucket.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// What the clients of one quota may still use: bytes, percent of a second, partitions or
// connections. Any thread.
class QuotaBudget {
 public:
  QuotaBudget(metadata::QuotaKey owner, const TokenBucket& bucket)
      : owner_(std::move(owner)), bucket_(bucket) {}

  const metadata::QuotaKey& owner() const { return owner_; }
  // As it is now.
  TokenBucket bucket() {
    return bucket_.With([](const TokenBucket& bucket) { return bucket; });
  }
  // A negative amount is given back.
  void Take(double amount, Instant now) {
    bucket_.With([&](TokenBucket& bucket) { bucket.Take(amount, now); });
  }

 private:
  friend class ClientQuotas;

  const metadata::QuotaKey owner_;
  Locked<TokenBucket> bucket_;
  // These two are used under the lock of the QuotaBudgets.
  metadata::QuotaEntity matched_;         // the entity that the quota was set for
  std::pair<Generation, Index> rate_of_;  // an image; a loop that is behind it changes nothing
};

struct QuotaBudgets {
  // How long the connections of one budget were paused.
  struct Throttled {
    metadata::QuotaEntity matched;
    double seconds = 0;
    Instant last;
  };

  std::map<metadata::QuotaKey, std::shared_ptr<QuotaBudget>> by_owner;
  metadata::QuotaKey swept;  // the search for unused budgets goes on behind it
  std::map<metadata::QuotaKey, Throttled> throttled;
};

}  // namespace kronika::broker
