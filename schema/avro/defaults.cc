// Default values against their types; see defaults.h.
#include "schema/avro/defaults.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "schema/avro/numbers.h"

namespace kronika::schema::avro {
namespace {

// A record's default takes its missing fields from their defaults, and a union tries each branch.
// So a short schema can ask for endless or exponential work.
class DefaultChecker {
 public:
  bool Matches(const Type& type, const Json& value, std::size_t depth) {
    if (depth > kValueDepthMax) steps_left_ = 0;
    if (!Spend(1)) return false;
    switch (type.kind) {
      case Kind::kNull:
        return value.is_null();
      case Kind::kBoolean:
        return value.is_bool();
      case Kind::kInt:
        return value.AsInteger() && std::in_range<std::int32_t>(*value.AsInteger());
      case Kind::kLong:
        return value.AsInteger().has_value();
      case Kind::kFloat:
      case Kind::kDouble:
        return value.is_number();
      case Kind::kBytes:
      case Kind::kString:
      case Kind::kEnum:
      case Kind::kFixed:
        return value.is_string();
      case Kind::kRecord:
        return value.is_object() && std::ranges::all_of(type.fields, [&](const Field& field) {
                 if (!Spend(value.members().size())) return false;
                 const Json* const given = value.Find(field.name);
                 return given != nullptr ? Matches(*field.type, *given, depth + 1)
                                         : HasValidDefault(field, depth + 1);
               });
      case Kind::kArray:
        return value.is_array() && std::ranges::all_of(value.items(), [&](const Json& item) {
                 return Matches(*type.items, item, depth + 1);
               });
      case Kind::kMap:
        return value.is_object() && std::ranges::all_of(value.members(), [&](const auto& member) {
                 return Matches(*type.items, member.value, depth + 1);
               });
      case Kind::kUnion:
        return std::ranges::any_of(type.branches, [&](const Type* branch) {
          return exhausted() || Matches(*branch, value, depth);
        });
    }
    std::unreachable();
  }

  bool HasValidDefault(const Field& field, std::size_t depth) {
    if (field.default_value == nullptr) return false;
    const bool is_real = field.type->kind == Kind::kFloat || field.type->kind == Kind::kDouble;
    if (is_real && field.default_value->is_string())
      return Spend(field.default_value->text().size()) && ReadReal<double>(*field.default_value);
    return Matches(*field.type, *field.default_value, depth);
  }

  bool exhausted() const { return steps_left_ == 0; }

 private:
  bool Spend(std::size_t steps) {
    steps_left_ -= std::min(steps, steps_left_);
    return !exhausted();
  }

  std::size_t steps_left_ = 4'000'000;
};

}  // namespace

Status CheckDefaults(const TypeGraph& graph) {
  DefaultChecker checker;
  for (const Type& type : graph.types) {
    for (const Field& field : type.fields) {
      if (field.default_value == nullptr) continue;
      if (checker.HasValidDefault(field, 0) && !checker.exhausted()) continue;
      const Json& value = *field.default_value;
      const std::string problem =
          checker.exhausted()
              ? "the default contains itself, or is too complex to check"
              : fmt::format("the default is {}, which is not a value of the field's type, {}{}",
                            value.is_string() ? Excerpt(value.text()) : Describe(value.kind()),
                            field.type->Label(),
                            value.is_null() ? "; use a union with \"null\"" : "");
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("field {}.{}: {}", type.Label(), field.name, problem));
    }
  }
  return {};
}

}  // namespace kronika::schema::avro
