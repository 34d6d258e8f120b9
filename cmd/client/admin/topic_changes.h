// A topic that is there gets more partitions; one that was deleted comes back, or ends for good.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cmd/client/net/cluster.h"

namespace kronika::client {

// `partitions`: the new number. Ends when all of them have leaders.
Status AddPartitions(Cluster& cluster, const std::string& topic, std::int32_t partitions,
                     bool dry_run);

// A deleted topic that can still be brought back. Times are milliseconds since 1970.
struct HiddenTopic {
  std::string name;
  Uuid id;
  std::int32_t partitions = 0;
  std::int64_t from_ms = 0;
  std::int64_t until_ms = 0;
};
// By name; of one name, the one that was deleted last comes first. None where the brokers keep
// nothing: Kafka's, and earlier ones of Kronika.
Result<std::vector<HiddenTopic>> ListHiddenTopics(Cluster& cluster);

// Deletes a topic, and gives what is kept of it. `for_good`: nothing is, and it may be hidden.
Result<std::optional<HiddenTopic>> RemoveTopic(Cluster& cluster, const std::string& topic,
                                               bool for_good);
// By its id, which spares a later topic of the same name.
Result<std::optional<HiddenTopic>> RemoveTopic(Cluster& cluster, const TopicInfo& topic);

// Ends this very topic for good, unless it was brought back meanwhile.
Status DiscardTopic(Cluster& cluster, const HiddenTopic& topic);

// Brings it back as `name`.
Status UndeleteTopic(Cluster& cluster, const HiddenTopic& topic, const std::string& name);

// Only for a cluster that is known to be Kronika with mirrors: Kafka would ignore the intent, and
// delete the topic.
Status RenameTopic(Cluster& cluster, const TopicInfo& topic, const std::string& name);

}  // namespace kronika::client
