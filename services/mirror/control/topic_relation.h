// How a topic of a link's source relates to this cluster. The check of a new link, the creation of
// mirrors and the comparison all classify topics here, so that they agree. Pure; any thread.
#pragma once

#include "client/net/cluster.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::mirror::control {

// Whether brokers keep their own state in this topic. No link selects it.
bool IsBrokerTopic(std::string_view name);

// The link's topic filter. A name that begins with "__" needs an expression that contains "__".
Result<metadata::MirrorMatcher> CompileTopicSelection(const metadata::MirrorFilter& filter);

enum class TopicRelation : std::uint8_t {
  kUnrelated,          // a broker's topic, one without partitions, or another link's
  kNotSelected,        // the link's filter leaves it out
  kMissing,            // the link has yet to create it, or some of its partitions
  kNameTaken,          // it is selected, but another topic has its name here
  kMirrored,           // all its partitions are being copied
  kRecreated,          // the link still mirrors an earlier topic of this name
  kEnded,              // its mirror has ended
  kRecreatedAfterEnd,  // the mirror of an earlier topic of this name has ended
  kCreatedAfterEnd,    // the whole link had ended before it appeared
  // A reversal has copied a topic from here under its name, and that topic is now deleted here.
  kDeletedAfterReversal,
};

TopicRelation RelationOf(const client::TopicInfo& original, const metadata::MirrorLink& link,
                         const metadata::MirrorMatcher& selects, const metadata::Image& image);

// Whether a reversal has made `original` a mirror of the topic whose mirror here had that floor.
bool MirrorsUs(const client::TopicInfo& original, Term epoch_floor);

// Whether a reversal has created the link, and continues a topic that this cluster had before.
bool IsReversedLink(const metadata::Image& image, const Uuid& link);

// Whether this mirror may be a topic that a reversal has taken up: it goes on, or was copied anew.
bool HasReturned(const metadata::Topic& topic);

// The name under which a reversal keeps a topic that has records which its copy never received.
std::string KeptTailName(const std::string& name, const Uuid& id);
// Whether a reversal has given the topic its name. A renamed topic keeps its id.
bool IsKeptTail(const metadata::Topic& topic);

// Whether any link has made one of the two a copy of the other. `here` may be null.
bool IsSameTopic(const client::TopicInfo& original, const metadata::TopicPtr& here);

}  // namespace kronika::mirror::control
