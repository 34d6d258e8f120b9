// See life_bytes.h.
#include "raft/wire/life_bytes.h"

#include "base/bytes.h"

namespace kronika::raft {
namespace {

constexpr std::uint64_t kNoEnd = ~std::uint64_t{0};

}  // namespace

std::string EncodeLives(const Lives& lives) {
  LeWriter out;
  for (const Life& life : lives)
    out.Int(life.boot_epoch).Int(life.process_nonce).Int(life.journal_end.value_or(kNoEnd));
  return out.Take();
}

Result<Lives> DecodeLives(std::string_view bytes) {
  Lives out;
  LeReader in(AsBytes(bytes));
  while (in.ok() && in.left() > 0) {
    Life& life = out.emplace_back();
    life.boot_epoch = in.Int<std::uint64_t>();
    life.process_nonce = in.Int<std::uint64_t>();
    const auto end = in.Int<std::uint64_t>();
    if (end != kNoEnd) life.journal_end = end;
  }
  if (in.ok()) return out;
  return Fail(ErrorCode::kCorruption,
              "a broker's message is malformed: its list of the broker's restarts is truncated");
}

}  // namespace kronika::raft
