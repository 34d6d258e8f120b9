// SubscriptionPlanner: the part of one AlterConfigs decision that is about telemetry subscriptions.
//
// Pure; any thread.
#pragma once

#include "metadata/controller/alter_configs.h"

namespace kronika::metadata {

class SubscriptionPlanner {
 public:
  // Brokers match every telemetry request against all subscriptions.
  static constexpr std::size_t kSubscriptionsMax = 64;
  static constexpr std::size_t kNameBytesMax = 249;
  static constexpr std::size_t kValueBytesMax = 4096;

  explicit SubscriptionPlanner(const ControllerView& view) : view_(view) {}

  // Adds all records of the request, or refuses it. A subscription is planned once.
  std::optional<Refusal> Plan(const AlterRequest& request, Records& records);

 private:
  std::optional<Refusal> CheckSubject(const std::string& name);

  const ControllerView& view_;
  std::size_t planned_ = 0;
  std::size_t added_ = 0;
};

}  // namespace kronika::metadata
