// Where an entry's payload lies in a segment. The partition log makes it, the journal records it.
//
// Values only; any thread. Source: docs/internals/formats.md, "References".
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"

namespace kronika::wal {

struct PayloadReference {
  std::string path;  // below the folder of the topics
  std::uint32_t position = 0;
  std::uint32_t bytes = 0;
  std::uint32_t crc = 0;  // of all these bytes
};

// Consecutive entries of one group that wait for the journal.
struct PayloadRun {
  GroupId group;
  Index first = {}, last = {};
  Term last_term = {};
  std::size_t bytes = 0;
  bool small = false;  // not worth storing a manifest for
};

// Of a group's recovered entries the last one that has a reference; index 0: none.
struct LastReference {
  Index index = {};
  PayloadReference payload = {};
};

// Of the entries of a run that are record batches.
using RunReferences = std::map<Index, PayloadReference>;

}  // namespace kronika::wal
