// Validate(); see payload.h. Each step takes the position in the payload and returns the next one,
// or null after a failure, so that the position stays in a register.
#include <fmt/format.h>

#include <bit>
#include <utility>

#include "base/bytes.h"
#include "base/text/utf8.h"
#include "schema/avro/payload.h"

namespace kronika::schema::avro {
namespace {

using Position = const unsigned char*;

constexpr std::uint64_t kHighBits = 0x8080'8080'8080'8080;

// A record takes no bytes itself, so records nested in records could cost far more than the
// payload's size suggests.
constexpr std::size_t kRecordsPerByteMax = 16;

class Validator {
 public:
  Validator(Bytes payload, Strings strings)
      : begin_(reinterpret_cast<Position>(payload.data())),
        end_(begin_ + payload.size()),
        records_left_(kValueDepthMax + kRecordsPerByteMax * payload.size()),
        check_utf8_(strings == Strings::kUtf8) {}

  Status Run(const Type& type) {
    const Position at = Value(type.kind, type, begin_);
    if (at == end_) return {};
    if (at != nullptr) Refuse("the value ends after {} of {} bytes", at - begin_, end_ - begin_);
    return path_.Failure(problem_);
  }

 private:
  [[gnu::always_inline]] Position Value(Kind kind, const Type& declared, Position at) {
    const Type* type = &declared;
    std::uint64_t raw = 0;
    if (kind == Kind::kUnion) {
      if (at = Varint(at, raw); at == nullptr) return nullptr;
      if (raw % 2 != 0 || raw / 2 >= type->branches.size())
        return Refuse("the union has no branch {}", FromZigzag(raw));
      type = type->branches[raw / 2];
      kind = type->kind;
    }
    switch (kind) {
      case Kind::kNull:
        return at;
      case Kind::kBoolean:
        return at == end_ || *at <= 1 ? Skip(at, 1) : Refuse("{} is not a boolean", *at);
      case Kind::kInt:
        return Int(at);
      case Kind::kLong:
        return Long(at);
      case Kind::kFloat:
        return Skip(at, sizeof(float));
      case Kind::kDouble:
        return Skip(at, sizeof(double));
      case Kind::kBytes:
        return Sized(at, false);
      case Kind::kString:
        return Sized(at, check_utf8_);
      case Kind::kEnum:
        if (at = Varint(at, raw); at == nullptr) return nullptr;
        if (raw % 2 == 0 && raw / 2 < type->symbols.size()) return at;
        return Refuse("the enum has no symbol number {}", FromZigzag(raw));
      case Kind::kFixed:
        return Skip(at, type->size);
      case Kind::kRecord:
        return Record(*type, at);
      case Kind::kArray:
      case Kind::kMap:
        return Blocks(*type, at);
      case Kind::kUnion:
        break;  // The parser allows no union in a union.
    }
    std::unreachable();
  }

  [[gnu::noinline]] Position Record(const Type& type, Position at) {
    if (type.takes_no_bytes) return at;
    if (++depth_ > kValueDepthMax) return TooDeep();
    if (records_left_-- == 0)
      return Refuse("the value has more than {} records for each byte", kRecordsPerByteMax);
    for (const EncodedField& field : type.encoded_fields) {
      at = Value(field.kind, *field.type, at);
      if (at != nullptr) [[likely]]
        continue;
      path_.PrependField(type.fields[field.position].name);
      return nullptr;
    }
    --depth_;
    return at;
  }

  // A block has a count, and if that is negative also its size. An empty block is the last.
  [[gnu::noinline]] Position Blocks(const Type& type, Position at) {
    if (++depth_ > kValueDepthMax) return TooDeep();
    for (std::uint64_t index = 0;;) {
      std::uint64_t raw = 0, raw_size = 0;
      if (at = Varint(at, raw); at == nullptr) return nullptr;
      if (raw == 0) break;
      const bool has_size = raw % 2 != 0;
      if (has_size && (at = Varint(at, raw_size)) == nullptr) return nullptr;
      const std::uint64_t count = raw / 2 + raw % 2;
      const Position first = at;
      if (at = Items(type, at, index, count); at == nullptr) return nullptr;
      if (has_size && FromZigzag(raw_size) != at - first)
        return Refuse("a block has {} bytes, but states {}", at - first, FromZigzag(raw_size));
      index += count;
    }
    --depth_;
    return at;
  }

  [[gnu::always_inline]] Position Items(const Type& type, Position at, std::uint64_t first,
                                        std::uint64_t count) {
    const Type& items = *type.items;
    const bool is_map = type.kind == Kind::kMap;
    if (!is_map && items.takes_no_bytes) {
      if (count > empty_items_left_)
        return Refuse("the value has more than {} items that take no bytes", kEmptyItemsMax);
      empty_items_left_ -= count;
      return at;
    }
    if (count > Left(at))
      return Refuse("a block states {} items, but only {} bytes are left", count, Left(at));
    for (std::uint64_t i = 0; i < count; ++i) {
      if (is_map) at = Sized(at, check_utf8_);
      if (at != nullptr) at = Value(items.kind, items, at);
      if (at != nullptr) [[likely]]
        continue;
      path_.PrependIndex(first + i);
      return nullptr;
    }
    return at;
  }

  [[gnu::always_inline]] Position Sized(Position at, bool utf8) {
    std::uint64_t raw = 0;
    if (at = Varint(at, raw); at == nullptr) return nullptr;
    const std::uint64_t size = raw / 2;
    if (raw % 2 != 0 || size > Left(at)) [[unlikely]]
      return Refuse("the length is {}, but {} bytes are left", FromZigzag(raw), Left(at));
    if (utf8 && !IsAscii(at, size) && !IsUtf8({reinterpret_cast<const char*>(at), size}))
      return Refuse("the string is not UTF-8");
    return at + size;
  }

  // Reads whole words, and ignores their bytes past the string.
  [[gnu::always_inline]] bool IsAscii(Position at, std::size_t size) const {
    std::uint64_t bits = 0;
    for (; size >= 8; at += 8, size -= 8) bits |= Word(at);
    if (Left(at) >= 8) {
      bits |= Word(at) & ((std::uint64_t{1} << (8 * size)) - 1);
    } else {
      for (; size > 0; --size) bits |= *at++;
    }
    return (bits & kHighBits) == 0;
  }

  [[gnu::always_inline]] Position Int(Position at) {
    // The fifth byte may hold only four bits.
    const std::uint64_t word = Left(at) >= 8 ? Word(at) : ~std::uint64_t{0};
    const std::uint64_t last_bytes = ~word & 0x80'8080'8080;
    if (last_bytes != 0 && (word & (last_bytes ^ (last_bytes - 1)) & 0xF0'0000'0000) == 0)
      return at + std::countr_zero(last_bytes) / 8 + 1;
    std::uint64_t raw = 0;
    const Position next = Varint(at, raw);
    if (next == nullptr || (raw >> 32 == 0 && next - at <= 5)) return next;
    return Refuse("{} is not a valid int", FromZigzag(raw));
  }

  // Finds the last byte without a branch for each, since the lengths of numbers are unpredictable.
  [[gnu::always_inline]] Position Long(Position at) {
    const std::uint64_t last_bytes = Left(at) >= 8 ? ~Word(at) & kHighBits : 0;
    if (last_bytes != 0) return at + std::countr_zero(last_bytes) / 8 + 1;
    std::uint64_t raw = 0;
    return Varint(at, raw);
  }

  [[gnu::always_inline]] Position Varint(Position at, std::uint64_t& value) {
    if (at != end_ && *at < 0x80) [[likely]] {
      value = *at;
      return at + 1;
    }
    value = 0;
    for (unsigned shift = 0; at != end_; shift += 7) {
      const std::uint64_t byte = *at++;
      if (shift == 63 && byte > 1) return Refuse("a number has more than 64 bits");
      value |= (byte & 0x7F) << shift;
      if (byte < 0x80) return at;
    }
    return EndsEarly();
  }

  static std::uint64_t Word(Position at) {
    return LoadLe<std::uint64_t>(reinterpret_cast<const std::byte*>(at));
  }
  Position Skip(Position at, std::size_t size) {
    return size <= Left(at) ? at + size : EndsEarly();
  }
  std::size_t Left(Position at) const { return static_cast<std::size_t>(end_ - at); }
  Position EndsEarly() { return Refuse("the payload ends too early"); }
  Position TooDeep() { return Refuse("the value is more than {} levels deep", kValueDepthMax); }

  template <class... Numbers>
  [[gnu::cold, gnu::noinline]] Position Refuse(const char* format, Numbers... numbers) {
    problem_ = fmt::format(fmt::runtime(format), numbers...);
    return nullptr;
  }

  const Position begin_;
  const Position end_;
  std::size_t depth_ = 0;
  std::size_t records_left_;
  std::uint64_t empty_items_left_ = kEmptyItemsMax;
  const bool check_utf8_;
  std::string problem_;
  ValuePath path_;
};

}  // namespace

Status Validate(const Type& type, Bytes payload, Strings strings) {
  if (type.kind == Kind::kBytes) return {};
  // An empty span may hold a null pointer, which here means failure.
  return Validator(payload.empty() ? AsBytes("") : payload, strings).Run(type);
}

}  // namespace kronika::schema::avro
