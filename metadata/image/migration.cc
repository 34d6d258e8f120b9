// See migration.h.
#include "metadata/image/migration.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/image/format_version.h"

namespace kronika::metadata {

// Scripts of an existing cluster may rely on changes that the lockout protection would refuse.
Records MigrationRecords() {
  return {FormatVersionSet{.version = kOldestServedVersion},
          ConfigSet{.scope = ConfigScope::kBroker,
                    .subject = "",
                    .name = std::string(kLockoutProtectionConfig),
                    .value = "false"}};
}

bool Migrates(const Image& before, const Records& records) {
  return NeedsMigration(before) && std::ranges::any_of(records, [](const Record& record) {
           const auto* raised = std::get_if<FormatVersionSet>(&record);
           return raised != nullptr && raised->version >= kOldestServedVersion;
         });
}

std::vector<std::string> DescribeMigration(const Image& before) {
  std::vector<std::string> out;
  const std::uint32_t from = before.format_version;
  if (from < kVersionOfLogStarts) {
    out.emplace_back(
        "retention now deletes records: a topic's own retention.ms and retention.bytes apply, and "
        "existing topics without them keep all records");
  }
  if (from < kVersionOfUndelete)
    out.emplace_back("a deleted topic now keeps its disk space for delete.topic.grace.ms");
  if (from < kVersionOfBalance) {
    out.emplace_back(
        "the balancer is off, and partitions that were placed manually are not pinned; see "
        "docs/operate/balance.md before you enable it");
  }
  if (from < kVersionOfTiering)
    out.emplace_back("remote.storage.enable under broker_defaults, if it is set, now applies");
  if (const std::size_t acls = GroupAclsOf(before).size(); acls > 0) {
    out.push_back(fmt::format(
        "{} Group: {} to the members of user groups; the audit lines of this entry list them", acls,
        acls == 1 ? "ACL now applies" : "ACLs now apply"));
  }
  out.push_back(fmt::format("lockout protection is off; `kronika config set {}=true` enables it",
                            kLockoutProtectionConfig));
  return out;
}

std::vector<Acl> GroupAclsOf(const Image& image) {
  std::vector<Acl> acls = image.acls.Find({});
  std::erase_if(acls, [](const Acl& acl) { return !acl.principal.starts_with(kGroupPrefix); });
  return acls;
}

}  // namespace kronika::metadata
