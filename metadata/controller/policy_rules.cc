// See policy_rules.h.
#include "metadata/controller/policy_rules.h"

#include <fmt/format.h>

#include "metadata/configs/topic_configs.h"
#include "metadata/controller/refuse.h"
#include "metadata/image/rights.h"

namespace kronika::metadata {
namespace {

bool IsOnlyReported(const ControllerView& view, const TopicProposal& change) {
  if (change.after.internal() || view.caller == TheCluster()) return true;
  // Whoever may create a topic can mark it as being restored, so the mark alone exempts nobody.
  const Topic& marked = change.before != nullptr ? *change.before : change.after;
  return marked.Config(kRestoreConfig) != nullptr &&
         IsAllowed(view.image, view.caller, Operation::kAlter, kClusterResource);
}

}  // namespace

std::optional<Refusal> PolicyRules::Check(const TopicProposal& change) const {
  if (policies_.size() == 0 || IsOnlyReported(view_, change)) return std::nullopt;
  std::string text;
  for (const PolicyViolation& violation : policies_.Violations(change)) {
    if (violation.enforced && text.size() < kTopicPolicyBytesMax)
      text += (text.empty() ? "" : " ") + violation.text;
  }
  if (text.empty()) return std::nullopt;
  return Refuse(RefusalCode::kPolicyViolation, std::move(text));
}

std::optional<Refusal> CheckPolicyConfig(const ControllerView& view, const ConfigSet& change,
                                         std::size_t planned) {
  if (!change.value) return std::nullopt;
  const auto refuse = [&](std::string_view why) {
    return Refuse(RefusalCode::kInvalidConfig, fmt::format("{}: {}", change.name, why));
  };
  if (!change.subject.empty()) return refuse("a policy is set for all brokers, not for one");
  if (const Status valid = CheckTopicPolicy(change.name, *change.value); !valid)
    return refuse(valid.error().text);
  if (view.image.broker_configs.Find(std::pair(change.subject, change.name))) return std::nullopt;
  std::size_t policies = planned;
  view.image.broker_configs.ForEach([&](const auto& key, const std::string&) {
    if (IsTopicPolicyConfig(key.second)) ++policies;
  });
  if (policies < kTopicPoliciesMax) return std::nullopt;
  return refuse(fmt::format("a cluster has at most {} policies; remove one", kTopicPoliciesMax));
}

}  // namespace kronika::metadata
