// ToJson(); see payload.h. It reads only payloads that have passed Validate(), so it checks nothing
// but the size and depth of its output: values that take no bytes still take text.
#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "base/bytes.h"
#include "schema/avro/numbers.h"
#include "schema/avro/payload.h"
#include "schema/json_writer.h"

namespace kronika::schema::avro {
namespace {

// Field names make the JSON of a small payload much larger, and escapes that of any payload.
std::size_t JsonBytesMax(std::size_t payload_bytes) {
  return std::min((std::size_t{2} << 20) + 1024 * payload_bytes,
                  (std::size_t{32} << 20) + 8 * payload_bytes);
}

class ValuePrinter {
 public:
  explicit ValuePrinter(Bytes payload) : left_(payload), bytes_max_(JsonBytesMax(payload.size())) {}

  Result<std::string> Run(const Type& type) {
    if (type.kind == Kind::kBytes) {
      PrintBytes(type, Take(left_.size()));
    } else {
      Print(type, 0);
    }
    if (!exceeded()) return std::move(out_);
    return Fail(ErrorCode::kInvalidArgument,
                too_deep_ ? fmt::format("the value is more than {} levels deep", kValueDepthMax)
                          : fmt::format("the value takes more than {} bytes as JSON", bytes_max_));
  }

 private:
  bool exceeded() const { return too_deep_ || out_.size() > bytes_max_; }

  void Print(const Type& type, std::size_t depth) {
    too_deep_ |= depth > kValueDepthMax;
    if (exceeded()) return;
    switch (type.kind) {
      case Kind::kNull:
        return Append("null");
      case Kind::kBoolean:
        return Append(Take(1)[0] != 0 ? "true" : "false");
      case Kind::kInt:
      case Kind::kLong:
        return Append(std::to_string(TakeLong()));
      case Kind::kFloat:
        return Append(RealToJson(std::bit_cast<float>(TakeBits<std::uint32_t>())));
      case Kind::kDouble:
        return Append(RealToJson(std::bit_cast<double>(TakeBits<std::uint64_t>())));
      case Kind::kBytes:
        return PrintBytes(type, Take(TakeSize()));
      case Kind::kString:
        return AppendJsonString(out_, Take(TakeSize()));
      case Kind::kEnum:
        return AppendJsonString(out_, type.symbols[TakeSize()]);
      case Kind::kFixed:
        return PrintBytes(type, Take(type.size));
      case Kind::kRecord:
        return PrintRecord(type, depth);
      case Kind::kArray:
      case Kind::kMap:
        return PrintBlocks(type, depth);
      case Kind::kUnion:
        return PrintBranch(*type.branches[TakeSize()], depth);
    }
  }

  void PrintRecord(const Type& type, std::size_t depth) {
    out_ += '{';
    for (const Field& field : type.fields) {
      if (&field != type.fields.data()) out_ += ',';
      PrintKey(field.name);
      Print(*field.type, depth + 1);
      if (exceeded()) return;
    }
    out_ += '}';
  }

  void PrintBlocks(const Type& type, std::size_t depth) {
    const bool is_map = type.kind == Kind::kMap;
    out_ += is_map ? '{' : '[';
    bool first = true;
    while (std::int64_t count = TakeLong()) {
      if (count < 0) TakeLong();  // the block's size
      for (count = std::abs(count); count > 0; --count) {
        if (!std::exchange(first, false)) out_ += ',';
        if (is_map) PrintKey(Take(TakeSize()));
        Print(*type.items, depth + 1);
        if (exceeded()) return;
      }
    }
    out_ += is_map ? '}' : ']';
  }

  void PrintBranch(const Type& branch, std::size_t depth) {
    if (branch.kind == Kind::kNull) return Append("null");
    out_ += '{';
    PrintKey(branch.Label());
    Print(branch, depth);
    out_ += '}';
  }

  void PrintBytes(const Type& type, std::string_view bytes) {
    if (!IsDecimal(type)) return PrintCodePoints(bytes);
    if (type.decimal) {
      if (const auto number = DecimalToJson(bytes, *type.decimal)) return Append(*number);
    }
    out_ += '{';
    PrintKey(kRawBytesMember);
    PrintCodePoints(bytes);
    out_ += '}';
  }

  // Each byte is the character with that code point.
  void PrintCodePoints(std::string_view bytes) {
    constexpr std::string_view kHexDigits = "0123456789ABCDEF";
    out_ += '"';
    for (const char c : bytes) {
      const auto byte = static_cast<unsigned char>(c);
      if (byte < ' ' || byte > '~') {
        out_.append("\\u00").append({kHexDigits[byte >> 4], kHexDigits[byte & 15]});
        continue;
      }
      if (c == '"' || c == '\\') out_ += '\\';
      out_ += c;
    }
    out_ += '"';
  }

  void PrintKey(std::string_view name) {
    AppendJsonString(out_, name);
    out_ += ':';
  }

  void Append(std::string_view text) { out_ += text; }

  std::string_view Take(std::size_t size) {
    const Bytes taken = left_.first(size);
    left_ = left_.subspan(size);
    return AsText(taken);
  }

  template <class Bits>
  Bits TakeBits() {
    return LoadLe<Bits>(AsBytes(Take(sizeof(Bits))).data());
  }

  std::int64_t TakeLong() {
    std::uint64_t raw = 0;
    for (unsigned shift = 0;; shift += 7) {
      const std::uint64_t byte = TakeBits<std::uint8_t>();
      raw |= (byte & 0x7F) << shift;
      if (byte < 0x80) return FromZigzag(raw);
    }
  }

  std::size_t TakeSize() { return static_cast<std::size_t>(TakeLong()); }

  Bytes left_;
  const std::size_t bytes_max_;
  bool too_deep_ = false;
  std::string out_;
};

}  // namespace

Result<std::string> ToJson(const Type& type, Bytes payload) {
  KRONIKA_TRY(Validate(type, payload, Strings::kUtf8));
  return ValuePrinter(payload).Run(type);
}

}  // namespace kronika::schema::avro
