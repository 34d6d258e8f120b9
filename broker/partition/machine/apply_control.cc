// See apply_control.h.
#include "broker/partition/machine/apply_control.h"

#include <utility>

#include "base/planted.h"
#include "broker/partition/replica_shares.h"
#include "broker/partition/state/control_entry.h"
#include "wal/log/partition_log.h"

namespace kronika::broker {
namespace {

Result<bool> MoveLogStart(ReplicaLog& log, std::int64_t start, bool leads) {
  if (start > log.local()->end_offset())
    return Fail(ErrorCode::kCorruption,
                "the entry moves the log start offset beyond the log end offset");
  if (KRONIKA_PLANTED("log-start-ignored")) return false;
  TrimShares(log, start, leads);
  log.mirror().Trim(start);
  log.SetStart(start);
  return true;
}

Status SkipEmptyLog(ReplicaLog& log, std::int64_t offset) {
  if (log.local()->end_offset() != 0)
    return Fail(ErrorCode::kCorruption,
                "the entry sets the initial offset of a log that is not empty");
  log.local()->SkipEmptyTo(offset);
  return {};
}

Status AddExtent(ReplicaLog& log, Bytes body, std::int64_t now_ms) {
  LeReader in(body);
  KRONIKA_ASSIGN(const auto extent, wal::Extent::Decode(in));
  if (extent.span.end_offset > log.local()->end_offset())
    return Fail(ErrorCode::kCorruption,
                "the entry's uploaded offset range ends beyond the log end offset");
  wal::Catalog catalog = CopyCatalog(log);
  if (catalog.Add(extent, now_ms)) log.catalog().Set(std::move(catalog));
  return {};
}

Status AdoptCatalog(ReplicaLog& log, const ControlEntry& control, Term term) {
  KRONIKA_ASSIGN(wal::Catalog catalog, DecodeAdopted(control.body, control.offset));
  KRONIKA_TRY(SkipEmptyLog(log, control.offset));
  log.local()->SetLocalStart(control.offset);
  catalog.Adopt(static_cast<std::int32_t>(term.value));
  log.catalog().Replace(std::move(catalog));
  return {};
}

// A replica may have dropped all that its catalog covers, so a shorter one changes nothing (S1).
Status RepairCatalog(ReplicaLog& log, const ControlEntry& control) {
  KRONIKA_ASSIGN(wal::Catalog repaired, DecodeAdopted(control.body, control.offset));
  if (control.offset > log.local()->end_offset())
    return Fail(ErrorCode::kCorruption,
                "the entry's tiered storage catalog ends beyond the log end offset");
  if (!log.catalog().serves_reads()) return {};
  const wal::Catalog& present = *log.catalog().get();
  if (repaired.chain != present.chain || control.offset < present.end_offset()) return {};
  repaired.disabled = present.disabled;
  repaired.Trim(present.start_offset);
  log.catalog().Replace(std::move(repaired));
  return {};
}

void DisableCatalog(ReplicaLog& log) {
  wal::Catalog catalog = CopyCatalog(log);
  catalog.Disable();
  log.catalog().Set(std::move(catalog));
}

Result<bool> ApplyMirrorControl(ReplicaLog& log, const ControlEntry& control, bool leads) {
  KRONIKA_ASSIGN(const MirrorEntry entry, DecodeMirrorEntry(control));
  KRONIKA_TRY(log.mirror().Apply(entry, log.producers()));
  if (entry.kind != ControlKind::kMirrorBegins || entry.offset == log.local()->end_offset())
    return entry.kind == ControlKind::kMirrorEnds;
  KRONIKA_TRY(SkipEmptyLog(log, entry.offset));
  return MoveLogStart(log, entry.offset, leads);
}

}  // namespace

Result<bool> ApplyControlEntry(ReplicaLog& log, const raft::Entry& entry, bool leads) {
  KRONIKA_ASSIGN(const ControlEntry control, DecodeControl(entry.payload.bytes()));
  switch (control.kind) {
    case ControlKind::kLogStart:
      return MoveLogStart(log, control.offset, leads);
    case ControlKind::kRestoreBegins:
      KRONIKA_TRY(SkipEmptyLog(log, control.offset));
      return MoveLogStart(log, control.offset, leads);
    case ControlKind::kRestoreEnds:
      log.producers().ForgetIdle();
      return false;
    case ControlKind::kExtent:
      KRONIKA_TRY(AddExtent(log, control.body, entry.append_time_ms));
      return false;
    case ControlKind::kAdopted:
      KRONIKA_TRY(AdoptCatalog(log, control, entry.term));
      return MoveLogStart(log, log.start_offset(), leads);
    case ControlKind::kCatalogRepaired:
      KRONIKA_TRY(RepairCatalog(log, control));
      return false;
    case ControlKind::kTieringDisabled:
      DisableCatalog(log);
      return MoveLogStart(log, control.offset, leads);
    case ControlKind::kMirrorBegins:
    case ControlKind::kMirrorEpoch:
    case ControlKind::kMirrorLost:
    case ControlKind::kMirrorStops:
    case ControlKind::kMirrorSealed:
    case ControlKind::kMirrorEnds:
    case ControlKind::kMirrorBehind:
      return ApplyMirrorControl(log, control, leads);
  }
  std::unreachable();
}

}  // namespace kronika::broker
