// The migration: the one decision that brings a cluster of an old metadata version to
// kOldestServedVersion (decision 0107). Nothing else is decided or served before it, so only the
// code that applies stored records knows the versions below.
//
// Pure functions; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image/image.h"

namespace kronika::metadata {

inline constexpr std::uint32_t kOldestServedVersion = 17;

// What the operator has to do while brokers of an older release keep the cluster from migrating.
inline constexpr std::string_view kMigrationAdvice =
    "a cluster below metadata version 17 cannot be upgraded one broker at a time: stop all "
    "brokers, then start this release on each (docs/operate/upgrade.md)";

// Version 0 is that of a broker which has not read the cluster's first record yet.
inline bool NeedsMigration(const Image& image) {
  return image.format_version != 0 && image.format_version < kOldestServedVersion;
}

Records MigrationRecords();

// Whether `records` end the need for a migration.
bool Migrates(const Image& before, const Records& records);

// What behaves differently once `before` is migrated, or differs from a new cluster: one sentence
// for each, without any text of a client.
std::vector<std::string> DescribeMigration(const Image& before);

// These ACLs match nobody before the migration.
std::vector<Acl> GroupAclsOf(const Image& image);

}  // namespace kronika::metadata
