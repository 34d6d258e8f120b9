// See mutation_quota.h.
#include "broker/kafka/quota/mutation_quota.h"

#include "metadata/controller/placement.h"

namespace kronika::broker {

bool IsPermissiveMutation(kafka::ApiKey api, std::int16_t version) {
  using enum kafka::ApiKey;
  return (api == kCreateTopics && version < 6) || (api == kCreatePartitions && version < 3) ||
         (api == kDeleteTopics && version < 5);
}

MutationQuota::MutationQuota(Loop& loop, std::weak_ptr<Throttle> throttle, bool permissive)
    : loop_(loop), throttle_(std::move(throttle)), permissive_(permissive) {
  if (const auto held = throttle_.lock()) budget_ = held->budget(metadata::QuotaType::kMutation);
}

bool MutationQuota::Take(std::int64_t partitions) {
  if (budget_ == nullptr) return true;
  if (!permissive_ && partitions > 0 && budget_->bucket().Tokens(loop_.Now()) < 0) {
    refused_ = true;
    return false;
  }
  taken_.push_back(std::max(static_cast<double>(partitions), 0.0));
  budget_->Take(taken_.back(), loop_.Now());
  return true;
}

bool MutationQuota::TakeNew(std::int64_t partitions) {
  return Take(partitions > metadata::kPartitionsPerRequestMax ? 0 : partitions);
}

// An unknown outcome stays charged, or a timeout of 0 would make everything free. But the count
// may be one that the controller refuses, so it costs no more than the longest pause.
void MutationQuota::Settle(const Result<op::TopicResults>& results) {
  if (budget_ == nullptr) return;
  const double unknown_max =
      budget_->bucket().rate() * std::chrono::duration<double>(Throttle::kPauseMax).count();
  for (std::size_t i = 0; i < taken_.size(); ++i) {
    double cost = std::min(taken_[i], unknown_max);
    if (results && i < results->size()) cost = (*results)[i].refusal ? 0 : taken_[i];
    budget_->Take(cost - taken_[i], loop_.Now());
  }
  const auto throttle = throttle_.lock();
  if (throttle && (refused_ || permissive_)) throttle->Charge(metadata::QuotaType::kMutation, 0);
}

}  // namespace kronika::broker
