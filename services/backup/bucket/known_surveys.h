// KnownSurveys: a cluster's list of its own surveys, kept current without listing their whole
// folder. In a versioned bucket that would pass over every survey that was ever deleted.
//
// One thread; it blocks.
// 1. After Refresh() the list has the newest surveys. Older ones of the same history are added a
//    block at a time; those of earlier histories may stay unknown, and are then not thinned
//    further.
// 2. SurplusSurveys() of a partial list names no survey that the whole list would keep.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "services/backup/bucket/survey_names.h"

namespace kronika::backup {

class KnownSurveys {
 public:
  KnownSurveys(const Bucket& bucket, const Uuid& cluster) : bucket_(bucket), cluster_(cluster) {}

  // `current` only says where to begin the search for the newest survey.
  Result<ListedSurveys> Refresh(SurveyName::History current);
  void NoteDeleted(const SurveyName& name) { known_.erase(name); }
  // For when another broker may have written many surveys since the last Refresh().
  void Clear() { known_.clear(); }

 private:
  // The first survey at or behind that history and number.
  Result<std::optional<SurveyName>> FindFirst(const SurveyName& from) const;
  Result<std::optional<SurveyName>> FindLastHistory(SurveyName::History current) const;
  Status ListAnew(SurveyName::History current);
  Status ListFrom(const SurveyName& from);
  Status ListOlderBlock();
  Result<std::map<SurveyName, ListedObject>> List(ListRequest request) const;

  const Bucket& bucket_;
  const Uuid cluster_;
  std::map<SurveyName, ListedObject> known_;
  // The numbers from this one's up to `unlisted_end_`, in its history, are still to be listed.
  SurveyName unlisted_;
  std::uint64_t unlisted_end_ = 0;
};

}  // namespace kronika::backup
