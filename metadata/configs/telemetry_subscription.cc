// See telemetry_subscription.h.
#include "metadata/configs/telemetry_subscription.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>
#include <ranges>

#include "base/text/re2_syntax.h"

namespace kronika::metadata {
namespace {

constexpr ConfigDefinition kSubscriptionConfigs[] = {
    {.name = "interval.ms",
     .type = ConfigType::kInt,
     .default_value = "300000",
     .min = 100,
     .max = 3'600'000,
     .documentation = "Time between two pushes of a client."},
    {.name = "match",
     .type = ConfigType::kList,
     .default_value = "",
     .documentation = "Conditions of the form SELECTOR=REGEX, all of which a client must meet. "
                      "Empty: all clients."},
    {.name = "metrics",
     .type = ConfigType::kList,
     .default_value = "",
     .documentation = "Prefixes of the metric names that clients push, or * for all."}};

std::vector<std::string> ItemsOfSubscription(std::string_view list) {
  std::vector<std::string> out;
  for (const auto part : std::views::split(list, ',')) {
    if (!part.empty()) out.emplace_back(part.begin(), part.end());
  }
  return out;
}

std::string_view WithoutOuterSpaces(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

std::unexpected<Error> InvalidMatch(std::string_view item, std::string_view why) {
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("invalid entry '{}' in match: {}", item, why));
}

}  // namespace

std::span<const ConfigDefinition> SubscriptionConfigs() {
  return kSubscriptionConfigs;
}

std::vector<DescribedConfig> DescribeSubscriptionConfigs(std::span<const ConfigValue> own) {
  std::vector<DescribedConfig> out;
  for (const ConfigDefinition& known : kSubscriptionConfigs) {
    auto& config = out.emplace_back(
        DescribedConfig{&known, std::string(known.default_value), ConfigSource::kDefault, {}});
    const auto set = std::ranges::find(own, known.name, &ConfigValue::name);
    if (set == own.end()) continue;
    config.value = set->value;
    config.source = ConfigSource::kDynamicClientMetrics;
    config.synonyms.push_back({set->name, set->value, config.source});
  }
  return out;
}

Result<TelemetrySubscription> TelemetrySubscription::Parse(std::span<const ConfigValue> configs) {
  TelemetrySubscription out;
  for (const auto& [name, value] : configs) {
    if (name == "metrics") out.metric_prefixes_ = ItemsOfSubscription(value);
    if (name == "interval.ms") out.interval_ms_ = static_cast<std::int32_t>(ConfigAsInt(value));
    if (name == "match") KRONIKA_TRY(out.ParseMatch(value));
  }
  return out;
}

// As in Kafka, the last condition on a selector replaces the earlier ones.
Status TelemetrySubscription::ParseMatch(std::string_view list) {
  std::array<std::string, kClientSelectors.size()> texts;
  for (const std::string& owned : ItemsOfSubscription(list)) {
    const std::string_view item = owned;
    const std::size_t equals = std::min(item.find('='), item.size());
    const auto selector = static_cast<std::size_t>(
        std::ranges::find(kClientSelectors, WithoutOuterSpaces(item.substr(0, equals))) -
        kClientSelectors.begin());
    if (selector == texts.size() || equals + 1 >= item.size()) {
      return InvalidMatch(item, fmt::format("expected SELECTOR=REGEX with one of the selectors {}; "
                                            "a pattern cannot contain a comma",
                                            fmt::join(kClientSelectors, ", ")));
    }
    texts.at(selector) = WithoutOuterSpaces(item.substr(equals + 1));
  }
  re2::RE2::Options options(re2::RE2::Quiet);
  options.set_max_mem(64 << 10);
  for (std::size_t i = 0; i < texts.size(); ++i) {
    if (texts.at(i).empty()) continue;
    if (texts.at(i).size() > kMatchedBytesMax)
      return InvalidMatch(kClientSelectors.at(i), "the pattern is longer than 1024 bytes");
    auto& pattern = patterns_.at(i);
    pattern = std::make_shared<const re2::RE2>(WithoutGroupNames(texts.at(i)), options);
    if (!pattern->ok()) return InvalidMatch(texts.at(i), "not RE2 syntax: " + pattern->error());
  }
  return {};
}

bool TelemetrySubscription::Matches(const ClientTraits& client) const {
  for (std::size_t i = 0; i < client.size(); ++i) {
    const auto& pattern = patterns_.at(i);
    const std::string_view value = client.at(i);
    if (pattern && (value.size() > kMatchedBytesMax ||
                    !re2::RE2::FullMatch(re2::StringPiece(value.data(), value.size()), *pattern)))
      return false;
  }
  return true;
}

}  // namespace kronika::metadata
