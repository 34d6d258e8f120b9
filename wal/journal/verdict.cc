#include "wal/journal/verdict.h"

#include <fmt/format.h>

#include <algorithm>

namespace kronika::wal {

std::string JournalDamage::Describe(const std::function<std::string(GroupId)>& name) const {
  std::string concerned = "all partitions and the metadata";
  if (!all_groups) {
    concerned = groups.empty() ? "no partition" : "";
    for (GroupId group : groups) {
      if (!concerned.empty()) concerned += ", ";
      concerned += name ? name(group) : fmt::format("Raft group {}", group.value);
    }
  }
  if (in_segment) return fmt::format("segment {}: {}; affects {}", file, what, concerned);
  return fmt::format("journal file {} block {} (write {}): {}; affects {}", file, block, sequence,
                     what, concerned);
}

bool JournalVerdict::Concerns(GroupId group) const {
  const auto anew = begun_anew.find(group);
  return std::ranges::any_of(damages, [&](const JournalDamage& damage) {
    if (!damage.all_groups && !damage.groups.contains(group)) return false;
    return anew == begun_anew.end() || damage.sequence == 0 || anew->second <= damage.sequence;
  });
}

std::string JournalVerdict::Describe() const {
  std::string_view how = "replay";
  switch (match) {
    case JournalMatch::kReplay:
      break;
    case JournalMatch::kBelowOldest:
      how = "rolled back: the checkpoint is older than the journal's oldest write; replay";
      break;
    case JournalMatch::kAboveEnd:
      how = "rolled back: the checkpoint is beyond the journal's end; replay";
      break;
    case JournalMatch::kIdTooHigh:
      how = "rolled back: the journal has no record of the checkpoint; replay";
      break;
  }
  std::string out = fmt::format("{} from {} to {}, {} end", how, replay_from.sequence,
                                last_sequence, tail == JournalTail::kTorn ? "torn" : "clean");
  for (const JournalDamage& damage : damages) out += "; corrupt: " + damage.Describe();
  return out;
}

}  // namespace kronika::wal
