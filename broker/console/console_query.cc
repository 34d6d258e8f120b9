// See console_query.h.
#include "broker/console/console_query.h"

#include "broker/rpc/payload_fields.h"

namespace kronika::broker {
namespace {

constexpr std::int16_t kQueryKey = -1;

}  // namespace

bool IsConsoleQuery(const Slice& frame) {
  return LeReader(frame.bytes()).Int<std::int16_t>() == kQueryKey;
}

static void Fields(auto& io, MaybeConst<ConsoleQuery> auto& query) {
  std::int16_t key = kQueryKey;
  io(key, query.kind, query.names);
}

Slice EncodeConsoleQuery(const ConsoleQuery& query) {
  return Slice::CopyOf(WritePayload(query));
}

Slice EncodeConsoleRows(const ConsoleRows& rows) {
  return Slice::CopyOf(WritePayload(rows));
}

Result<ConsoleQuery> DecodeConsoleQuery(const Slice& frame) {
  return ReadPayload<ConsoleQuery>(frame.bytes(),
                                   "malformed inter-broker message: a console query");
}

Result<ConsoleRows> DecodeConsoleRows(const Slice& frame) {
  return ReadPayload<ConsoleRows>(frame.bytes(),
                                  "malformed inter-broker message: a response to the console");
}

}  // namespace kronika::broker
