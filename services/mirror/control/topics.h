// Follows a source's new topics and partitions, and the configs of topics. Deletions are never
// followed. Replication, tiering and throttle configs stay local.
#pragma once

#include "client/admin/configs.h"
#include "services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

// The link's topics whose mirror has not ended, by name.
std::vector<metadata::TopicPtr> MirroringTopics(const metadata::Image& image, const Uuid& link);

// Creates the selected topics and partitions that this cluster lacks. Each refusal is a problem of
// the session.
Status FollowSourceTopics(Session& session, const client::ClusterInfo& source);

// By topic: the configs that each mirror should have. Unreadable ones are problems of the session.
Result<std::map<std::string, metadata::ConfigMap>> ReadTopicConfigs(
    Session& session, const std::vector<metadata::TopicPtr>& topics);
// What turns the topic's configs into those. Pure.
std::vector<client::ConfigEdit> ConfigEditsFor(const metadata::Topic& topic,
                                               const metadata::ConfigMap& wanted);
Status CopyTopicConfigs(Session& session, const client::ClusterInfo& source,
                        const std::vector<metadata::TopicPtr>& topics);

}  // namespace kronika::mirror::control
