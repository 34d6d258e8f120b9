// Topic policies: rules for the topics whose names begin with a prefix (decision 0096). A policy is
// a config of all brokers:
//
//   kronika.topic.policy.shop = prefix shop.; mode enforce; name shop\.[a-z]+; partitions 1..12
//
// Pure; any thread. Every policy whose prefix matches applies. Only what a change sets is checked,
// so a topic that is older than a policy can still be changed in other ways.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "metadata/configs/config_definition.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace kronika::metadata {

class Image;
struct Topic;

inline constexpr std::string_view kTopicPolicyPrefix = "kronika.topic.policy.";
inline constexpr std::size_t kTopicPoliciesMax = 1000;
inline constexpr std::size_t kTopicPolicyBytesMax = 2048;
// How the text of each violation begins.
inline constexpr std::string_view kViolationOpening = "Topic policy ";

inline bool IsTopicPolicyConfig(std::string_view name) {
  return name.starts_with(kTopicPolicyPrefix);
}

// The policies as they are stored, by the name of their config.
ConfigMap TopicPolicyConfigs(const Image& image);

struct TopicPolicy {
  struct Range {
    std::string subject;  // "partitions", "replicas" or a topic config
    std::string text;     // as it was written
    // Both are allowed. The type holds every 64-bit integer exactly.
    long double min = -std::numeric_limits<long double>::infinity();
    long double max = std::numeric_limits<long double>::infinity();
  };

  std::string name = {};
  std::string prefix = {};
  bool enforced = false;     // false: violations are only reported
  std::string pattern = {};  // of the whole name; empty: any
  std::vector<Range> ranges = {};
  mutable std::shared_ptr<const re2::RE2> compiled = nullptr;  // `pattern`, once it was needed
};

// Checks the name and value of such a config. kInvalidArgument names the clause that is wrong.
Status CheckTopicPolicy(std::string_view config, std::string_view value);

// What a request does to one topic.
struct TopicProposal {
  const Topic* before = nullptr;  // null: the name is new, so it and all configs are checked
  const Topic& after;             // only its name and configs count
  std::optional<std::int64_t> partitions = {};  // none: unchanged
  std::optional<std::int64_t> replicas = {};
};

struct PolicyViolation {
  std::string policy;
  bool enforced = false;
  std::string text;  // names the policy, the rule and the value
};

// The policies of one image. One thread uses each object.
class TopicPolicies {
 public:
  // `node_file`: the broker's topic_defaults. Ranges also apply to values that a topic inherits.
  TopicPolicies(const Image& image, const ConfigMap& node_file);

  std::size_t size() const { return policies_.size(); }
  std::vector<PolicyViolation> Violations(const TopicProposal& change) const;

 private:
  std::vector<TopicPolicy> policies_;
  ConfigMap defaults_;
};

}  // namespace kronika::metadata
