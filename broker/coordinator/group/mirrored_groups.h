// What a coordinator does differently for groups whose offsets a mirror link copies (safety rule
// M5). Such a group still runs at the source, so nobody may use it here before the mirror ends.
//
// Pure; the partition's loop.
#pragma once

#include <deque>
#include <map>

#include "broker/coordinator/group/classic_group.h"

namespace kronika::broker {

// Whether the group has a copied offset of a topic that is still being mirrored.
bool AwaitsMirrorEnd(const GroupContext& context, std::string_view group);
// Whether all topics of this share group are still being mirrored.
bool SharesOnlyMirrors(const GroupContext& context, std::string_view group);
ConsumerHeartbeatAnswer RefuseUntilMirrorEnds();
// Whether `call` brings another topology to an empty streams group that has copied offsets. The
// application may have changed at the source since it stored its topology here.
bool HasTopologyFromBeforeTheMirror(const GroupContext& context, const StoredConsumerGroup& stored,
                                    const ConsumerHeartbeatCall& call);

// `classic` is null under another protocol. For a link's commit, NON_EMPTY_GROUP, or
// POLICY_VIOLATION if a topic is not being mirrored. For any other, COORDINATOR_LOAD_IN_PROGRESS.
KafkaError CheckCommitAgainstMirrors(const GroupContext& context, const ClassicGroup* classic,
                                     const CommitCall& call);

// The error for a member of a group that does not exist. If the member may come from a mirror's
// source, it is one after which clients join again.
KafkaError ErrorForArrivingMember(const GroupContext& context);

// A group may first commit at the source just before its members move here, so that the link has
// not closed it yet. They would then follow auto.offset.reset. So when a member names a group that
// is unknown here, nobody may join that group until the link has had time to copy it.
class ArrivingGroups {
 public:
  static constexpr std::int64_t kHoldMs = 60'000;
  static constexpr std::size_t kGroupsMax = 10'000;  // the oldest is forgotten

  // For each call to an unknown group. True: it is a join that has to be repeated later.
  bool Holds(const metadata::Image& image, std::string_view group, const GroupCall& call,
             std::int64_t now_ms);

 private:
  using Arrivals = std::map<std::size_t, std::int64_t>;  // times, by the hash of the group's name

  Arrivals arrivals_;
  std::deque<Arrivals::iterator> oldest_first_;
};

// Records that start the retention period of copied offsets whose mirror has ended; one batch at
// most. A copied offset never expires before it has been given this time.
std::vector<GroupRecord> StartRetentionOfCopies(const GroupContext& context,
                                                const std::string& group, GroupTime now);

}  // namespace kronika::broker
