// What a coordinator does differently for groups whose offsets a mirror link copies (safety rule
// M5). Such a group still runs at the source, so nobody may use it here before the mirror ends.
//
// Pure functions; the partition's loop.
#pragma once

#include "broker/coordinator/group/classic_group.h"

namespace kronika::broker {

// Whether the group has a copied offset of a topic that is still being mirrored.
bool AwaitsMirrorEnd(const GroupContext& context, std::string_view group);
// Whether all topics of this share group are still being mirrored.
bool SharesOnlyMirrors(const GroupContext& context, std::string_view group);
ConsumerHeartbeatAnswer RefuseUntilMirrorEnds();

// `classic` is null under another protocol. For a link's commit, NON_EMPTY_GROUP, or
// POLICY_VIOLATION if a topic is not being mirrored. For any other, COORDINATOR_LOAD_IN_PROGRESS.
KafkaError CheckCommitAgainstMirrors(const GroupContext& context, const ClassicGroup* classic,
                                     const CommitCall& call);

// The error for a member of a group that does not exist. If the member may come from a mirror's
// source, it is one after which clients join again.
KafkaError ErrorForArrivingMember(const GroupContext& context);

// Records that start the retention period of copied offsets whose mirror has ended; one batch at
// most. A copied offset never expires before it has been given this time.
std::vector<GroupRecord> StartRetentionOfCopies(const GroupContext& context,
                                                const std::string& group, GroupTime now);

}  // namespace kronika::broker
