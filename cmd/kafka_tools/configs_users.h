// kafka-configs.sh --entity-type users: SCRAM credentials.
//
// Main thread. No error repeats a config's name or value: either may hold a password.
#pragma once

#include "client/admin/configs.h"

namespace kronika::cmd {

Status AlterUserConfigs(client::Cluster& cluster, const std::string& user,
                        const std::vector<client::ConfigEdit>& edits);
// Without a name, of all users.
Status DescribeUserConfigs(client::Cluster& cluster, const std::vector<std::string>& names);

}  // namespace kronika::cmd
