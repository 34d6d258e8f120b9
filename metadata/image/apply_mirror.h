// Applying the records about mirrors. Private to Apply() of image.h, whose rules hold here.
#pragma once

#include <functional>

#include "metadata/image/image.h"

namespace kronika::metadata {

// Returns the batch's writable copy of a topic, or null for an unknown id.
using TopicOpener = std::function<Topic*(const Uuid&)>;

Status ApplyRecord(Image& next, const MirrorLinkCreated& record);
Status ApplyRecord(Image& next, const MirrorLinkPaused& record);
Status ApplyRecord(Image& next, const MirrorLinkDeleted& record, const TopicOpener& open);
Status ApplyRecord(Image& next, const MirrorBegun& record, const TopicOpener& open);
Status ApplyRecord(Image& next, const MirrorEnded& record, const TopicOpener& open);
Status ApplyRecord(Image& next, const MirrorAclSet& record);
Status ApplyRecord(Image& next, const MirrorQuotaSet& record);
Status ApplyRecord(Image& next, const SiteSwitchSet& record);
Status ApplyRecord(Image& next, const SwitchAttemptSet& record);

// No mirror may adopt the id of a deleted topic (safety rule M8).
void RetireTopicId(Image& next, const Uuid& deleted);
// A link follows names, so a mirror that gets another name fails over and leaves its link.
void DetachMirror(Image& next, Topic& renamed);
Term FloorOfNewPartition(const Image& next, const Topic& topic);

}  // namespace kronika::metadata
