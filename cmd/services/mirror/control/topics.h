// Follows a source's new topics and partitions, and the configs of topics. Deletions are never
// followed. Replication, tiering and throttle configs stay local.
#pragma once

#include "cmd/client/admin/configs.h"
#include "cmd/services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

// The link's topics whose mirror has not ended, by name.
std::vector<metadata::TopicPtr> MirroringTopics(const metadata::Image& image, const Uuid& link);

// The selected topics that this cluster lacks, wholly or in part; without their configs.
Result<std::vector<broker::FollowedTopic>> FindMissingTopics(const metadata::MirrorLink& link,
                                                             const client::ClusterInfo& source,
                                                             const metadata::Image& image);
// Creates them. Each refusal is a problem of the session.
Status FollowSourceTopics(Session& session, const client::ClusterInfo& source);

Status CopyTopicConfigs(Session& session, const client::ClusterInfo& source,
                        const std::vector<metadata::TopicPtr>& topics);

}  // namespace kronika::mirror::control
