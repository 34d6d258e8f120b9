// Quotas of users, client ids and addresses, as a cluster lists them and lets them be changed.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "client/net/cluster.h"
#include "metadata/image/quota.h"

namespace kronika::client {

using Quotas = std::map<metadata::QuotaKey, double>;

struct QuotaFilter {
  metadata::QuotaEntity names = {};          // an entity must have these names or defaults
  std::vector<std::string_view> types = {};  // and these types, with any name
  bool strict = false;                       // and no other types
};

// Leaves out quotas and entities of types that this program does not know.
Result<Quotas> DescribeQuotas(Cluster& cluster, const QuotaFilter& filter);

// One request. The changes of an entity stand side by side, and are made all or none. The first
// refusal is the error.
Status AlterQuotas(Cluster& cluster, std::span<const metadata::QuotaSet> changes, bool dry_run);

// What the commands and the console check before they set a quota: that it can match somebody.
Status CheckNewQuota(const metadata::QuotaEntity& entity);

}  // namespace kronika::client
