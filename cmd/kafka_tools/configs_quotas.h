// kafka-configs.sh for users, clients and ips: their quotas, and the way to a user's credentials.
//
// Main thread.
#pragma once

#include "client/admin/configs.h"

namespace kronika::cmd {

// What the tool's arguments name.
struct NamedEntities {
  std::vector<std::string> types;  // "users"; at least one
  std::vector<std::string> names;  // of the first types; an empty one is the default
};

// Each type has its name.
Status AlterClientConfigs(client::Cluster& cluster, const NamedEntities& entities,
                          const std::vector<client::ConfigEdit>& edits);
Status DescribeClientConfigs(client::Cluster& cluster, const NamedEntities& entities);

}  // namespace kronika::cmd
