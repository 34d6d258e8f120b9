// See scrub_record.h.
#include "broker/scrub/scrub_record.h"

#include "base/bytes.h"

namespace kronika::broker {
namespace {

constexpr std::uint8_t kScrubFormat = 1;

}  // namespace

std::string Encode(const ScrubRecord& record) {
  LeWriter out;
  out.Int(kScrubFormat).Int(record.began_ms).Int(record.whole_ms);
  out.Int<std::uint8_t>(record.next ? 1 : 0).Int(record.next.value_or(GroupId{}).value);
  out.Int(static_cast<std::uint32_t>(record.damaged.size()));
  for (const GroupId group : record.damaged) out.Int(group.value);
  for (const auto& [group, difference] : record.differences) {
    out.Int(group.value).Int(difference.own.value).Int(difference.peer.broker.value);
    out.Int(difference.peer.incarnation.value).Int(difference.offset);
  }
  return out.Take();
}

Result<ScrubRecord> DecodeScrubRecord(Bytes bytes) {
  LeReader in(bytes);
  const bool known = in.Int<std::uint8_t>() == kScrubFormat;
  ScrubRecord out;
  out.began_ms = in.Int<std::int64_t>();
  out.whole_ms = in.Int<std::int64_t>();
  const bool under_way = in.Int<std::uint8_t>() != 0;
  const GroupId next{in.Int<std::uint32_t>()};
  if (under_way) out.next = next;
  for (auto count = in.Int<std::uint32_t>(); count > 0 && in.ok(); --count)
    out.damaged.push_back({in.Int<std::uint32_t>()});
  while (in.left() > 0) {
    const GroupId group{in.Int<std::uint32_t>()};
    out.differences[group] = {{in.Int<std::uint64_t>()},
                              {{in.Int<std::int32_t>()}, {in.Int<std::uint64_t>()}},
                              in.Int<std::int64_t>()};
  }
  if (known && in.ok()) return out;
  return Fail(ErrorCode::kCorruption, "the scrubber's record is malformed", "store");
}

}  // namespace kronika::broker
