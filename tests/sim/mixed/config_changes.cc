// See config_changes.h.
#include "tests/sim/mixed/config_changes.h"

#include "tests/sim/mixed/audited_queue.h"

namespace kronika::sim {

namespace {

ConfigTexts OneConfig(std::string_view name, std::string_view value) {
  return {{name, value}};
}

ConfigTexts RetentionLimits(std::string_view ms, std::string_view bytes) {
  return {{"retention.ms", ms}, {"retention.bytes", bytes}};
}

}  // namespace

ConfigChanges::ConfigChanges(AuditedLoad& load, bool has_queue) : load_(load) {
  const auto policy = [](std::string_view value) { return OneConfig("cleanup.policy", value); };
  subjects_.push_back({ConfigOwner::kTopic,
                       kPolicyTopic,
                       {policy("delete")},
                       {policy("compact"), policy("compact,delete")}});
  subjects_.push_back(
      {ConfigOwner::kTopic,
       kLimitsTopic,
       {RetentionLimits("", ""), RetentionLimits("-1", "-1"), RetentionLimits("15000", "60000")},
       {RetentionLimits("1500", ""), RetentionLimits("", "6000")}});
  if (!has_queue) return;
  const auto letters = [](std::string_view topic) { return OneConfig(kLetterTopicConfig, topic); };
  subjects_.push_back({ConfigOwner::kGroup,
                       kJobsGroup,
                       {letters(kLetterTopics[0]), letters(kLetterTopics[1])},
                       {letters("")}});
}

void ConfigChanges::Start() {
  for (Subject& subject : subjects_) Step(subject);
}

void ConfigChanges::Step(Subject& subject) {
  Rng& rng = load_.world().rng;
  const auto go_on = [this, &subject] {
    load_.world().After(100, 200, [this, &subject] { Step(subject); });
  };
  const bool is_random = mode_ == Mode::kRandom;
  const bool is_due =
      is_random ? rng.Chance(0.05) : mode_ == (subject.keeps ? Mode::kEnding : Mode::kKeeping);
  if (!is_due) return go_on();
  subject.keeps = is_random ? rng.Chance(0.6) : !subject.keeps;
  const std::vector<ConfigTexts>& choices = subject.keeps ? subject.keeping : subject.ending;
  load_.SetConfigs(subject.owner, subject.name, choices[rng.Below(choices.size())], [this, go_on] {
    load_.world().Count("configs changed");
    go_on();
  });
}

}  // namespace kronika::sim
