// See life_bytes.h.
#include "raft/wire/life_bytes.h"

#include "base/bytes.h"

namespace kronika::raft {
namespace {

constexpr std::uint64_t kNoEnd = ~std::uint64_t{0};
constexpr std::uint64_t kHasShardEnds = std::uint64_t{1} << 63;  // a bit of the boot epoch

}  // namespace

std::string EncodeLives(const Lives& lives) {
  LeWriter out;
  for (const Life& life : lives) {
    out.Int(life.boot_epoch | (life.shard_ends.empty() ? 0 : kHasShardEnds));
    out.Int(life.process_nonce).Int(life.journal_end.value_or(kNoEnd));
    if (!life.shard_ends.empty()) out.Int(static_cast<std::uint8_t>(life.shard_ends.size()));
    for (const std::uint64_t end : life.shard_ends) out.Int(end);
  }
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
    if ((life.boot_epoch & kHasShardEnds) == 0) continue;
    life.boot_epoch &= ~kHasShardEnds;
    for (auto left = in.Int<std::uint8_t>(); left > 0 && in.ok(); --left)
      life.shard_ends.push_back(in.Int<std::uint64_t>());
  }
  if (in.ok()) return out;
  return Fail(ErrorCode::kCorruption,
              "a broker's message is malformed: its list of the broker's restarts is truncated");
}

}  // namespace kronika::raft
