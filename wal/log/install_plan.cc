// See install_plan.h.
#include "wal/log/install_plan.h"

#include "base/bytes.h"
#include "wal/log/removal_horizon.h"

namespace kronika::wal {
namespace {

constexpr std::uint8_t kOffered = 1, kProven = 2, kCompacted = 4, kHasBatch = 8;

void PutEnd(LeWriter& out, const std::optional<OfferedEnd>& offered) {
  const OfferedEnd end = offered.value_or(OfferedEnd{});
  const LastBatch last = end.last.value_or(LastBatch{});
  out.Int(static_cast<std::uint8_t>((offered ? kOffered : 0) | (end.proven ? kProven : 0) |
                                    (end.compacted ? kCompacted : 0) | (end.last ? kHasBatch : 0)));
  out.Int(end.offset).Int(last.next_offset).Int(last.leader_epoch).Int(last.crc);
}

std::optional<OfferedEnd> GetEnd(LeReader& in) {
  const auto flags = in.Int<std::uint8_t>();
  OfferedEnd end{in.Int<std::int64_t>(), (flags & kProven) != 0, (flags & kCompacted) != 0};
  const LastBatch last{in.Int<std::int64_t>(), in.Int<std::int32_t>(), in.Int<std::uint32_t>()};
  if ((flags & kHasBatch) != 0) end.last = last;
  return (flags & kOffered) != 0 ? std::optional(end) : std::nullopt;
}

enum class History : std::uint8_t { kSame, kUnknown, kOther };

History Compare(const OfferedEnd& end, const std::optional<LastBatch>& here,
                const InstalledLog& log) {
  if (end.offset > log.end_offset) return History::kOther;
  if (end.proven) return History::kSame;
  if (!end.last || !here) return History::kUnknown;
  if (*end.last == *here) return History::kSame;
  return end.compacted || log.compacted ? History::kUnknown : History::kOther;
}

bool MissesNoDeletion(const OfferedEnd& end, const InstalledLog& log) {
  return MayContinueAt(log.removal_horizon, end.offset);
}

InstallPlan PlanByOwnEnd(const std::optional<OfferedEnd>& own, const InstalledLog& log) {
  const auto full = [&](std::string_view why) {
    return InstallPlan{InstallFrom::kFirstSegment, log.first_offset, why};
  };
  if (!own) return full("the replica has no records");
  const History history = Compare(*own, log.at_own, log);
  if (history == History::kOther) return {InstallFrom::kNowhere, own->offset};
  if (own->offset < log.log_start_offset) return full("");  // it lacks all that is left
  if (history == History::kUnknown)
    return full("the replica's log cannot be verified to match the leader's");
  if (!MissesNoDeletion(*own, log))
    return full("compaction has removed a tombstone or transaction marker that the replica missed");
  return {InstallFrom::kOwnEnd, own->offset};
}

}  // namespace

std::string EncodeOffer(const InstallOffer& offer) {
  LeWriter out;
  PutEnd(out, offer.own);
  PutEnd(out, offer.staged);
  return out.Take();
}

// What a later program adds behind the two ends is passed over.
Result<InstallOffer> DecodeOffer(std::string_view bytes) {
  LeReader in(AsBytes(bytes));
  const InstallOffer out{GetEnd(in), GetEnd(in)};
  if (in.ok()) return out;
  return Fail(ErrorCode::kCorruption, "the replica's description of its log is truncated",
              "snapshot");
}

InstallPlan PlanInstall(const InstallOffer& offer, const InstalledLog& log) {
  const InstallPlan plan = PlanByOwnEnd(offer.own, log);
  const auto& staged = offer.staged;
  const bool resumes = plan.from != InstallFrom::kNowhere && staged &&
                       staged->offset > plan.offset && staged->offset >= log.log_start_offset &&
                       Compare(*staged, log.at_staged, log) == History::kSame &&
                       MissesNoDeletion(*staged, log);
  return resumes ? InstallPlan{InstallFrom::kStagedEnd, staged->offset, plan.why_full} : plan;
}

}  // namespace kronika::wal
