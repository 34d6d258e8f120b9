// See copy_check.h.
#include "services/backup/migration/copy_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/plural.h"
#include "base/text/parse_number.h"
#include "metadata/acl/address_range.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/controller/access_changes.h"
#include "metadata/controller/placement.h"

namespace kronika::backup {
namespace {

// The largest batch that fits into a journal of the default size.
constexpr std::int64_t kDefaultJournalBatchBytes = 41'938'944;

std::string_view DefaultInTarget(std::string_view name, const TargetFacts& target) {
  const auto* known = metadata::FindTopicConfig(name);
  if (known == nullptr) return {};
  const auto set = target.defaults.find(known->synonym);
  return set == target.defaults.end() ? known->default_value : std::string_view(set->second);
}

void CheckReplicationFactor(const StoredTopic& topic, const TargetFacts& target, Differences& out) {
  const int replicas = topic.replication_factor;
  if (target.replication_factor_chosen || replicas < 1) return;
  if (replicas == 2) {
    out[{Severity::kWarning, "replicas", "topic",
         "a quorum of 2 replicas needs both, so one broker failure makes a partition unavailable; "
         "restore to at least 3 brokers with --replication-factor 3"}]
        .insert(topic.name);
  } else if (replicas == 1 && std::cmp_greater_equal(target.brokers, kSafeReplicas)) {
    out[{Severity::kWarning, "replicas", "topic",
         "with 1 replica, as in the source, one broker failure makes a partition unavailable; "
         "restore with --replication-factor 3"}]
        .insert(topic.name);
  } else if (replicas % 2 == 0) {
    out[{Severity::kNote, "replicas", "topic",
         fmt::format("writes need a quorum, so {} replicas tolerate no more failures than {}",
                     replicas, replicas - 1)}]
        .insert(topic.name);
  }
}

void CheckCopiedTopic(const StoredTopic& topic, const TargetFacts& target, Differences& out) {
  CheckReplicationFactor(topic, target, out);
  if (std::ssize(topic.partitions) > metadata::kPartitionsPerRequestMax) {
    out[{Severity::kError, "partitions", "topic",
         fmt::format("a topic can be created with at most {} partitions; select the other topics "
                     "with --topic",
                     metadata::kPartitionsPerRequestMax)}]
        .insert(topic.name);
  }
  if (ParseWhole<std::int64_t>(topic.InForce("max.message.bytes")) > kDefaultJournalBatchBytes) {
    out[{Severity::kNote, "message-size", "topic",
         "max.message.bytes exceeds what a journal of the default size accepts; for batches of 40 "
         "MiB or more, raise journal_file_bytes (docs/reference/limits.md)"}]
        .insert(topic.name);
  }
  for (const auto& [name, value] : topic.inherited) {
    const std::string_view here = DefaultInTarget(name, target);
    if (here == value || topic.configs.contains(name)) continue;
    out[{Severity::kNote, "inherited-config", "topic",
         fmt::format("the inherited {}={} differs from Kronika's default of {}; a restore keeps "
                     "it, as does an import with --server-properties if that file sets it",
                     name, value, here)}]
        .insert(topic.name);
  }
  for (const auto& [name, value] : topic.configs) {
    const auto* known = metadata::FindTopicConfig(name);
    if (known == nullptr || known->effect != metadata::ConfigEffect::kNoOp ||
        value == known->default_value)
      continue;
    out[{Severity::kNote, "ignored-config", "topic",
         fmt::format("{} is copied. {}", name, known->documentation)}]
        .insert(topic.name);
  }
}

bool CarriesEnforcement(const Settings& settings) {
  const auto all = settings.configs.find(kAllBrokers);
  if (all == settings.configs.end()) return false;
  const auto mode = all->second.find(metadata::kRightsConfig);
  return mode != all->second.end() && mode->second == "enforce";
}

void CheckCopiedAcls(const Settings& settings, const TargetFacts& target, Differences& out) {
  for (const metadata::Acl& acl : settings.acls) {
    if (acl.principal.starts_with(metadata::kGroupPrefix)) {
      out[{Severity::kNote, "group-acl", "principal",
           "its ACLs apply to the members of that user group here, also if they matched nobody in "
           "the source (docs/secure/rights.md#user-groups)"}]
          .insert(acl.principal);
    }
    metadata::AclAdded added{acl};
    added.acl.host = metadata::NormalHost(acl.host);
    const auto refusal = metadata::CheckAccessChange(added);
    if (!refusal) continue;
    out[{Severity::kError, "refused-acl", "principal",
         fmt::format("an ACL for host {} is refused. {}; replace it in the source, or {}", acl.host,
                     refusal->text,
                     target.mirrors ? "pass --no-acls" : "restore with --no-access")}]
        .insert(acl.principal);
  }
  if (settings.acls.empty() || OnlyOfFirstAdministrator(settings.acls)) return;
  if (target.enforces_acls || CarriesEnforcement(settings)) return;
  out.try_emplace(
      {Severity::kWarning, "authorization", "cluster",
       fmt::format("{} will be {} but not enforced, so every client has full access until you run "
                   "`kronika rights enforce`; the mode `report`, which a cluster needs to take "
                   "them, only logs what would be denied",
                   Plural(settings.acls.size(), "ACL"), target.mirrors ? "copied" : "restored")});
}

}  // namespace

bool OnlyOfFirstAdministrator(const client::Acls& acls) {
  constexpr std::size_t kResourceTypes = 4;
  return acls.size() == kResourceTypes && std::ranges::all_of(acls, [&](const metadata::Acl& acl) {
           const bool of_cluster = acl.type == metadata::ResourceType::kCluster;
           return acl == metadata::Acl{.type = acl.type,
                                       .name = of_cluster ? acl.name : "*",
                                       .principal = acls.begin()->principal};
         });
}

void CheckCopy(const Contents& contents, const TargetFacts& target, Differences& out) {
  for (const StoredTopic& topic : contents.topics) CheckCopiedTopic(topic, target, out);
  CheckCopiedAcls(contents.settings, target, out);
}

void CheckInSyncReplicas(const StoredTopic& topic, const TargetFacts& target, Differences& out) {
  constexpr std::string_view kName = "min.insync.replicas";
  const auto own = topic.configs.find(kName);
  const std::string_view needed =
      own == topic.configs.end() ? DefaultInTarget(kName, target) : std::string_view(own->second);
  const bool is_empty =
      std::ranges::all_of(topic.partitions, [](const StoredLog& log) { return log.end == 0; });
  if (is_empty || topic.replication_factor < 1 ||
      ParseWhole<int>(needed).value_or(1) <= topic.replication_factor)
    return;
  out[{Severity::kError, "replicas", "topic",
       fmt::format("nothing can be written to {0} with {1}={2}; add --config {1}={3}, or raise "
                   "--replication-factor",
                   Plural(topic.replication_factor, "replica"), kName, needed,
                   topic.replication_factor / 2 + 1)}]
      .insert(topic.name);
}

void CheckLargestBatch(const StoredTopic& topic, std::size_t batch_bytes, const TargetFacts& target,
                       Differences& out) {
  std::string limit = topic.InForce("max.message.bytes");
  if (limit.empty()) limit = DefaultInTarget("max.message.bytes", target);
  if (batch_bytes <= ParseWhole<std::size_t>(limit).value_or(SIZE_MAX)) return;
  out[{Severity::kWarning, "message-size", "topic",
       fmt::format("a batch of {} bytes is copied, but max.message.bytes={} will reject new ones "
                   "of that size; raise it with --config or `kronika topic alter`",
                   batch_bytes, limit)}]
      .insert(topic.name);
}

}  // namespace kronika::backup
