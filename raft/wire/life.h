// Life: one open of a data directory, as the directory itself remembers it and tells peers (SAFETY
// D-8). Values only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace kronika::raft {

struct Life {
  std::uint64_t boot_epoch = 0;     // counts opens
  std::uint64_t process_nonce = 0;  // 0: not known, as a program that kept none opened it
  // The sequence of the journal's last whole group commit, as the next open found it; none: nobody
  // has looked yet.
  std::optional<std::uint64_t> journal_end;
  bool operator==(const Life&) const = default;
};

using Lives = std::vector<Life>;  // in their order; the last one is the present one

}  // namespace kronika::raft
