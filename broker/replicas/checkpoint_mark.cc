// See checkpoint_mark.h.
#include "broker/replicas/checkpoint_mark.h"

#include "base/bytes.h"

namespace kronika::broker {

std::string EncodeMark(const wal::CheckpointMark& mark) {
  LeWriter out;
  out.Int(mark.id).Int(mark.position.sequence);
  return out.Take();
}

Result<wal::CheckpointMark> DecodeMark(const std::optional<std::string>& value) {
  wal::CheckpointMark out;
  if (!value) return out;
  LeReader in(AsBytes(*value));
  out.id = in.Int<std::uint64_t>();
  out.position.sequence = in.Int<std::uint64_t>();
  if (!in.ok() || in.left() != 0)
    return Fail(ErrorCode::kCorruption, "the checkpoint record is malformed", "store");
  return out;
}

}  // namespace kronika::broker
