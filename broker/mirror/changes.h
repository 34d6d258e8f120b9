// The controller's operations for mirrors. Both need ALTER on the cluster, and may be repeated.
//
// On the broker's loop. They complete as AdminForwarder::Call() does.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "metadata/acl/caller.h"
#include "metadata/image/records.h"

namespace kronika::broker {

class AdminForwarder;

// `wanted` has only records of metadata/image/mirror.h and site_switch.h. The controller drops
// those that would change nothing, and commits the others in order as one batch, or refuses all. It
// fills in a new link's id and skipped producer ids, and the period of a MirrorBegun.
void ChangeMirrors(AdminForwarder& admin, const metadata::Caller& caller,
                   const metadata::Records& wanted, Instant deadline, Callback<void> done);

struct FollowedTopic {
  std::string name = {};
  Uuid source_topic = {};
  std::int32_t partitions = 0;
  std::int32_t source_epoch = 0;        // the highest of its partitions
  metadata::ConfigValues configs = {};  // used only when the topic is created
};

// Creates the link's missing topics and partitions, in the cluster's name. The result has a text
// for each topic: empty if it is mirrored with that many partitions, or else the reason why not.
void FollowTopics(AdminForwarder& admin, const Uuid& link, const std::vector<FollowedTopic>& topics,
                  Instant deadline, Callback<std::vector<std::string>> done);

}  // namespace kronika::broker
