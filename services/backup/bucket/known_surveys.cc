// See known_surveys.h.
#include "services/backup/bucket/known_surveys.h"

#include <algorithm>
#include <string>
#include <utility>

namespace kronika::backup {
namespace {

// A listing may show a survey late, so this many are listed again.
constexpr std::uint64_t kRelistedSurveys = 32;
constexpr std::uint64_t kSurveysPerBlock = 1'000;
constexpr std::size_t kSurveyBlockDigits = 3;
constexpr std::uint64_t kSearchStepMax = std::uint64_t{1} << 23;  // 16 years of one a minute
constexpr int kSearchedHistoriesMax = 64;

// The key up to the end of its number.
std::string NumberPrefix(const Uuid& cluster, const SurveyName& name) {
  const std::string key = SurveyName{name.history, name.number}.Key(cluster);
  return key.substr(0, key.rfind('-', key.rfind('-') - 1));
}

ListRequest SurveysFrom(const Uuid& cluster, const SurveyName& from) {
  const std::string start = NumberPrefix(cluster, from);
  return {.prefix = start.substr(0, start.rfind('/') + 1), .start_after = start};
}

SurveyName ShortlyBefore(const SurveyName& name) {
  return {name.history, name.number - std::min(name.number, kRelistedSurveys)};
}

}  // namespace

Result<ListedSurveys> KnownSurveys::Refresh(SurveyName::History current) {
  if (!known_.empty()) KRONIKA_TRY(ListFrom(ShortlyBefore(known_.rbegin()->first)));
  if (known_.empty()) KRONIKA_TRY(ListAnew(current));
  IgnoreError(ListOlderBlock(), "only thinning needs it, and the next round tries again");
  ListedSurveys out;
  for (const auto& [name, object] : known_) out.push_back({name, object});
  return out;
}

// The exact number comes first: to tell whether more follow, a store scans on to the next live key.
Result<std::optional<SurveyName>> KnownSurveys::FindFirst(const SurveyName& from) const {
  for (ListRequest request :
       {ListRequest{NumberPrefix(cluster_, from)}, SurveysFrom(cluster_, from)}) {
    request.keys_max = 1;
    KRONIKA_ASSIGN(const auto page, bucket_.List(request));
    if (!page.objects.empty()) return SurveyName::Parse(cluster_, page.objects.front().key);
  }
  return std::nullopt;
}

// Gives the first survey of that history.
Result<std::optional<SurveyName>> KnownSurveys::FindLastHistory(SurveyName::History current) const {
  SurveyName::History history = current;
  for (int searched = 0; searched < kSearchedHistoriesMax; ++searched) {
    KRONIKA_ASSIGN(auto first, FindFirst({history, 1}));
    if (first) return first;
    if (history.generation > 1) {
      --history.generation;
    } else if (history.claim > 0) {
      history = {history.claim - 1, current.generation};
    } else {
      break;
    }
  }
  return std::nullopt;
}

// A binary search for the newest number. Thinning keeps the multiples of powers of two that it
// probes. If it ends too early, the listing behind it is only longer.
Status KnownSurveys::ListAnew(SurveyName::History current) {
  KRONIKA_ASSIGN(const auto first, FindLastHistory(current));
  SurveyName newest = first.value_or(SurveyName{});
  unlisted_ = newest;
  for (std::uint64_t step = kSearchStepMax; first && step > kSurveysPerBlock; step /= 2) {
    KRONIKA_ASSIGN(const auto later,
                   FindFirst({newest.history, (newest.number / step + 1) * step}));
    newest = later.value_or(newest);
  }
  const SurveyName from = newest.number < kSurveysPerBlock ? SurveyName{} : ShortlyBefore(newest);
  unlisted_end_ = from.number;
  return ListFrom(from);
}

Status KnownSurveys::ListFrom(const SurveyName& from) {
  KRONIKA_ASSIGN(auto listed, List(SurveysFrom(cluster_, from)));
  // A bucket that lacks the newest surveys may lack the others, too.
  known_.erase(listed.empty() ? known_.begin() : known_.lower_bound(from), known_.end());
  known_.merge(listed);
  return {};
}

Status KnownSurveys::ListOlderBlock() {
  if (unlisted_end_ <= unlisted_.number) return {};
  const std::uint64_t start = (unlisted_end_ - 1) / kSurveysPerBlock * kSurveysPerBlock;
  std::string prefix = NumberPrefix(cluster_, {unlisted_.history, start});
  prefix.resize(prefix.size() - kSurveyBlockDigits);
  KRONIKA_ASSIGN(auto listed, List({.prefix = prefix}));
  known_.merge(listed);
  unlisted_end_ = start;
  return {};
}

Result<std::map<SurveyName, ListedObject>> KnownSurveys::List(ListRequest request) const {
  for (std::map<SurveyName, ListedObject> out;;) {
    KRONIKA_ASSIGN(const auto page, bucket_.List(request));
    for (const ListedObject& object : page.objects) {
      if (const auto name = SurveyName::Parse(cluster_, object.key)) out[*name] = object;
    }
    if (!page.truncated) return out;
    request.start_after = page.objects.back().key;
  }
}

}  // namespace kronika::backup
