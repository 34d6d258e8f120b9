// The stored fields of catalogs and trailers, listed once for writing and reading. Private to
// wal/remote.
//
// Pure. Integers are little-endian, a bool is one byte, and a list has its count as a u32.
#pragma once

#include <concepts>
#include <type_traits>
#include <vector>

#include "wal/remote/trailer.h"

namespace kronika::wal {

// Calls `visit` with the fields of `v`, which may be const, in their stored order.
template <class Value, class Visit>
void VisitStoredFields(Value& v, const Visit& visit) {
  using T = std::remove_const_t<Value>;
  if constexpr (std::same_as<T, Uuid>) {
    for (auto& byte : v.bytes) visit(byte);
  } else if constexpr (std::same_as<T, RemoteFolder>) {
    visit(v.cluster, v.topic, v.partition);
  } else if constexpr (std::same_as<T, ExtentObject>) {
    visit(v.nonce, v.generation.value, v.claim, v.trailer_position, v.trailer_bytes, v.trailer_crc);
  } else if constexpr (std::same_as<T, Span>) {
    visit(v.base_offset, v.end_offset, v.position, v.end_position, v.max_timestamp, v.youngest_ms,
          v.extents, v.last);
  } else if constexpr (std::same_as<T, UnendedTransaction>) {
    visit(v.producer_id, v.producer_epoch, v.first_offset);
  } else if constexpr (std::same_as<T, AbortedTransaction>) {
    visit(v.producer_id, v.first_offset, v.marker_offset);
  } else if constexpr (std::same_as<T, Chunk>) {
    visit(v.position, v.length, v.base_offset, v.max_timestamp, v.data_crc);
  } else if constexpr (std::same_as<T, Extent>) {
    visit(v.folder, v.sequence, v.chain, v.kind, v.span, v.compacted_to, v.unended);
  } else if constexpr (std::same_as<T, Catalog::Folder>) {
    visit(v.folder, v.from);
  } else {
    static_assert(std::same_as<T, Catalog>);
    visit(v.sequence, v.chain, v.oldest_chain, v.kind, v.disabled, v.start_offset, v.compacted_to,
          v.committed_ms, v.claim, v.generation.value, v.adopted_to, v.adopted_epoch, v.folders,
          v.spans, v.unended, v.aborted);
  }
}

template <class T>
concept StoredAsByte = std::same_as<T, bool> || std::same_as<T, ChainKind>;

struct FieldWriter {
  LeWriter& out;

  void operator()(const auto&... values) const { (Put(values), ...); }
  template <class T>
  void Put(const std::vector<T>& list) const {
    out.Int(static_cast<std::uint32_t>(list.size()));
    for (const T& each : list) Put(each);
  }
  template <class T>
  void Put(const T& value) const {
    if constexpr (StoredAsByte<T>) {
      out.Int(static_cast<std::uint8_t>(value));
    } else if constexpr (std::integral<T>) {
      out.Int(value);
    } else {
      VisitStoredFields(value, *this);
    }
  }
};

struct FieldReader {
  LeReader& in;

  void operator()(auto&... values) const { (Get(values), ...); }
  // A count is believed only as far as the bytes are there.
  template <class T>
  void Get(std::vector<T>& list) const {
    for (auto count = in.Int<std::uint32_t>(); count > 0 && in.ok(); --count)
      Get(list.emplace_back());
  }
  template <class T>
  void Get(T& value) const {
    if constexpr (StoredAsByte<T>) {
      value = static_cast<T>(in.Int<std::uint8_t>());
    } else if constexpr (std::integral<T>) {
      value = in.Int<T>();
    } else {
      VisitStoredFields(value, *this);
    }
  }
};

}  // namespace kronika::wal
