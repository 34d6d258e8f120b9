// TopicChanges: what a delta of the metadata means to consumer groups. A topic's configs and
// replicas mean nothing to them.
//
// Pure; any thread. Made once for each image, and shared by all groups and their jobs.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "base/ids.h"

namespace kronika::metadata {
struct Delta;
}

namespace kronika::broker {

struct TopicChanges {
  // Of topics that came, went or got more partitions. To be hidden is to go.
  std::set<std::string, std::less<>> names = {};
  bool some_came = false;
  std::set<Uuid> deleted = {};  // for good: their offsets go, too
};
using TopicChangesPtr = std::shared_ptr<const TopicChanges>;

TopicChangesPtr TopicChangesOf(const metadata::Delta& delta);

}  // namespace kronika::broker
