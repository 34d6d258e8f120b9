// The controller's decisions about mirror links and their topics.
//
// Pure functions; any thread. A repeated request changes nothing. Errors: kNotFound for an unknown
// link or topic, kAlreadyExists for a link's name that is taken, and otherwise kInvalidArgument.
// Source: safety rules M4, M6, M7 and M8.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

inline constexpr std::size_t kMirrorLinksMax = 32;
inline constexpr std::size_t kMirrorChangesMax = 10'000;  // in one request
// Kafka's leader epochs have 31 bits, and later elections need some of them.
inline constexpr Term kMirrorFloorMax{INT32_MAX - 64 * kMirrorEpochDistance};

// The topics in which the brokers of Kafka or Kronika keep their own state.
inline constexpr auto kBrokerTopics = std::to_array<std::string_view>(
    {"__cluster_metadata", "__consumer_offsets", "__remote_log_metadata", "__share_group_state",
     "__transaction_state"});

// Whether a topic of this cluster has or may have had this id (safety rule M8).
bool HasUsedTopicId(const Image& image, const Uuid& id);

// Whether `owner`, which may be null, is a link that has not ended.
bool IsOwnedByARunningLink(const Image& image, const Uuid* owner);

// kUnsupported: the metadata version cannot store the link's scope.
Status CheckAclScope(const Image& image, const MirrorLink& link);

// Returns those of `wanted` that change something, each judged after the ones before it. The caller
// has drawn a new link's id and the number of producer ids to skip. A link adopts an ACL or a quota
// by setting it to what it is already, unless a running link owns it (safety rule M6). An ended one
// can only take back an ALLOW rule or a membership.
Result<Records> ChangeMirrors(const ControllerView& view, Records wanted);

struct TopicToFollow {
  std::string name;
  Uuid source_topic;
  Uuid fresh_id;  // drawn by the caller, in case the source's id cannot be adopted
  std::int32_t partitions = 0;
  std::int32_t source_epoch = 0;
  ConfigValues configs = {};
};

struct FollowPlan {
  Records records;
  std::vector<std::string> refusals;  // one for each topic; empty: it is mirrored
};

// Creates an active link's missing topics and partitions, as many as fit into one entry.
Result<FollowPlan> FollowTopics(const ControllerView& view, const Uuid& link,
                                std::span<const TopicToFollow> topics);

}  // namespace kronika::metadata
