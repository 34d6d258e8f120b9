// ClientQuotas: finds the quota that applies to a client, and keeps this broker's budgets.
//
// The broker's loop. Invariants:
// 1. For each type the first match counts: user and client id; user and default client id; user;
//    default user and client id; both defaults; default user; client id; default client id. An
//    address comes before the default address.
// 2. Clients share a budget if they have the same names where the matching quota has a name or a
//    default.
// 3. A budget is forgotten only when it is full and no connection uses it. Beyond kBudgetsMax, new
//    names share one budget for each matching quota.
// Source: KIP-55, "Quota Identifier"; KIP-612.
#pragma once

#include <map>
#include <memory>

#include "base/token_bucket.h"
#include "broker/model/metadata_view.h"

namespace kronika::broker {

struct QuotaBudget {
  metadata::QuotaKey owner;
  metadata::QuotaEntity matched;  // the entity that the quota was set for
  TokenBucket bucket;             // of bytes, percent of a second, partitions or connections
};

class ClientQuotas {
 public:
  static constexpr std::size_t kBudgetsMax = 100'000;
  static constexpr std::size_t kThrottledMax = 1000;

  // How long the connections of one budget were paused.
  struct Throttled {
    metadata::QuotaEntity matched;
    double seconds = 0;
    Instant last;
  };

  ClientQuotas(Loop& loop, const MetadataView& metadata) : loop_(loop), metadata_(metadata) {}

  Loop& loop() const { return loop_; }
  metadata::ImagePtr image() const { return metadata_.Image(); }

  // `client` has a user and a client id, or an address. Returns null if no quota applies.
  std::shared_ptr<QuotaBudget> Find(const metadata::QuotaEntity& client, metadata::QuotaType type);
  // See net::RequestSink.
  Duration ThrottleNewConnection(std::string_view host);

  void CountPause(const QuotaBudget& budget, Duration pause);
  // By owner; the kThrottledMax that were paused last.
  const std::map<metadata::QuotaKey, Throttled>& throttled() const { return throttled_; }
  std::size_t budgets() const { return budgets_.size(); }

 private:
  std::shared_ptr<QuotaBudget> BudgetOf(const metadata::QuotaEntity& client,
                                        const metadata::QuotaKey& matched, double rate);
  void ForgetSome();

  Loop& loop_;
  const MetadataView& metadata_;
  std::map<metadata::QuotaKey, std::shared_ptr<QuotaBudget>> budgets_;  // by owner
  metadata::QuotaKey swept_;  // ForgetSome() goes on behind it
  std::map<metadata::QuotaKey, Throttled> throttled_;
};

}  // namespace kronika::broker
