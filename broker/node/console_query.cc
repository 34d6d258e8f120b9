// See console_query.h.
#include "broker/node/console_query.h"

#include <bit>
#include <utility>

#include "broker/rpc/payload_parts.h"

namespace kronika::broker {
namespace {

constexpr std::int16_t kQueryKey = -1;

}  // namespace

bool IsConsoleQuery(const Slice& frame) {
  return LeReader(frame.bytes()).Int<std::int16_t>() == kQueryKey;
}

Slice EncodeConsoleQuery(const ConsoleQuery& query) {
  LeWriter out;
  out.Int(kQueryKey).Int(std::to_underlying(query.kind));
  out.Int(static_cast<std::uint32_t>(query.names.size()));
  for (const auto& name : query.names) out.Blob(name);
  return Slice::CopyOf(out.Take());
}

Slice EncodeConsoleRows(const ConsoleRows& rows) {
  LeWriter out;
  out.Int(static_cast<std::uint32_t>(rows.size()));
  for (const auto& row : rows) {
    out.Blob(row.name).Int(row.from).Int(static_cast<std::uint32_t>(row.values.size()));
    for (const double value : row.values) out.Int(std::bit_cast<std::uint64_t>(value));
  }
  return Slice::CopyOf(out.Take());
}

Result<ConsoleQuery> DecodeConsoleQuery(const Slice& frame) {
  LeReader in(frame.bytes());
  in.Take(sizeof kQueryKey);
  ConsoleQuery out{.kind = ConsoleQuery::Kind{in.Int<std::uint8_t>()}};
  payload_parts::GetList(in, out.names, [&] { return payload_parts::GetText(in); });
  return payload_parts::Whole(in, std::move(out), "a console query");
}

Result<ConsoleRows> DecodeConsoleRows(const Slice& frame) {
  LeReader in(frame.bytes());
  ConsoleRows out;
  payload_parts::GetList(in, out, [&] {
    ConsoleRow row{.name = payload_parts::GetText(in), .from = in.Int<Interval>()};
    payload_parts::GetList(in, row.values,
                           [&] { return std::bit_cast<double>(in.Int<std::uint64_t>()); });
    return row;
  });
  return payload_parts::Whole(in, std::move(out), "a response to a console query");
}

}  // namespace kronika::broker
