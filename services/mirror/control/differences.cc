// See differences.h.
#include "services/mirror/control/differences.h"

#include <array>
#include <map>
#include <utility>

#include "base/text/name_list.h"

namespace kronika::mirror::control {

namespace {

struct KindRow {
  std::string_view name;
  Effect effect;
  std::string_view text;  // {} stands for the subjects
};

// By DifferenceKind.
constexpr auto kKindRows = std::to_array<KindRow>({
    {"topic_gone", Effect::kBlocks,
     "the source has deleted or recreated {}; end these mirrors with `kronika mirror failover "
     "--topic`, or delete the topics here"},
    {"name_taken", Effect::kBlocks,
     "the source's topics {} cannot be mirrored, because other topics have their names here; "
     "delete those, or promote the rest with --topic"},
    {"topic_missing", Effect::kBlocks,
     "not all partitions of {} are mirrored; see `kronika mirror status`, or name the other "
     "topics with --topic"},
    {"stopped", Effect::kBlocks,
     "the mirror has stopped in {}; end it with `kronika mirror failover --topic`, or save the "
     "records that the source lacks and delete the topic here to copy it again"},
    {"ahead", Effect::kBlocks,
     "the copy ends beyond the source's end in {}; producers still write there, or the source has "
     "lost records"},
    {"offset_metadata_too_large", Effect::kBlocks,
     "the offset metadata of {} is longer than this cluster accepts; raise "
     "offset.metadata.max.bytes under broker_defaults, or commit shorter metadata at the source"},
    {"recreated_after_end", Effect::kLoses,
     "the source has recreated {} after the mirror ended, and the new records are not copied; "
     "rescue the records that you need from the source, then delete the topic at the source"},
    {"recreated_after_failover", Effect::kLoses,
     "the source has recreated {} after the mirror ended, and the new records are not copied; "
     "rescue them and delete the topic at the source, or delete the old topic here, which discards "
     "its records and all that was written to it here, and the link copies the new one"},
    {"deleted_after_reversal", Effect::kLoses,
     "this cluster has deleted {} after a reversal, and the link does not copy back what the "
     "source has under that name; delete it at the source too, or copy it with another link"},
    {"late_records", Effect::kLoses,
     "the source has records beyond the end of an ended mirror, which are not copied: {}"},
    {"lost_records", Effect::kLoses, "the source deleted records before they were copied: {}"},
    {"behind", Effect::kPending, "the copy of {} has not caught up"},
    {"offsets_behind", Effect::kPending, "the latest offsets of {} are not copied"},
    {"setting_pending", Effect::kPending, "these settings differ from the source's: {}"},
    {"open_transaction", Effect::kRestarts,
     "these transactional ids have an open transaction, which a full promotion aborts; most "
     "clients "
     "then fail with a fatal error, so pause them between two transactions, or restart them: {}"},
    {"transactional_id_collides", Effect::kRestarts,
     "a promotion does not copy these transactional ids, since their producer ids are in use here "
     "too; restart their producers when they move: {}"},
    {"transactional_id_in_use", Effect::kRestarts,
     "these transactional ids have another producer here; a promotion does not copy those that "
     "were used here since the link was created, and their producers must then restart: {}"},
    {"producer_id_collides", Effect::kRestarts,
     "this cluster or another source has also assigned these producer ids, so restart their "
     "producers after a promotion: {}"},
    {"created_after_end", Effect::kStays,
     "these topics exist only at the source, and the link has ended: {}"},
    {"topic_only_here", Effect::kStays, "these topics exist only in the mirroring cluster: {}"},
    {"offsets_only_here", Effect::kStays,
     "the source lacks offsets that these groups have in the mirroring cluster: {}; to let such a "
     "group start over, delete it there"},
    {"acl_only_here", Effect::kStays,
     "these ACLs exist only in the mirroring cluster, and the link does not remove them: {}"},
    {"deny_kept", Effect::kStays,
     "the source has removed these DENY rules, but they restrict ALLOW rules that exist only in "
     "the "
     "mirroring cluster: {}; the link removes them once you have removed those"},
    {"quota_only_here", Effect::kStays,
     "these quotas exist only in the mirroring cluster, and the link does not remove them: {}"},
    {"quota_differs", Effect::kStays,
     "these quotas were set in the mirroring cluster, and differ from the source's: {}; delete "
     "them to copy the source's"},
    {"group_config_only_here", Effect::kStays,
     "these group configs exist only in the mirroring cluster: {}"},
    {"topic_left_out", Effect::kLeftOut, "left out by the link's topic selection: {}"},
    {"reserved_topic_left_out", Effect::kLeftOut,
     "left out, because a name that begins with __ needs a --topic expression that contains __: "
     "{}"},
    {"group_left_out", Effect::kLeftOut, "left out by the link's group selection: {}"},
    {"settings_left_out", Effect::kLeftOut, "left out by the link's options: {}"},
    {"policy_differs", Effect::kStays,
     "these topic policies differ from the source's, or are missing: {}; unless the link is about "
     "to copy a recent change, align them with `kronika config set`"},
    {"policy_only_here", Effect::kStays,
     "these topic policies exist only in the mirroring cluster: {}"},
    {"unlisted_transaction", Effect::kLoses,
     "the promotion would abort transactions that the source does not list as open, and may have "
     "committed in other partitions: {}; allow the link to DESCRIBE their transactional ids, or "
     "end hanging ones at the source"},
    {"erased_records", Effect::kDeletes,
     "the source has deleted records that were copied: {}; a promotion deletes the copies too, "
     "unless it has --keep-deleted"},
    {"cleaned_records", Effect::kDeletes,
     "the source's retention or Kafka Streams has deleted records that were copied: {}; a "
     "promotion deletes the copies too, unless it has --keep-deleted"},
    {"erased_protected", Effect::kBlocks,
     "the source has deleted records whose copies are protected: {}; lift the protection in both "
     "clusters so that a promotion deletes them, or promote with --keep-deleted"},
    {"kept_records", Effect::kStays,
     "records that the source has deleted stay, because of a protection or --keep-deleted: {}"},
    {"group_name_taken", Effect::kLoses,
     "the offsets of {} are not copied, because groups that read the mirroring cluster's own "
     "topics have these names; rename the groups in one of the clusters"},
    {"group_configs_left_out", Effect::kLeftOut,
     "the configs of these groups are left out, because they are in use in the mirroring cluster, "
     "or read none of the link's topics: {}"},
    {"changelog_left_out", Effect::kLoses,
     "Kafka Streams would resume at its copied offsets with empty state, because the link leaves "
     "out these changelog topics: {}; copy them with another link"},
    {"producer_id_shared", Effect::kLoses,
     "different producers write under the same id to these partitions of both clusters, so new "
     "records could be dropped as duplicates: {}; stop those at the source, and start them anew "
     "after the promotion"},
    {"acl_narrowed", Effect::kLeftOut,
     "these ACLs of the source are copied only as far as they concern what is mirrored: {}; add "
     "others that the applications need with `kronika acl add`"},
    {"revoked_at_source", Effect::kPending,
     "the reversal removes these ACLs from the old source, because the cluster that took over "
     "lacks them: {}; to keep one, add it there"},
    {"revoked_here", Effect::kPending,
     "the reversal removes these ACLs from the cluster that took over, because the old source has "
     "revoked them since they were copied: {}; to keep one, add it to the old source"},
    {"right_returns", Effect::kLoses,
     "a promotion would give back rights that the source does not grant, because wider rules or "
     "user groups in the mirroring cluster include them: {}; narrow those, or grant the rights at "
     "the source"},
    {"deny_missing", Effect::kLoses,
     "the link back copies no ACLs, and the mirroring cluster lacks these DENY rules of the "
     "source: {}; add them there with `kronika acl add --deny`"},
    {"revoked_copy_stays", Effect::kLoses,
     "the old source has revoked these ACLs since they were copied, and the link back would "
     "restore them: {}; remove them in the cluster that took over, or first run `kronika cluster "
     "upgrade` there"},
});
static_assert(kKindRows.size() == std::to_underlying(DifferenceKind::kRevokedCopyStays) + 1);

KindRow RowOf(DifferenceKind kind) {
  const std::size_t at = std::to_underlying(kind);
  if (at < kKindRows.size()) return kKindRows[at];
  return {"unknown", Effect::kStays, "a later release reports a difference in {}"};
}

}  // namespace

std::string AclText(const metadata::Acl& acl) {
  if (IsMembership(acl)) return Describe(acl);
  return fmt::format("{} {} {} on {} {}{}{}", NameOf(acl.permission), acl.principal,
                     NameOf(acl.operation), NameOf(acl.type), acl.name,
                     acl.pattern == metadata::PatternType::kPrefixed ? "*" : "",
                     acl.host == metadata::kWildcard ? "" : " from " + acl.host);
}

Effect EffectOf(DifferenceKind kind) {
  return RowOf(kind).effect;
}

std::string_view NameOf(DifferenceKind kind) {
  return RowOf(kind).name;
}

std::string_view NameOf(Effect effect) {
  switch (effect) {
    case Effect::kBlocks:
      return "blocks";
    case Effect::kLoses:
      return "loses";
    case Effect::kPending:
      return "pending";
    case Effect::kRestarts:
      return "restarts";
    case Effect::kStays:
      return "stays";
    case Effect::kLeftOut:
      return "left_out";
    case Effect::kDeletes:
      return "deletes";
  }
  std::unreachable();
}

bool IsDeletedAtSource(DifferenceKind kind) {
  return kind >= DifferenceKind::kErasedRecords && kind <= DifferenceKind::kKeptRecords;
}

void KeepDeletedRecords(Differences& differences) {
  for (Difference& each : differences) {
    if (IsDeletedAtSource(each.kind)) each.kind = DifferenceKind::kKeptRecords;
  }
}

std::vector<std::string> DescribeDifferences(const Differences& differences, Effect effect) {
  std::map<DifferenceKind, std::vector<std::string>> subjects;
  for (const Difference& each : differences) {
    if (EffectOf(each.kind) == effect) subjects[each.kind].push_back(each.subject);
  }
  std::vector<std::string> out;
  for (auto& [kind, names] : subjects)
    out.push_back(fmt::format(fmt::runtime(RowOf(kind).text), FirstNames(std::move(names))));
  return out;
}

std::vector<std::string> DescribeLastingDifferences(const Differences& differences) {
  auto out = DescribeDifferences(differences, Effect::kStays);
  for (std::string& line : DescribeDifferences(differences, Effect::kLeftOut))
    out.push_back(std::move(line));
  return out;
}

}  // namespace kronika::mirror::control
