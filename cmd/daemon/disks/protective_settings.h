// Decides which protective settings (config/kafka_settings.h) stop a start: all but those with
// which the data directory has already run. Its file `protective-settings` lists their values.
//
// Main thread; blocks. Source: decision 0106.
// 1. The file is durable before the identity shows another start.
// 2. A new authorizer is listed only after the cluster was seen to enforce ACLs.
#pragma once

#include <string>
#include <vector>

#include "config/options.h"
#include "metadata/acl/acl.h"

namespace kronika::cmd {

class ProtectiveSettings {
 public:
  ProtectiveSettings() = default;
  // `node_file` is the path from which `options` were loaded. Only reads.
  ProtectiveSettings(const config::Options& options, const std::string& node_file);

  // For `--initial-rights enforce`. If the cluster was founded otherwise, it counts as a new
  // authorizer at each start.
  void ExpectInitialEnforcement();
  // `will_enforce_acls`: what to assume of the cluster of a directory that is not formatted yet.
  std::vector<Error> Problems(bool will_enforce_acls) const;
  // Only for the holder of the directory's lock. Writes nothing if the file is current.
  Status Record() const;
  // If so, no client may be served before AcceptAuthorizer() has succeeded.
  bool has_new_authorizer() const;
  // `mode` is from current metadata. kInvalidArgument if a new authorizer would have no effect.
  Status AcceptAuthorizer(metadata::RightsMode mode);

 private:
  std::string data_dir_;
  metadata::ConfigMap values_;
  metadata::ConfigMap added_;  // those of `values_` that are new here, each with its way out
  std::vector<Error> unreadable_;
  bool has_late_initial_rights_ = false;
};

}  // namespace kronika::cmd
