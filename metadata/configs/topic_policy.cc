// The grammar of a policy, and its rules; see topic_policy.h.
#include "metadata/configs/topic_policy.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "base/text/parse_number.h"
#include "metadata/configs/live_configs.h"

namespace kronika::metadata {
namespace {

constexpr std::string_view kPartitionsClause = "partitions";
constexpr std::string_view kReplicasClause = "replicas";
constexpr std::size_t kPolicyNameBytesMax = 64;

std::unexpected<Error> InvalidClause(std::string_view clause, std::string_view why) {
  return Fail(ErrorCode::kInvalidArgument, fmt::format("the clause '{}' {}", clause, why));
}

constexpr std::string_view kClauseSpace = " \t\r\n";

std::string_view WithoutOuterSpace(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kClauseSpace), text.size()));
  return text.substr(0, text.find_last_not_of(kClauseSpace) + 1);
}

bool HasOnlyAlphanumericsOr(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           others.contains(c);
  });
}

// A negative limit of retention means no limit, which is above every bound.
std::optional<long double> PolicyNumber(std::string_view subject, std::string_view text) {
  const ConfigDefinition* config = FindConfig(TopicConfigs(), subject);
  if (config != nullptr && config->type == ConfigType::kDouble) {
    if (!CheckConfig(*config, text)) return std::nullopt;
    return ConfigAsRatio(text);
  }
  if (text.starts_with('+')) text.remove_prefix(1);
  const auto number = ParseWhole<std::int64_t>(text);
  if (!number) return std::nullopt;
  if (*number < 0 && subject.contains("retention."))
    return std::numeric_limits<long double>::infinity();
  return static_cast<long double>(*number);
}

bool TakesRange(std::string_view subject) {
  if (subject == kPartitionsClause || subject == kReplicasClause) return true;
  const ConfigDefinition* config = FindConfig(TopicConfigs(), subject);
  return config != nullptr &&
         (config->type == ConfigType::kInt || config->type == ConfigType::kLong ||
          config->type == ConfigType::kDouble);
}

std::optional<TopicPolicy::Range> ParsePolicyRange(std::string_view subject,
                                                   std::string_view text) {
  TopicPolicy::Range range{.subject = std::string(subject), .text = std::string(text)};
  const std::size_t dots = text.find("..");
  const std::string_view low = text.substr(0, dots);
  const std::string_view high = dots == std::string_view::npos ? text : text.substr(dots + 2);
  const auto min = low.empty() ? std::optional(range.min) : PolicyNumber(subject, low);
  const auto max = high.empty() ? std::optional(range.max) : PolicyNumber(subject, high);
  if (!min || !max || *min > *max || (low.empty() && high.empty())) return std::nullopt;
  range.min = *min;
  range.max = *max;
  return range;
}

Status AddPolicyClause(TopicPolicy& policy, std::string_view key, std::string_view clause) {
  const std::string_view value = WithoutOuterSpace(clause.substr(key.size()));
  if (value.empty())
    return InvalidClause(clause, "needs a key, a space and a value, as in 'partitions 1..12'");
  if (key == "prefix") {
    if (!HasOnlyAlphanumericsOr(value, "._-"))
      return InvalidClause(clause, "has a character that no topic name has");
    policy.prefix = value;
  } else if (key == "mode") {
    if (value != "report" && value != "enforce")
      return InvalidClause(clause, "needs report or enforce");
    policy.enforced = value == "enforce";
  } else if (key == "name") {
    policy.pattern = value;
  } else if (TakesRange(key)) {
    auto range = ParsePolicyRange(key, value);
    if (!range)
      return InvalidClause(
          clause, "needs a number without a unit, or an ascending range like 1..12, 3.. or ..12");
    policy.ranges.push_back(std::move(*range));
  } else {
    return InvalidClause(
        clause,
        "must begin with prefix, mode, name, partitions, replicas or a numeric topic config");
  }
  return {};
}

Result<TopicPolicy> ParseTopicPolicy(std::string_view config, std::string_view value) {
  TopicPolicy policy{.name = std::string(config.substr(kTopicPolicyPrefix.size()))};
  std::set<std::string_view> keys;
  for (const auto part : std::views::split(value, ';')) {
    const auto clause = WithoutOuterSpace(std::string_view(part.begin(), part.end()));
    if (clause.empty()) continue;
    const std::string_view key = clause.substr(0, clause.find(' '));
    if (!keys.insert(key).second) return InvalidClause(clause, "repeats an earlier key");
    KRONIKA_TRY(AddPolicyClause(policy, key, clause));
  }
  return policy;
}

// With local.retention.* at -2, the limit of both tiers applies.
std::string_view PolicyValueOf(std::string_view name, const Topic& topic,
                               const ConfigMap& defaults) {
  constexpr std::string_view kLocal = "local.";
  const std::string_view value = ValueInForce(name, topic, defaults);
  if (!name.starts_with(kLocal) || value != "-2") return value;
  return ValueInForce(name.substr(kLocal.size()), topic, defaults);
}

// Empty: the change leaves it as it is.
std::string ChangedValueOf(std::string_view subject, const TopicProposal& change,
                           const ConfigMap& defaults) {
  if (subject == kPartitionsClause || subject == kReplicasClause) {
    const auto& count = subject == kPartitionsClause ? change.partitions : change.replicas;
    return count ? std::to_string(*count) : std::string();
  }
  const std::string_view value = PolicyValueOf(subject, change.after, defaults);
  const bool same = change.before && PolicyValueOf(subject, *change.before, defaults) == value;
  return same ? std::string() : std::string(value);
}

bool AllowsName(const TopicPolicy& policy, const std::string& topic) {
  if (policy.pattern.empty()) return true;
  if (!policy.compiled)
    policy.compiled = std::make_shared<const re2::RE2>(policy.pattern, re2::RE2::Quiet);
  return re2::RE2::FullMatch(topic, *policy.compiled);
}

}  // namespace

Status CheckTopicPolicy(std::string_view config, std::string_view value) {
  const auto invalid = [](std::string text) {
    return Fail(ErrorCode::kInvalidArgument, std::move(text));
  };
  const std::string_view name = config.substr(kTopicPolicyPrefix.size());
  if (name.empty() || name.size() > kPolicyNameBytesMax || !HasOnlyAlphanumericsOr(name, "_-")) {
    return invalid(fmt::format("a policy's name has 1 to {} letters, digits, '_' or '-'",
                               kPolicyNameBytesMax));
  }
  if (value.size() > kTopicPolicyBytesMax)
    return invalid(fmt::format("a policy has at most {} bytes", kTopicPolicyBytesMax));
  KRONIKA_ASSIGN(const TopicPolicy policy, ParseTopicPolicy(config, value));
  if (policy.pattern.empty() && policy.ranges.empty())
    return invalid("a policy needs a name pattern or a range, as in 'partitions 1..12'");
  // Otherwise a following "mode enforce" would become a part of the pattern.
  if (policy.pattern.find_first_of(kClauseSpace) != std::string::npos)
    return invalid("the name pattern has a space, which no topic name has; is a ';' missing?");
  const re2::RE2 pattern(policy.pattern, re2::RE2::Quiet);
  if (pattern.ok()) return {};
  return invalid("the name pattern is not a valid RE2 expression: " + pattern.error());
}

ConfigMap TopicPolicyConfigs(const Image& image) {
  ConfigMap out;
  image.broker_configs.ForEach([&out](const auto& key, const std::string& value) {
    const auto& [broker, name] = key;
    if (broker.empty() && IsTopicPolicyConfig(name)) out.emplace(name, value);
  });
  return out;
}

TopicPolicies::TopicPolicies(const Image& image, const ConfigMap& node_file) {
  for (const auto& [name, value] : TopicPolicyConfigs(image)) {
    if (auto policy = ParseTopicPolicy(name, value)) policies_.push_back(std::move(*policy));
  }
  if (!policies_.empty()) defaults_ = TopicDefaultsInForce(image, kNoBroker, node_file);
}

std::vector<PolicyViolation> TopicPolicies::Violations(const TopicProposal& change) const {
  const std::string& topic = change.after.name;
  std::vector<PolicyViolation> out;
  for (const TopicPolicy& policy : policies_) {
    if (!topic.starts_with(policy.prefix)) continue;
    const auto add = [&](const std::string& rule) {
      out.push_back(
          {.policy = policy.name,
           .enforced = policy.enforced,
           .text = fmt::format("{}{} requires {}.", kViolationOpening, policy.name, rule)});
    };
    if (!change.before && !AllowsName(policy, topic))
      add(fmt::format("a name that matches {}, but the name is {}", policy.pattern, topic));
    for (const TopicPolicy::Range& range : policy.ranges) {
      const std::string value = ChangedValueOf(range.subject, change, defaults_);
      const auto number = PolicyNumber(range.subject, value);
      if (value.empty() || (number && *number >= range.min && *number <= range.max)) continue;
      add(fmt::format("{} {}, but {} would have {}", range.subject, range.text, topic, value));
    }
  }
  return out;
}

}  // namespace kronika::metadata
