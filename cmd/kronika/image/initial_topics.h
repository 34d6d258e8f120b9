// The topics of KAFKA_CREATE_TOPICS, which wurstmeister's image creates at every start if they are
// missing. That image goes through ZooKeeper and a shell, so it needs no listener or rights, and
// an entry may hold options. What cannot work here refuses the first start, since producers would
// create those topics with the defaults. As there, a topic that the cluster rejects is logged.
#pragma once

#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "cmd/kronika/image/settings.h"

namespace kronika::cmd::container {

struct InitialTopics {
  std::vector<client::NewTopic> topics;
  HostPort broker;  // a PLAINTEXT listener of this container
};

// Reads NAME:PARTITIONS:REPLICAS[:CLEANUP_POLICY],... Pure.
InitialTopics TakeInitialTopics(Settings& settings, const Surroundings& surroundings);
// For a broker that enforces ACLs, of which a new cluster has none. Pure.
void CheckMayCreateTopics(const std::vector<std::string>& super_users, Settings& settings,
                          const Surroundings& surroundings);
// Blocks, and logs each result. It waits up to a minute for `brokers` brokers to be available.
void CreateInitialTopics(const InitialTopics& initial, std::size_t brokers);

}  // namespace kronika::cmd::container
