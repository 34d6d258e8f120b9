// See control_entry.h.
#include "broker/partition/state/control_entry.h"

#include <utility>

#include "base/bytes.h"

namespace kronika::broker {

Slice Encode(const ControlEntry& entry) {
  LeWriter out;
  out.Int(std::to_underlying(entry.kind)).Int(entry.offset).Raw(entry.body);
  return Slice::CopyOf(out.out());
}

Result<ControlEntry> DecodeControl(Bytes payload) {
  LeReader in(payload);
  const ControlKind kind{in.Int<std::uint8_t>()};
  const auto offset = in.Int<std::int64_t>();
  const bool known = kind >= ControlKind::kLogStart && kind <= ControlKind::kMirrorBehind;
  const bool has_body = kind == ControlKind::kExtent || kind == ControlKind::kAdopted ||
                        kind >= ControlKind::kCatalogRepaired;
  if (in.ok() && (in.left() > 0) == has_body && known && offset >= 0)
    return ControlEntry{kind, offset, in.Take(in.left())};
  return Fail(ErrorCode::kCorruption,
              "a control entry is malformed or was written by a newer release");
}

Result<wal::Catalog> DecodeAdopted(Bytes body, std::int64_t offset) {
  KRONIKA_ASSIGN(wal::Catalog catalog, wal::Catalog::Decode(body));
  if (catalog.kind == wal::ChainKind::kTier && catalog.end_offset() == offset) return catalog;
  return Fail(ErrorCode::kCorruption, "the tiered storage catalog does not match this log",
              "catalog");
}

}  // namespace kronika::broker
