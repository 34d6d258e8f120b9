// See instance_table.h.
#include "broker/kafka/clients/instance_table.h"

#include <algorithm>

namespace kronika::broker {
namespace {

// As if each instance were its principal's only one, whose name is kept three times.
std::size_t BytesOfEmptyInstance(const std::string& principal) {
  return 512 + 3 * principal.size();
}

}  // namespace

const InstanceTable::Instance* InstanceTable::FindInstance(const InstanceKey& key) const {
  const auto user = users_.find(key.principal);
  if (user == users_.end()) return nullptr;
  const auto found = user->second.instances.find(key.id);
  return found == user->second.instances.end() ? nullptr : &found->second;
}

TelemetrySession* InstanceTable::Find(const InstanceKey& key) {
  if (FindInstance(key) == nullptr) return nullptr;
  return &users_.at(key.principal).instances.at(key.id).session;
}

TelemetrySession& InstanceTable::Use(const InstanceKey& key, Instant expires) {
  const bool is_new = FindInstance(key) == nullptr;
  if (is_new && totals_.instances == kInstancesMax) EvictOne(by_instances_);
  while (is_new && !users_.empty() &&
         totals_.bytes + BytesOfEmptyInstance(key.principal) > bytes_max_)
    EvictOne(by_bytes_);
  User& user = users_[key.principal];
  Instance& instance = user.instances[key.id];
  if (is_new) Account(key.principal, instance, true);
  user.by_last_use.erase(instance.last_use);
  instance.last_use = ++uses_;
  user.by_last_use.emplace(instance.last_use, key.id);
  instance.expires = expires;
  return instance.session;
}

SeriesLimits InstanceTable::RoomFor(const InstanceKey& key) const {
  const Instance* instance = FindInstance(key);
  if (instance == nullptr) return {};
  Totals others = users_.at(key.principal).totals;
  others.bytes -= others.instances * BytesOfEmptyInstance(key.principal);
  if (instance->metrics) {
    others.series -= instance->metrics->series;
    others.bytes -= instance->metrics->bytes();
  }
  const auto left = [](std::size_t most, std::size_t used) { return most - std::min(most, used); };
  return {.series = std::min(kSeriesPerInstanceMax, left(kSeriesPerUserMax, others.series)),
          .bytes = left(bytes_max_ / 2, others.bytes)};
}

PushedMetricsPtr InstanceTable::MetricsOf(const InstanceKey& key) const {
  const Instance* instance = FindInstance(key);
  return instance != nullptr ? instance->metrics : nullptr;
}

void InstanceTable::SetMetrics(const InstanceKey& key, PushedMetricsPtr metrics) {
  if (FindInstance(key) == nullptr) return;
  Instance& instance = users_.at(key.principal).instances.at(key.id);
  Account(key.principal, instance, false);
  instance.metrics = std::move(metrics);
  Account(key.principal, instance, true);
  while (totals_.bytes > bytes_max_) EvictOne(by_bytes_);
}

void InstanceTable::Account(const std::string& principal, const Instance& instance, bool add) {
  Totals& own = users_.at(principal).totals;
  by_instances_.erase({own.instances, principal});
  by_bytes_.erase({own.bytes, principal});
  const auto change = [&](std::size_t Totals::* field, std::size_t amount) {
    for (Totals* sum : {&own, &totals_})
      sum->*field = add ? sum->*field + amount : sum->*field - amount;
  };
  change(&Totals::instances, 1);
  change(&Totals::series, instance.metrics ? instance.metrics->series : 0);
  change(&Totals::bytes,
         BytesOfEmptyInstance(principal) + (instance.metrics ? instance.metrics->bytes() : 0));
  if (own.instances == 0) return;
  by_instances_.emplace(own.instances, principal);
  by_bytes_.emplace(own.bytes, principal);
}

void InstanceTable::Remove(const InstanceKey& key) {
  User& user = users_.at(key.principal);
  const auto removed = user.instances.extract(key.id);
  user.by_last_use.erase(removed.mapped().last_use);
  Account(key.principal, removed.mapped(), false);
  if (user.instances.empty()) users_.erase(key.principal);
}

void InstanceTable::EvictOne(const Ranking& ranking) {
  const std::string& principal = ranking.rbegin()->second;
  const InstanceKey key{principal, users_.at(principal).by_last_use.begin()->second};
  ++evictions_;
  if (MetricsOf(key)) ++evictions_with_metrics_;
  Remove(key);
}

void InstanceTable::RemoveExpired(Instant now) {
  std::vector<InstanceKey> expired;
  for (const auto& [principal, user] : users_) {
    for (const auto& [id, instance] : user.instances) {
      if (instance.expires <= now) expired.push_back({principal, id});
    }
  }
  for (const InstanceKey& key : expired) Remove(key);
}

std::vector<PushedMetricsPtr> InstanceTable::AllMetrics() const {
  std::vector<PushedMetricsPtr> out;
  for (const auto& [principal, user] : users_) {
    for (const auto& [id, instance] : user.instances) {
      if (instance.metrics) out.push_back(instance.metrics);
    }
  }
  return out;
}

}  // namespace kronika::broker
