// Queries about mirrors in an image. Pure; any thread.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "metadata/image/image.h"

namespace kronika::metadata {

// Null: there is none. Valid as long as the image.
const MirrorLink* FindMirrorLink(const Image& image, std::string_view name);
const MirrorLink* FindMirrorLink(const Image& image, const Uuid& id);
// In every state, sorted by name, without the hidden ones.
std::vector<TopicPtr> TopicsOfLink(const Image& image, const Uuid& link);

inline bool IsMirroring(const Topic& topic) {
  return topic.mirror && topic.mirror->state == MirrorState::kMirroring;
}

// For a topic that exists. It skips the periods that only its logs may know of after a recovery.
std::uint32_t NextMirrorPeriod(const Image& image, const Topic& topic);

// Whether the link copied it, and nobody has changed it since (safety rule M6).
bool LinkOwns(const Image& image, const Uuid& link, const Acl& acl);
bool LinkOwns(const Image& image, const Uuid& link, const QuotaKey& quota);

// A link that is about to copy a topic of this name again, after a reversal has renamed the old one
// to keep its tail. Null: there is none.
const MirrorLink* FindLinkThatAwaits(const Image& image, const std::string& name);

// The ids that this cluster may have given to producers, ascending (safety rule M4).
std::vector<ProducerIdRange> OwnProducerIds(const Image& image);
std::vector<ProducerIdRange> OwnProducerIdsBelow(const Image& image, std::int64_t end);

using MirrorMatcher = std::function<bool(std::string_view name)>;
// kInvalidArgument names the invalid expression.
Result<MirrorMatcher> CompileMirrorFilter(const MirrorFilter& filter);

// "active", "paused", "ended".
std::string_view NameOf(LinkState state);
// "mirroring", "promoted", "failed_over".
std::string_view NameOf(MirrorState state);

}  // namespace kronika::metadata
