// The bytes of a hold; see hold.h.
#include "broker/recovery/hold.h"

#include "base/bytes.h"

namespace kronika::broker {
namespace {

constexpr std::uint8_t kFormat = 1;

}  // namespace

std::string EncodeHold(const Hold& hold) {
  LeWriter out;
  out.Int(kFormat).Int(hold.generation.value);
  for (const bool flag : {hold.copy, hold.begun, hold.left_behind, hold.witness})
    out.Int<std::uint8_t>(flag ? 1 : 0);
  return out.Take();
}

Result<Hold> DecodeHold(std::string_view value) {
  LeReader in(AsBytes(value));
  if (in.Int<std::uint8_t>() != kFormat && in.ok()) {
    return Fail(ErrorCode::kUnsupported,
                "this broker was quarantined by a newer release: upgrade it", "store");
  }
  const Hold out{.generation = {in.Int<std::uint32_t>()},
                 .copy = in.Int<std::uint8_t>() != 0,
                 .begun = in.Int<std::uint8_t>() != 0,
                 .left_behind = in.Int<std::uint8_t>() != 0,
                 .witness = in.Int<std::uint8_t>() != 0};
  if (in.ok() && in.left() == 0) return out;
  return Fail(ErrorCode::kCorruption, "the broker's quarantine record is malformed", "store");
}

Result<std::optional<Hold>> LoadHold(const Kv& kv) {
  KRONIKA_ASSIGN(const auto stored, kv.Get(kHoldKey));
  if (!stored.has_value()) return std::nullopt;
  return DecodeHold(*stored);
}

}  // namespace kronika::broker
