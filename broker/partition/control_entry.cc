// See control_entry.h.
#include "broker/partition/control_entry.h"

#include <utility>

#include "base/bytes.h"

namespace kronika::broker {

Slice Encode(const ControlEntry& entry) {
  LeWriter out;
  out.Int(std::to_underlying(entry.kind)).Int(entry.offset);
  return Slice::CopyOf(out.out());
}

Result<ControlEntry> DecodeControl(Bytes payload) {
  LeReader in(payload);
  const ControlKind kind{in.Int<std::uint8_t>()};
  const auto offset = in.Int<std::int64_t>();
  const bool known = kind >= ControlKind::kLogStart && kind <= ControlKind::kRestoreEnds;
  if (in.ok() && in.left() == 0 && known && offset >= 0) return ControlEntry{kind, offset};
  return Fail(ErrorCode::kCorruption, "a control entry that this program does not know");
}

}  // namespace kronika::broker
