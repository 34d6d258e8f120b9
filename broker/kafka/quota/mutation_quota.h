// MutationQuota: charges the partitions that one request creates or deletes to its client's
// controller_mutation_rate.
//
// The broker's loop. A topic is charged before it goes to the controller, so that requests side by
// side see each other; what the controller refuses is given back. Source: KIP-599.
#pragma once

#include <memory>
#include <vector>

#include "broker/kafka/quota/throttle.h"
#include "broker/rpc/operations.h"
#include "proto/kafka/api_table.h"

namespace kronika::broker {

inline constexpr std::string_view kMutationQuotaExceeded =
    "The throttling quota has been exceeded: this client's controller_mutation_rate is used up, so "
    "try again later.";

// Whether the request changes topics in a version that knows no THROTTLING_QUOTA_EXCEEDED.
bool IsPermissiveMutation(kafka::ApiKey api, std::int16_t version);

class MutationQuota {
 public:
  // A permissive one refuses nothing, and only pauses.
  MutationQuota(Loop& loop, std::weak_ptr<Throttle> throttle, bool permissive);

  // Call it for each topic that is to go to the controller. False: it must not, as the budget is
  // overdrawn. A topic that changes no partition always passes.
  bool Take(std::int64_t partitions);
  // The same for new partitions. A count that the controller is sure to refuse costs nothing.
  bool TakeNew(std::int64_t partitions);
  // Call it before the answer. `results` are those of the topics that passed.
  void Settle(const Result<op::TopicResults>& results);

 private:
  Loop& loop_;
  std::weak_ptr<Throttle> throttle_;
  std::shared_ptr<QuotaBudget> budget_;  // null: no quota applies
  bool permissive_;
  bool refused_ = false;
  std::vector<double> taken_;
};

}  // namespace kronika::broker
