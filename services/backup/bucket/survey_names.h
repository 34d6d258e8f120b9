// Where the surveys lie in a bucket, and which of them are kept.
//
//   <cluster id>/surveys/<claim>-<generation>-<number>-<ms since 1970>-<nonce>
//
// Any thread; what has a Bucket blocks. Numbers order the surveys, so a wrong clock does no harm.
#pragma once

#include <optional>
#include <span>

#include "services/backup/bucket/bucket.h"
#include "services/backup/bucket/stored_survey.h"

namespace kronika::backup {

struct SurveyName {
  // After a claim or a recovery, the offsets of earlier surveys may be those of other records.
  struct History {
    std::uint64_t claim = 0;
    std::uint64_t generation = 0;
    auto operator<=>(const History&) const = default;
  };
  History history;
  std::uint64_t number = 0;  // one more than the highest that its writer knew
  std::int64_t taken_ms = 0;
  std::uint64_t nonce = 0;  // so that no key is written twice (safety rule S2)
  auto operator<=>(const SurveyName&) const = default;

  std::string Key(const Uuid& cluster) const;
  static std::optional<SurveyName> Parse(const Uuid& cluster, std::string_view key);
};

struct ListedSurvey {
  SurveyName name;
  ListedObject object = {};
};
using ListedSurveys = std::vector<ListedSurvey>;  // the oldest first

Result<ListedSurveys> ListSurveys(const Bucket& bucket, const Uuid& cluster);
// Of each cluster that has some.
Result<std::map<Uuid, ListedSurveys>> ListAllSurveys(const Bucket& bucket);
Result<StoredSurvey> ReadSurvey(const Bucket& bucket, const ListedSurvey& survey);

// Those that may go. The last 64 stay, and eight for each doubling of the age, counted in surveys.
// So however far uploads lag, a survey is left that is at most a seventh older than that.
// The first and the last of each history stay, too.
ListedSurveys SurplusSurveys(std::span<const ListedSurvey> all);

}  // namespace kronika::backup
