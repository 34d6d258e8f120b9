// Life: one open of a data directory, as the directory itself remembers it and tells peers (SAFETY
// D-8). Values only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kronika::raft {

// A sequence for each journal of a directory, by shard. When the number of shards changes, the new
// journals begin behind the ends of all old ones, so no sequence ever falls.
using JournalEnds = std::vector<std::uint64_t>;

// The first shard whose journal ends before what it is known to have `reached`.
inline std::optional<std::size_t> FindJournalBehind(const JournalEnds& ends,
                                                    const JournalEnds& reached) {
  for (std::size_t shard = 0; shard < ends.size() && shard < reached.size(); ++shard) {
    if (ends[shard] < reached[shard]) return shard;
  }
  return std::nullopt;
}

// For messages: "the journal", or "the journal of shard 2".
inline std::string NameOfJournal(std::size_t shard) {
  return shard == 0 ? "the journal" : "the journal of shard " + std::to_string(shard);
}

struct Life {
  std::uint64_t boot_epoch = 0;     // counts opens
  std::uint64_t process_nonce = 0;  // 0: not known, as a program that kept none opened it
  // The sequence of the journal's last whole group commit, as the next open found it; none: nobody
  // has looked yet.
  std::optional<std::uint64_t> journal_end;
  // The same of the journals of shards 1, 2 and so on; empty: it had none, or it is not known.
  std::vector<std::uint64_t> shard_ends = {};
  bool operator==(const Life&) const = default;

  JournalEnds ends() const {
    if (!journal_end) return {};
    JournalEnds out = shard_ends;
    out.insert(out.begin(), *journal_end);
    return out;
  }
};

using Lives = std::vector<Life>;  // in their order; the last one is the present one

}  // namespace kronika::raft
