// Precedence, and the bounded tables; see client_quotas.h.
#include "broker/kafka/quota/client_quotas.h"

#include <vector>

#include "metadata/acl/caller.h"

namespace kronika::broker {
namespace {

using metadata::QuotaEntity;
using metadata::QuotaKey;
using metadata::QuotaType;

constexpr Duration kRefusalDelayMax = std::chrono::seconds(1);
// The burst that Kafka's windows allow.
constexpr Duration kQuotaBurst = std::chrono::seconds(10);
constexpr int kSweptPerNewBudget = 4;
// Nobody reaches it, and a bucket's arithmetic stays finite.
constexpr double kRateMax = 1e18;

std::vector<QuotaEntity> ByPrecedence(const QuotaEntity& client) {
  using Name = std::optional<std::string>;
  if (client.ip) return {client, {.ip = ""}};
  std::vector<QuotaEntity> out;
  for (const Name& user : {client.user, Name(""), Name()}) {
    for (const Name& client_id : {client.client_id, Name(""), Name()})
      out.push_back({.user = user, .client_id = client_id});
  }
  out.pop_back();  // it names nobody
  return out;
}

}  // namespace

std::shared_ptr<QuotaBudget> ClientQuotas::Find(const QuotaEntity& client, QuotaType type) {
  const metadata::ImagePtr newest = image();
  for (QuotaEntity& entity : ByPrecedence(client)) {
    const QuotaKey key{std::move(entity), type};
    if (const double* rate = newest->quotas.Find(key))
      return BudgetOf(client, key, std::min(*rate, kRateMax));
  }
  return nullptr;
}

std::shared_ptr<QuotaBudget> ClientQuotas::BudgetOf(const QuotaEntity& client,
                                                    const QuotaKey& matched, double rate) {
  QuotaKey owner = matched;
  for (const auto& [name, member] : metadata::kEntityTypes) {
    if (owner.entity.*member) owner.entity.*member = client.*member;
  }
  if (!budgets_.contains(owner)) {
    ForgetSome();
    if (budgets_.size() >= kBudgetsMax) owner = matched;
  }
  std::shared_ptr<QuotaBudget>& budget = budgets_[owner];
  if (budget == nullptr)
    budget = std::make_shared<QuotaBudget>(
        QuotaBudget{owner, {}, TokenBucket(rate, kQuotaBurst, loop_.Now())});
  budget->matched = matched.entity;
  budget->bucket.Refill(loop_.Now());
  budget->bucket.set_rate(rate);
  return budget;
}

void ClientQuotas::ForgetSome() {
  for (int i = 0; i < kSweptPerNewBudget && !budgets_.empty(); ++i) {
    auto next = budgets_.upper_bound(swept_);
    if (next == budgets_.end()) next = budgets_.begin();
    swept_ = next->first;
    const TokenBucket& bucket = next->second->bucket;
    if (next->second.use_count() == 1 && bucket.Tokens(loop_.Now()) >= bucket.burst())
      budgets_.erase(next);
  }
}

// A refused connection costs nothing, so that a client that keeps trying gets in at the rate.
Duration ClientQuotas::ThrottleNewConnection(std::string_view host) {
  const auto budget = Find({.ip = metadata::NormalAddress(host)}, QuotaType::kConnection);
  if (budget == nullptr) return {};
  budget->bucket.Take(1, loop_.Now());
  const Duration delay = budget->bucket.Delay(loop_.Now(), kRefusalDelayMax);
  if (delay == Duration::zero()) return delay;
  budget->bucket.Take(-1, loop_.Now());
  CountPause(*budget, delay);
  return delay;
}

void ClientQuotas::CountPause(const QuotaBudget& budget, Duration pause) {
  Throttled& counted = throttled_[budget.owner];
  counted.matched = budget.matched;
  counted.seconds += std::chrono::duration<double>(pause).count();
  counted.last = loop_.Now();
  if (throttled_.size() <= kThrottledMax) return;
  throttled_.erase(
      std::ranges::min_element(throttled_, {}, [](const auto& each) { return each.second.last; }));
}

}  // namespace kronika::broker
