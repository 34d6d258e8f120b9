// The long computations of a consumer group: matching patterns against topics, and assigning.
//
// Pure. A job is filled on the loop, runs on any thread, and is read on the loop afterwards. It
// shares only immutable values with the group.
#pragma once

#include "broker/coordinator/group/state/consumer_stored.h"
#include "broker/coordinator/group/topic_changes.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// Why `pattern` is no regular expression of RE2; nothing if it is one.
std::optional<std::string> PatternFault(const std::string& pattern);

// Changes when one of the topics appears, goes, is made anew or gets more partitions.
std::int64_t TopicsHash(const std::set<std::string_view>& names, const metadata::Image& image);

// The members that subscribe to one pattern.
struct PatternSubscribers {
  std::vector<metadata::Caller> callers;  // each once
  bool all_known = true;  // a new coordinator learns a member's caller from its next heartbeat
  bool operator==(const PatternSubscribers&) const = default;
};

// A pattern matches the topics that all its subscribers may describe. It gains no topic while one
// of them is not known.
struct MatchJob {
  metadata::ImagePtr image;
  ByText<PatternSubscribers> subscribers;
  ByText<MatchedTopics> matches;  // the earlier ones; after Run the new ones
  // Since the earlier ones: only these names are tried. Empty: all topics are.
  std::vector<TopicChangesPtr> changes = {};

  void Run();
};

struct AssignJob {
  struct Member {
    std::string id;
    std::shared_ptr<const MemberDetails> details;
    std::int64_t heartbeat_in_ms =
        0;              // the member that asks first is first to get a free partition
    Assignment target;  // the earlier one; after Run the new one
  };
  metadata::ImagePtr image;
  std::int32_t epoch = 0;  // the group's
  std::string assignor;
  ByText<MatchedTopics> matches;
  std::vector<Member> members;

  void Run();
};

}  // namespace kronika::broker
