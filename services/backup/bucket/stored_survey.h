// StoredSurvey: all of a cluster but its batches and verifiers, as its controller uploads it.
//
// Pure. Source: docs/internals/formats.md, "Surveys".
// 1. Every offset of a group was read before every end. So the ends hold each record that a group
//    had read, or had written before it committed. A stale end does not promise that.
#pragma once

#include <set>

#include "services/backup/formats/contents.h"

namespace kronika::backup {

struct SurveyedTopic {
  Uuid id;
  bool uploads = false;
  // Partitions that had no leader. Their starts and ends are those of the survey before.
  std::set<std::int32_t> stale = {};
  bool operator==(const SurveyedTopic&) const = default;
};

struct StoredSurvey {
  Contents contents = {};
  std::map<std::string, SurveyedTopic> topics = {};  // those of the contents
  std::set<std::string> users = {};
  bool has_stale_groups = false;  // some offsets are those of the survey before, or missing

  // Null: it has no topic with this name and id.
  const StoredTopic* Find(const std::string& name, const Uuid& id) const;
};

std::string SurveyText(const StoredSurvey& survey);
// The object: that text, compressed.
std::string EncodeSurvey(const StoredSurvey& survey);
// kCorruption; kUnsupported: a later program wrote it.
Result<StoredSurvey> DecodeSurvey(Bytes object);

}  // namespace kronika::backup
