// FromJson(); see payload.h.
#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "base/bytes.h"
#include "schema/avro/numbers.h"
#include "schema/avro/payload.h"

namespace kronika::schema::avro {
namespace {

// A union's wrapper doubles the depth.
constexpr JsonLimits kValueLimits{.bytes_max = std::size_t{64} << 20,
                                  .depth_max = 2 * kValueDepthMax + 1};

// Each character up to U+00FF is one byte. `text` is UTF-8.
std::optional<std::string> CodePointsToBytes(std::string_view text) {
  std::string bytes;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto lead = static_cast<unsigned char>(text[i]);
    if (lead > 0xC3) return std::nullopt;
    bytes += lead < 0x80 ? text[i] : static_cast<char>(lead << 6 | (text[++i] & 0x3F));
  }
  return bytes;
}

bool IsRawBytes(const Json& json) {
  return json.members().size() == 1 && json[kRawBytesMember].is_string();
}

bool IsNumberText(std::string_view text) {
  return text.find_first_not_of("0123456789+-.eE") == std::string_view::npos && CheckJson(text);
}

// A consumer sees the float nearest to 0.1 as 0.10000000149, so a double is the better branch.
bool YieldsToDouble(const Type& branch, const Type& parent, const Json& json) {
  return branch.kind == Kind::kFloat && json.is_number() &&
         ReadReal<float>(json) != ReadReal<double>(json) &&
         std::ranges::any_of(parent.branches,
                             [](const Type* other) { return other->kind == Kind::kDouble; });
}

// Whether the branch takes this kind of JSON value at all.
bool IsCandidate(const Type& type, const Json& json) {
  switch (type.kind) {
    case Kind::kNull:
      return json.is_null();
    case Kind::kBoolean:
      return json.is_bool();
    case Kind::kInt:
    case Kind::kLong:
      return json.is_number();
    case Kind::kFloat:
    case Kind::kDouble:
      return json.is_number() || json.text() == "NaN" || json.text() == "Infinity" ||
             json.text() == "-Infinity";
    case Kind::kBytes:
    case Kind::kFixed:
      return json.is_string() || (IsDecimal(type) && (json.is_number() || IsRawBytes(json)));
    case Kind::kString:
    case Kind::kEnum:
      return json.is_string();
    case Kind::kRecord:
    case Kind::kMap:
      return json.is_object();
    case Kind::kArray:
      return json.is_array();
    case Kind::kUnion:
      return true;
  }
  std::unreachable();
}

class ValueEncoder {
 public:
  // Defaults and the attempts at a union's branches cost steps that the input does not pay for.
  explicit ValueEncoder(std::size_t json_bytes) : steps_left_(4'000'000 + 32 * json_bytes) {}

  Result<std::string> Run(const Type& type, const Json& json) {
    const bool unsized = type.kind == Kind::kBytes && IsCandidate(type, json);
    if (unsized ? EncodeBytes(type, json, {}, false) : Encode(type, json, {}))
      return std::move(out_);
    if (steps_left_ > 0) return failure_.path.Failure(failure_.problem);
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the value is more than {} levels deep or too complex; name the "
                            "branches of its unions, as in {{\"string\": \"text\"}}",
                            kValueDepthMax));
  }

 private:
  struct Context {
    std::size_t depth = 0;
    bool in_default = false;   // where a union's value has no wrapper, and a decimal is its bytes
    bool is_inferred = false;  // within a branch that the input has not named

    Context Deeper() const { return {depth + 1, in_default, is_inferred}; }
  };
  struct Failure {
    std::string problem;
    ValuePath path = {};
  };

  bool Encode(const Type& type, const Json& json, Context context) {
    if (context.depth > kValueDepthMax) steps_left_ = 0;
    if (!Spend(1 + json.text().size() + json.members().size())) return false;
    if (!IsCandidate(type, json))
      return Refuse(fmt::format("expected {}, but found {}", type.Label(), Describe(json.kind())));
    switch (type.kind) {
      case Kind::kNull:
        return true;
      case Kind::kBoolean:
        out_ += json.is_true() ? '\1' : '\0';
        return true;
      case Kind::kInt:
      case Kind::kLong:
        return EncodeInteger(type, json);
      case Kind::kFloat:
      case Kind::kDouble:
        return EncodeReal(type, json) && (!context.is_inferred || RequireUnrounded(type, json));
      case Kind::kBytes:
      case Kind::kFixed:
        return EncodeBytes(type, json, context, type.kind == Kind::kBytes);
      case Kind::kString:
        PutSized(json.text());
        return true;
      case Kind::kEnum:
        return EncodeSymbol(type, json.text());
      case Kind::kRecord:
        return EncodeRecord(type, json, context);
      case Kind::kArray:
      case Kind::kMap:
        return EncodeBlocks(type, json, context);
      case Kind::kUnion:
        return EncodeUnion(type, json, context);
    }
    std::unreachable();
  }

  bool EncodeInteger(const Type& type, const Json& json) {
    const auto value = json.AsInteger();
    if (!value || (type.kind == Kind::kInt && !std::in_range<std::int32_t>(*value)))
      return Refuse(fmt::format("{:.100} is not a whole number within the range of {}", json.text(),
                                type.Label()));
    PutLong(*value);
    return true;
  }

  bool EncodeReal(const Type& type, const Json& json) {
    LeWriter bits;
    if (type.kind == Kind::kFloat) {
      if (const auto value = ReadReal<float>(json)) bits.Int(std::bit_cast<std::uint32_t>(*value));
    } else if (const auto value = ReadReal<double>(json)) {
      bits.Int(std::bit_cast<std::uint64_t>(*value));
    }
    out_ += bits.out();
    return !bits.out().empty() ||
           Refuse(fmt::format("{:.100} is outside the range of {}", json.text(), type.Label()));
  }

  bool RequireUnrounded(const Type& type, const Json& json) {
    if (type.kind == Kind::kFloat ? KeepsDigits<float>(json) : KeepsDigits<double>(json))
      return true;
    return Refuse(fmt::format("{:.100} loses digits as a {}; to round it, name the union's branch",
                              json.text(), type.Label()));
  }

  bool EncodeBytes(const Type& type, const Json& json, Context context, bool sized) {
    const bool is_raw = IsRawBytes(json);
    if (IsDecimal(type) && !is_raw && !(context.in_default && json.is_string()))
      return EncodeDecimal(type, json.text(), sized);
    const std::string_view text = is_raw ? json[kRawBytesMember].text() : json.text();
    if (is_raw && !Spend(text.size())) return false;
    const auto bytes = CodePointsToBytes(text);
    if (!bytes) return Refuse("bytes must be a string of the characters U+0000 to U+00FF");
    return PutBytes(type, *bytes, sized);
  }

  bool EncodeDecimal(const Type& type, std::string_view text, bool sized) {
    if (!type.decimal || !IsNumberText(text)) {
      return Refuse(fmt::format("{}; a decimal's bytes are written as {{\"{}\": \"...\"}}",
                                type.decimal ? Excerpt(text) + " is not a number"
                                             : "the precision or scale is invalid or unsupported",
                                kRawBytesMember));
    }
    auto bytes = DecimalFromJson(text, *type.decimal);
    if (!bytes) {
      return Refuse(fmt::format("{:.100} does not fit a decimal with precision {} and scale {}",
                                text, type.decimal->precision, type.decimal->scale));
    }
    if (bytes->size() < type.size) {
      if (!Spend(type.size)) return false;
      bytes->insert(0, type.size - bytes->size(), ((*bytes)[0] & 0x80) != 0 ? '\xFF' : '\0');
    }
    return PutBytes(type, *bytes, sized);
  }

  bool PutBytes(const Type& type, std::string_view bytes, bool sized) {
    if (type.kind == Kind::kFixed && bytes.size() != type.size)
      return Refuse(fmt::format("expected {} bytes, but found {}", type.size, bytes.size()));
    if (sized) PutLong(std::ssize(bytes));
    out_ += bytes;
    return true;
  }

  bool EncodeSymbol(const Type& type, std::string_view symbol) {
    const auto position = type.positions.find(symbol);
    if (position == type.positions.end())
      return Refuse(fmt::format("{} is not a symbol of {}", Excerpt(symbol), type.Label()));
    PutLong(static_cast<std::int64_t>(position->second));
    return true;
  }

  bool EncodeRecord(const Type& type, const Json& json, Context context) {
    if (!Spend(type.fields.size())) return false;
    std::vector<const Json*> values(type.fields.size());
    for (const auto& [name, value] : json.members()) {
      if (const auto position = type.positions.find(name); position != type.positions.end()) {
        values[position->second] = &value;
      } else if (!context.in_default) {
        return Refuse(fmt::format("{} has no field {}", type.Label(), Excerpt(name)));
      }
    }
    for (std::size_t i = 0; i < values.size(); ++i) {
      const Field& field = type.fields[i];
      if (values[i] ? Encode(*field.type, *values[i], context.Deeper())
                    : EncodeDefault(field, context.depth + 1))
        continue;
      failure_.path.PrependField(field.name);
      return false;
    }
    return true;
  }

  bool EncodeDefault(const Field& field, std::size_t depth) {
    const Json* const value = field.default_value;
    if (value == nullptr) return Refuse("it is missing, and has no default");
    const bool is_real = field.type->kind == Kind::kFloat || field.type->kind == Kind::kDouble;
    if (is_real ? Spend(value->text().size()) && EncodeReal(*field.type, *value)
                : Encode(*field.type, *value, {.depth = depth, .in_default = true}))
      return true;
    return Refuse("it is missing, and its default is not a value of its type");
  }

  bool EncodeBlocks(const Type& type, const Json& json, Context context) {
    const std::int64_t count = std::ssize(json.items()) + std::ssize(json.members());
    if (count > 0) PutLong(count);
    for (std::size_t i = 0; i < json.items().size(); ++i) {
      if (Encode(*type.items, json.items()[i], context.Deeper())) continue;
      failure_.path.PrependIndex(i);
      return false;
    }
    for (const auto& [key, value] : json.members()) {
      if (!Spend(key.size())) return false;
      PutSized(key);
      if (Encode(*type.items, value, context.Deeper())) continue;
      failure_.path.PrependKey(key);
      return false;
    }
    PutLong(0);
    return true;
  }

  // The wrapped form has priority. If nothing fits, the first attempt's failure is reported.
  bool EncodeUnion(const Type& type, const Json& json, Context context) {
    if (!Spend(type.branches.size())) return false;
    std::optional<Failure> first_failure;
    const auto attempt = [&](std::size_t branch, const Json& value, bool is_named) {
      constexpr std::size_t kStepsOfFailure = 30;  // It formats a message.
      const std::size_t start = out_.size();
      PutLong(static_cast<std::int64_t>(branch));
      context.is_inferred = !is_named && !context.in_default;
      if (Encode(*type.branches[branch], value, context)) return true;
      Spend(kStepsOfFailure);
      out_.resize(start);
      if (!first_failure) first_failure = std::move(failure_);
      return false;
    };
    const bool may_be_wrapped = !context.in_default && json.members().size() == 1;
    for (std::size_t i = 0; may_be_wrapped && i < type.branches.size(); ++i) {
      const auto& [label, value] = json.members()[0];
      if (type.branches[i]->HasLabel(label) && attempt(i, value, true)) return true;
    }
    for (std::size_t i = 0; i < type.branches.size() && steps_left_ > 0; ++i) {
      if (!context.in_default && YieldsToDouble(*type.branches[i], type, json)) continue;
      if (IsCandidate(*type.branches[i], json) && attempt(i, json, false)) return true;
    }
    if (!first_failure)
      return Refuse(fmt::format("no branch of the union takes {}", Describe(json.kind())));
    failure_ = std::move(*first_failure);
    return false;
  }

  void PutLong(std::int64_t value) {
    auto raw = (static_cast<std::uint64_t>(value) << 1) ^ static_cast<std::uint64_t>(value >> 63);
    for (; raw >= 0x80; raw >>= 7) out_ += static_cast<char>(raw | 0x80);
    out_ += static_cast<char>(raw);
  }

  void PutSized(std::string_view bytes) {
    PutLong(std::ssize(bytes));
    out_ += bytes;
  }

  bool Spend(std::size_t steps) {
    steps_left_ -= std::min(steps, steps_left_);
    return steps_left_ > 0;
  }

  bool Refuse(std::string problem) {
    failure_ = {.problem = std::move(problem)};
    return false;
  }

  std::size_t steps_left_;
  std::string out_;
  Failure failure_;
};

}  // namespace

Result<std::string> FromJson(const Type& type, std::string_view json) {
  KRONIKA_ASSIGN(const Json value, ParseJson(json, kValueLimits));
  KRONIKA_ASSIGN(std::string payload, ValueEncoder(json.size()).Run(type, value));
  // The validator has limits of its own, and what is written must be readable.
  KRONIKA_TRY(Validate(type, AsBytes(payload), Strings::kAnyBytes));
  return payload;
}

}  // namespace kronika::schema::avro
