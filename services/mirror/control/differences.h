// The differences between a link's source and this cluster, what each kind means for a promotion,
// and how it is worded. comparison.h finds them. Plain values and pure functions; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/acl/acl.h"

namespace kronika::mirror::control {

enum class Effect : std::uint8_t {
  kBlocks,    // a promotion is refused
  kLoses,     // a promotion is refused without --accept-loss
  kPending,   // an active link removes the difference by itself
  kRestarts,  // a producer may have to restart after a promotion
  kStays,     // it is named, and remains after a promotion
  kLeftOut,   // the link's settings ask for it
  kDeletes,   // a promotion deletes records here
};

// Those of one effect are reported in this order. The numbers travel between brokers, so append.
enum class DifferenceKind : std::uint8_t {
  kTopicGone,
  kNameTaken,
  kTopicMissing,
  kStopped,
  kAhead,
  kOffsetMetadata,
  kRecreatedAfterEnd,
  kRecreatedAfterFailover,  // of that topic alone, so the link can copy the new one
  kDeletedAfterReversal,
  kLateRecords,
  kLostRecords,
  kBehind,
  kOffsetsBehind,
  kSettingPending,
  kOpenTransaction,
  kTransactionalIdCollides,
  kTransactionalIdInUse,
  kProducerIdCollides,
  kCreatedAfterEnd,
  kTopicOnlyHere,
  kOffsetsOnlyHere,
  kAclOnlyHere,
  kDenyKept,
  kQuotaOnlyHere,
  kQuotaDiffers,
  kGroupConfigOnlyHere,
  kTopicLeftOut,
  kReservedTopicLeftOut,
  kGroupLeftOut,
  kSettingsLeftOut,
  kPolicyDiffers,
  kPolicyOnlyHere,
  kUnlistedTransaction,
  kErasedRecords,
  kCleanedRecords,  // like kErasedRecords, but the source's routine cleanup explains it
  kErasedProtected,
  kKeptRecords,
  kGroupNameTaken,
  kGroupConfigsLeftOut,
  kChangelogLeftOut,
  kProducerIdShared,
  kAclNarrowed,
  kRevokedAtSource,  // these two only before a reversal
  kRevokedHere,
  kRightReturns,
  kDenyMissing,
  kRevokedCopyStays,  // only before a reversal
};

struct Difference {
  DifferenceKind kind = DifferenceKind::kTopicGone;
  std::string subject = {};  // a topic, partition, group, id or setting, as users read it
  bool operator==(const Difference&) const = default;
  static void Fields(auto& io, auto& self) { io(self.kind, self.subject); }
};
// Sorted by kind.
using Differences = std::vector<Difference>;

// As the subject of a difference.
std::string AclText(const metadata::Acl& acl);

Effect EffectOf(DifferenceKind kind);
// For JSON, such as "acl_only_here" and "left_out".
std::string_view NameOf(DifferenceKind kind);
std::string_view NameOf(Effect effect);

// Whether it stands for records that the mirror has below the source's log start.
bool IsDeletedAtSource(DifferenceKind kind);
// For --keep-deleted: all of those become kKeptRecords.
void KeepDeletedRecords(Differences& differences);

// One line for each kind that has this effect, with its first subjects and the remedy.
std::vector<std::string> DescribeDifferences(const Differences& differences, Effect effect);
// The lines for what stays and for what is left out.
std::vector<std::string> DescribeLastingDifferences(const Differences& differences);

}  // namespace kronika::mirror::control
