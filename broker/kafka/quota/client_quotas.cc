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
    const double* rate = newest->quotas.Find(key);
    if (rate == nullptr) continue;
    return shared_->With(
        [&](QuotaBudgets& all) { return BudgetOf(all, client, key, std::min(*rate, kRateMax)); });
  }
  return nullptr;
}

std::shared_ptr<QuotaBudget> ClientQuotas::BudgetOf(QuotaBudgets& all, const QuotaEntity& client,
                                                    const QuotaKey& matched, double rate) const {
  QuotaKey owner = matched;
  for (const auto& [name, member] : metadata::kEntityTypes) {
    if (owner.entity.*member) owner.entity.*member = client.*member;
  }
  if (!all.by_owner.contains(owner)) {
    ForgetSome(all);
    if (all.by_owner.size() >= kBudgetsMax) owner = matched;
  }
  std::shared_ptr<QuotaBudget>& budget = all.by_owner[owner];
  if (budget == nullptr)
    budget = std::make_shared<QuotaBudget>(owner, TokenBucket(rate, kQuotaBurst, loop_.Now()));
  const std::pair newest(image()->generation, image()->applied);
  if (newest < budget->rate_of_) return budget;
  budget->rate_of_ = newest;
  budget->matched_ = matched.entity;
  budget->bucket_.With([&](TokenBucket& bucket) {
    bucket.Refill(loop_.Now());
    bucket.set_rate(rate);
  });
  return budget;
}

void ClientQuotas::ForgetSome(QuotaBudgets& all) const {
  for (int i = 0; i < kSweptPerNewBudget && !all.by_owner.empty(); ++i) {
    auto next = all.by_owner.upper_bound(all.swept);
    if (next == all.by_owner.end()) next = all.by_owner.begin();
    all.swept = next->first;
    if (next->second.use_count() > 1) continue;
    const TokenBucket bucket = next->second->bucket();
    if (bucket.Tokens(loop_.Now()) >= bucket.burst()) all.by_owner.erase(next);
  }
}

// A refused connection costs nothing, so that a client that keeps trying gets in at the rate.
Duration ClientQuotas::ThrottleNewConnection(std::string_view host) {
  const auto budget = Find({.ip = metadata::NormalAddress(host)}, QuotaType::kConnection);
  if (budget == nullptr) return {};
  budget->Take(1, loop_.Now());
  const Duration delay = budget->bucket().Delay(loop_.Now(), kRefusalDelayMax);
  if (delay == Duration::zero()) return delay;
  budget->Take(-1, loop_.Now());
  CountPause(*budget, delay);
  return delay;
}

void ClientQuotas::CountPause(const QuotaBudget& budget, Duration pause) {
  shared_->With([&](QuotaBudgets& all) {
    QuotaBudgets::Throttled& counted = all.throttled[budget.owner()];
    counted.matched = budget.matched_;
    counted.seconds += std::chrono::duration<double>(pause).count();
    counted.last = loop_.Now();
    if (all.throttled.size() <= kThrottledMax) return;
    all.throttled.erase(std::ranges::min_element(
        all.throttled, {}, [](const auto& each) { return each.second.last; }));
  });
}

}  // namespace kronika::broker
