// Translation between the classic and the consumer protocol: of members, assignments and whole
// groups.
//
// Pure. Classic members name topics, the consumer protocol has their ids; a topic that the image
// does not have is left out. Source: KIP-848, online migration.
#pragma once

#include <expected>

#include "broker/coordinator/group/classic_group.h"
#include "broker/coordinator/group/state/consumer_draft.h"
#include "metadata/image/image.h"

namespace kronika::broker {

struct ClassicSubscription {
  SubscribedNames topics;
  std::optional<std::string> rack;
  Assignment owned;
};

// Nothing: the bytes are no consumer's subscription.
std::optional<ClassicSubscription> ReadSubscription(std::string_view bytes,
                                                    const metadata::Image& image);
// The bytes of SyncGroup's answer, in the version that the classic `member` speaks.
std::string WriteAssignment(const HeldPartitions& held, const MemberDetails& member,
                            const metadata::Image& image);
// Whether `member` is classic and offers the protocol.
bool Offers(const MemberDetails& member, std::string_view protocol);

// The members of `group` with all that they may still hold, and the generation as their epoch; or
// the reason why the group cannot change its protocol.
std::expected<ConsumerDraft, std::string_view> Upgrade(const ClassicGroup& group,
                                                       const GroupOptions& options,
                                                       const metadata::Image& image);
// The reverse, for classic members that all have the target's epoch. They will have to join again,
// to elect a leader.
StoredGroup Downgrade(const StoredConsumerGroup& group, const metadata::Image& image);

}  // namespace kronika::broker
