// ClientQuotas: finds the quota that applies to a client, and keeps this broker's budgets.
//
// Each loop that serves clients has its own object. They share the budgets, so a quota holds for
// the broker as a whole. Invariants:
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

#include "broker/kafka/quota/quota_budgets.h"
#include "broker/model/metadata_view.h"

namespace kronika::broker {

class ClientQuotas {
 public:
  static constexpr std::size_t kBudgetsMax = 100'000;
  static constexpr std::size_t kThrottledMax = 1000;

  ClientQuotas(
      Loop& loop, const MetadataView& metadata,
      std::shared_ptr<Locked<QuotaBudgets>> shared = std::make_shared<Locked<QuotaBudgets>>())
      : loop_(loop), metadata_(metadata), shared_(std::move(shared)) {}

  Loop& loop() const { return loop_; }
  metadata::ImagePtr image() const { return metadata_.Image(); }

  // `client` has a user and a client id, or an address. Returns null if no quota applies.
  std::shared_ptr<QuotaBudget> Find(const metadata::QuotaEntity& client, metadata::QuotaType type);
  // See net::RequestSink.
  Duration ThrottleNewConnection(std::string_view host);

  void CountPause(const QuotaBudget& budget, Duration pause);
  // By owner; the kThrottledMax that were paused last.
  std::map<metadata::QuotaKey, QuotaBudgets::Throttled> throttled() const {
    return shared_->With([](const QuotaBudgets& all) { return all.throttled; });
  }
  std::size_t budgets() const {
    return shared_->With([](const QuotaBudgets& all) { return all.by_owner.size(); });
  }

 private:
  std::shared_ptr<QuotaBudget> BudgetOf(QuotaBudgets& all, const metadata::QuotaEntity& client,
                                        const metadata::QuotaKey& matched, double rate) const;
  void ForgetSome(QuotaBudgets& all) const;

  Loop& loop_;
  const MetadataView& metadata_;
  const std::shared_ptr<Locked<QuotaBudgets>> shared_;
};

}  // namespace kronika::broker
