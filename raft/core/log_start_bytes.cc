// See log_start_bytes.h.
#include "raft/core/log_start_bytes.h"

#include <utility>

#include "base/bytes.h"
#include "raft/core/membership.h"

namespace kronika::raft {

std::string EncodeLogStart(const LogStart& start) {
  LeWriter out;
  out.Int(start.index.value).Int(start.term.value).Blob(EncodeMembership(start.membership));
  if (start.terms.HasIdentities()) start.terms.Encode(out);
  return out.Take();
}

Result<LogStart> DecodeLogStart(std::string_view bytes) {
  LeReader in(AsBytes(bytes));
  LogStart out;
  out.index = Index{in.Int<std::uint64_t>()};
  out.term = Term{in.Int<std::uint64_t>()};
  auto membership = DecodeMembership(in.Blob());
  auto terms = in.left() > 0 ? TermHistory::Decode(in, out.index) : TermHistory();
  if (!in.ok() || in.left() != 0 || !membership || !terms)
    return Fail(ErrorCode::kCorruption, "the start record of a Raft log is malformed");
  out.membership = std::move(*membership);
  out.terms = std::move(*terms);
  return out;
}

}  // namespace kronika::raft
