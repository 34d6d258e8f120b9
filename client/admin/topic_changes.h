// A topic that is there gets more partitions; one that was deleted comes back, or ends for good.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/net/cluster.h"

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
// By name; of one name, the one that was deleted last comes first. Kafka keeps none.
Result<std::vector<HiddenTopic>> ListHiddenTopics(Cluster& cluster);

// What a deletion means in this cluster now.
struct DeletionTerms {
  std::vector<HiddenTopic> hidden;  // as ListHiddenTopics() gives them
  std::int64_t grace_ms = -1;       // -1: the broker does not say

  // Why a deletion of the topic could not be undone. Empty: no reason is known.
  std::string WhyFinal(const std::string& topic) const;
  // The same, but empty if the grace is 0: the operator has then chosen final deletions.
  std::string WhyUnexpectedlyFinal(const std::string& topic) const {
    return grace_ms == 0 ? "" : WhyFinal(topic);
  }
};
Result<DeletionTerms> ReadDeletionTerms(Cluster& cluster);

// Deletes a topic, and gives what is kept of it. `for_good`: nothing is, and it may be hidden; the
// controller then refuses a name that several topics have.
Result<std::optional<HiddenTopic>> RemoveTopic(Cluster& cluster, const std::string& topic,
                                               bool for_good);
// By its id, which spares a later topic of the same name.
Result<std::optional<HiddenTopic>> RemoveTopic(Cluster& cluster, const TopicInfo& topic,
                                               bool for_good);

// Ends this very topic for good, unless it was brought back meanwhile.
Status DiscardTopic(Cluster& cluster, const HiddenTopic& topic);

// Brings it back as `name`.
Status UndeleteTopic(Cluster& cluster, const HiddenTopic& topic, const std::string& name);

// Only for a cluster that is known to be Kronika with mirrors: Kafka would ignore the intent, and
// delete the topic.
Status RenameTopic(Cluster& cluster, const TopicInfo& topic, const std::string& name);

}  // namespace kronika::client
