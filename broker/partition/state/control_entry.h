// The control entries of a partition's group.
//
//   u8 kind   i64 offset, little-endian   a body, where the kind has one
//
// Pure. Applying one changes memory on every replica alike, and never waits; files go later, on
// each replica by itself. A new kind needs a metadata version.
#pragma once

#include <cstdint>

#include "base/buffer.h"
#include "base/result.h"
#include "wal/remote/catalog.h"

namespace kronika::broker {

enum class ControlKind : std::uint8_t {
  kLogStart = 1,         // records below the offset are deleted
  kRestoreBegins = 2,    // the empty log starts and ends at the offset
  kRestoreEnds = 3,      // it is whole at the offset, and forgets its producers
  kExtent = 4,           // the body is a wal::Extent that ends at the offset, and is in the bucket
  kAdopted = 5,          // the empty log takes over the wal::Catalog in the body, which ends there
  kTieringDisabled = 6,  // as kLogStart, and wal::Catalog::Disable()
  // The body is a wal::Catalog that ends at the offset, and takes the place of one that names lost
  // objects.
  kCatalogRepaired = 7,
  // The body of the rest is a MirrorEntry, which has a value.
  kMirrorBegins = 8,   // the copy begins at the offset; an empty log skips there, to start at value
  kMirrorEpoch = 9,    // the source's leader epoch `value` begins at the offset
  kMirrorLost = 10,    // the source deleted the records from value to the offset too early
  kMirrorStops = 11,   // the value is a MirrorStop
  kMirrorSealed = 12,  // the copy ends at the offset, and abort markers follow
  kMirrorEnds = 13,    // producers may write
  kMirrorBehind = 14,  // the copy has been behind since the time `value`; -1: it has caught up
};

struct ControlEntry {
  ControlKind kind = ControlKind::kLogStart;
  std::int64_t offset = 0;
  Bytes body = {};
};

Slice Encode(const ControlEntry& entry);
// kCorruption: it is none that this program knows.
Result<ControlEntry> DecodeControl(Bytes payload);
// The body of a kAdopted or kCatalogRepaired with this offset. kCorruption.
Result<wal::Catalog> DecodeAdopted(Bytes body, std::int64_t offset);

}  // namespace kronika::broker
