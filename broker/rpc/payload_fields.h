// The little-endian layout of payloads between brokers. One Fields() function lists the fields of a
// type in their order on the wire, and serves both to write and to read it:
//
//   static void Fields(auto& io, auto& self) { io(self.group, self.index); }
//
// A field has the width of its C++ type, so that type is part of the protocol. Where writing and
// reading differ, a type has one overload for PayloadWriter and one for PayloadReader.
//
// Pure; any thread.
#pragma once

#include <bit>
#include <concepts>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/result.h"
#include "broker/model/partition_id.h"

namespace kronika::broker {

struct PayloadWriter : LeWriter {
  void operator()(const auto&... fields) { (Fields(*this, fields), ...); }
  static void Require(bool /*holds*/, std::string_view /*text*/) {}
  static void IgnoreRest() {}
  static bool HasMore() { return true; }
};

struct PayloadReader : LeReader {
  using LeReader::LeReader;
  void operator()(auto&... fields) { (Fields(*this, fields), ...); }
  void Require(bool holds, std::string_view text) {
    if (!holds && !error) error = Error{ErrorCode::kCorruption, std::string(text)};
  }
  // For a payload that a later release may extend.
  void IgnoreRest() { Take(left()); }
  // Before a last field that an earlier release does not send.
  bool HasMore() const { return left() > 0; }
  // For a part that has a decoder of its own.
  template <class T>
  void Assign(T& field, Result<T> decoded) {
    if (decoded) field = std::move(*decoded);
    if (!decoded && !error) error = std::move(decoded).error();
  }

  std::optional<Error> error;  // the first one
};

template <class T>
std::string WritePayload(const T& value) {
  PayloadWriter out;
  out(value);
  return out.Take();
}

template <class T>
Result<T> ReadPayload(Bytes bytes, std::string_view malformed) {
  PayloadReader in(bytes);
  T value{};
  in(value);
  in.Require(in.ok() && in.left() == 0, malformed);
  if (in.error) return std::unexpected(std::move(*in.error));
  return value;
}

// T is const for the writer.
template <class T, class Type>
concept MaybeConst = std::same_as<std::remove_const_t<T>, Type>;

template <std::integral T>
void Fields(PayloadWriter& out, const T& number) {
  out.Int(number);
}
template <std::integral T>
void Fields(PayloadReader& in, T& number) {
  number = in.Int<T>();
}

inline void Fields(PayloadWriter& out, const bool& flag) {
  out.Int(static_cast<std::uint8_t>(flag));
}
inline void Fields(PayloadReader& in, bool& flag) {
  flag = in.Int<std::uint8_t>() != 0;
}

template <class T>
  requires std::is_enum_v<T>
void Fields(PayloadWriter& out, const T& code) {
  out.Int(std::to_underlying(code));
}
template <class T>
  requires std::is_enum_v<T>
void Fields(PayloadReader& in, T& code) {
  code = static_cast<T>(in.Int<std::underlying_type_t<T>>());
}

// Ids, indexes and terms.
template <class Io, class T>
  requires std::integral<decltype(T::value)>
void Fields(Io& io, T& id) {
  io(id.value);
}

void Fields(auto& io, MaybeConst<Uuid> auto& id) {
  for (auto& byte : id.bytes) io(byte);
}

inline void Fields(PayloadWriter& out, const std::string& text) {
  out.Blob(text);
}
inline void Fields(PayloadReader& in, std::string& text) {
  text = AsText(in.Blob());
}

template <class T>
void Fields(PayloadWriter& out, const std::vector<T>& items) {
  out.Int(static_cast<std::uint32_t>(items.size()));
  for (const T& item : items) out(item);
}
// The count allocates nothing: the list grows only as long as there are bytes for its items.
template <class T>
void Fields(PayloadReader& in, std::vector<T>& items) {
  for (auto left = in.Int<std::uint32_t>(); left > 0 && in.ok() && !in.error; --left)
    in(items.emplace_back());
}

template <class T>
void Fields(PayloadWriter& out, const std::optional<T>& value) {
  out(value.has_value());
  if (value) out(*value);
}
template <class T>
void Fields(PayloadReader& in, std::optional<T>& value) {
  if (in.Int<std::uint8_t>() != 0) in(value.emplace());
}

// An absent text still has its length, unlike other absent values.
inline void Fields(PayloadWriter& out, const std::optional<std::string>& text) {
  out(text.has_value(), text.value_or(""));
}
inline void Fields(PayloadReader& in, std::optional<std::string>& text) {
  bool present = false;
  in(present, text.emplace());
  if (!present) text.reset();
}

void Fields(auto& io, MaybeConst<PartitionId> auto& partition) {
  io(partition.topic, partition.number);
}

inline void Fields(PayloadWriter& out, const Slice& bytes) {
  out.Blob(bytes.bytes());
}
inline void Fields(PayloadReader& in, Slice& bytes) {
  bytes = Slice::CopyOf(in.Blob());
}

inline void Fields(PayloadWriter& out, const double& number) {
  out.Int(std::bit_cast<std::uint64_t>(number));
}
inline void Fields(PayloadReader& in, double& number) {
  number = std::bit_cast<double>(in.Int<std::uint64_t>());
}

template <class T>
concept ListsItsFields = requires(PayloadWriter& out, const T& value) { T::Fields(out, value); };

template <ListsItsFields T>
void Fields(auto& io, T& value) {
  T::Fields(io, value);
}

}  // namespace kronika::broker
