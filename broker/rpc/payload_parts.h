// The parts that the payloads of calls between brokers are made of (calls.h). Pure; any thread.
#pragma once

#include <cstring>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"

namespace kronika::broker::payload_parts {

inline std::unexpected<Error> Malformed(std::string_view what) {
  return Fail(ErrorCode::kCorruption, "a malformed call: " + std::string(what));
}

inline void Put(LeWriter& out, const Uuid& id) {
  out.Raw(std::as_bytes(std::span(id.bytes)));
}

inline Uuid GetUuid(LeReader& in) {
  Uuid out;
  Bytes bytes = in.Take(out.bytes.size());
  if (bytes.size() == out.bytes.size()) std::memcpy(out.bytes.data(), bytes.data(), bytes.size());
  return out;
}

inline std::string GetText(LeReader& in) {
  return std::string(AsText(in.Blob()));
}

// Reads `count` items, one after the other, as long as there are bytes for them.
template <class Item, class Read>
void GetList(LeReader& in, std::vector<Item>& to, Read read) {
  auto count = in.Int<std::uint32_t>();
  for (std::uint32_t i = 0; i < count && in.ok(); ++i) to.push_back(read());
}

template <class T>
Result<T> Whole(const LeReader& in, T value, std::string_view what) {
  if (!in.ok() || in.left() != 0) return Malformed(what);
  return value;
}

}  // namespace kronika::broker::payload_parts
