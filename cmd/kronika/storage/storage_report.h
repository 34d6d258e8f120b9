// The admin port's report of tiered storage, as the `kronika storage` commands read it.
//
// Main thread; blocks.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cmd/cli/terminal/output.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {

struct ShownStorage : api::Storage {
  bool is_given_up = false;  // no broker has a bucket, and none needs one
  bool has_marks = false;    // the cluster has written owner marks to some bucket
  std::int64_t bucket_only_offsets = 0;
  std::vector<std::string> problems = {};  // they need an operator
  std::vector<std::string> notes = {};     // they do not

  Table BrokerTable() const;
  Table OriginTable() const;
};

Result<ShownStorage> ReadStorageReport(const AdminAccess& admin);

}  // namespace kronika::cmd
