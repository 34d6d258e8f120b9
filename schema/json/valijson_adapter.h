// Instance: a value of a payload as Valijson sees it. Only payload_validator.cc includes this.
//
// The library's own adapters round numbers as they parse, and take 1.0 for a fraction. This one
// also carries the state of the validation, and charges it for what the library reads.
//
// One thread. The names of the functions are the library's.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <valijson/internal/basic_adapter.hpp>
#include <valijson/internal/frozen_value.hpp>

#include "schema/decimal_digits.h"
#include "schema/json/node_builder.h"
#include "schema/json_document.h"

namespace kronika::schema::json {

struct KeywordCheck;

// The state of one payload's validation.
struct Validation {
  struct Failure {
    const Json* value = nullptr;
    const KeywordCheck* check = nullptr;
  };

  // False once there are no steps left. Verdicts mean nothing from then on.
  bool Spend(std::size_t steps) {
    steps_left -= std::min(steps, steps_left);
    return steps_left > 0;
  }

  std::size_t steps_left = 0;
  std::size_t depth = 0;  // of subschemas
  Failure failure = {};
};

inline constexpr std::size_t kBytesPerStep = 32;

class Instance;
using InstanceMember = std::pair<std::string, Instance>;

// `Element` is Json for an array, and JsonMember for an object.
template <class Element, class Value>
class InstanceIterator {
 public:
  InstanceIterator(const Element* at, Validation* validation) : at_(at), validation_(validation) {}

  Value operator*() const {
    if constexpr (std::is_same_v<Element, Json>) {
      return Value(*at_, *validation_);
    } else {
      validation_->Spend(at_->name.size() / kBytesPerStep);
      return Value(at_->name, {at_->value, *validation_});
    }
  }
  auto operator->() const { return valijson::adapters::DerefProxy<Value>(**this); }
  bool operator==(const InstanceIterator& other) const { return at_ == other.at_; }
  InstanceIterator& operator++() { return advance(1); }
  InstanceIterator& operator--() { return advance(-1); }
  InstanceIterator operator++(int) { return {at_++, validation_}; }
  InstanceIterator& advance(std::ptrdiff_t count) {
    at_ += count;
    return *this;
  }

 private:
  const Element* at_;
  Validation* validation_;
};

template <class Element, class Value>
struct InstanceRange {
  using const_iterator = InstanceIterator<Element, Value>;

  const_iterator begin() const { return {elements.data(), validation}; }
  const_iterator end() const { return {elements.data() + elements.size(), validation}; }
  std::size_t size() const { return elements.size(); }
  const_iterator find(const std::string& name) const {
    if (elements.empty() || !validation->Spend(size() * (1 + name.size() / 256) / 8)) return end();
    return {std::to_address(std::ranges::find(elements, name, &Element::name)), validation};
  }

  std::span<const Element> elements = {};
  Validation* validation = nullptr;
};

using InstanceArray = InstanceRange<Json, Instance>;
using InstanceObject = InstanceRange<JsonMember, InstanceMember>;

struct InstanceValue {
  static bool hasStrictTypes() { return true; }
  // Only for the constants of a schema.
  static valijson::adapters::FrozenValue* freeze() { valijson::throwNotSupported(); }

  bool isNull() const { return json->is_null(); }
  bool isBool() const { return json->is_bool(); }
  bool isNumber() const { return json->is_number(); }
  bool isDouble() const { return json->is_number(); }
  bool isInteger() const {
    const auto number = isNumber() ? SplitNumber(json->text()) : std::nullopt;
    return number && number->exponent >= 0;
  }
  bool isString() const { return json->is_string(); }
  bool isArray() const { return json->is_array(); }
  bool isObject() const { return json->is_object(); }

  bool getBool(bool& out) const {
    out = json->is_true();
    return isBool();
  }
  bool getDouble(double& out) const {
    if (isNumber()) out = static_cast<double>(NumberOf(*json));
    return isNumber();
  }
  bool getInteger(std::int64_t& out) const {
    out = json->AsInteger().value_or(0);
    return json->AsInteger().has_value();
  }
  // The library only counts the characters, and would stop at U+0000.
  bool getString(std::string& out) const {
    out = json->text();
    std::ranges::replace(out, '\0', ' ');
    return isString();
  }
  bool getArraySize(std::size_t& out) const {
    out = json->items().size();
    return isArray();
  }
  bool getObjectSize(std::size_t& out) const {
    out = json->members().size();
    return isObject();
  }
  opt::optional<InstanceArray> getArrayOptional() const {
    if (!isArray()) return {};
    return InstanceArray{json->items(), validation};
  }
  opt::optional<InstanceObject> getObjectOptional() const {
    if (!isObject()) return {};
    return InstanceObject{json->members(), validation};
  }

  const Json* json;
  Validation* validation;
};

class Instance final
    : public valijson::adapters::BasicAdapter<Instance, InstanceArray, InstanceMember,
                                              InstanceObject, InstanceValue> {
 public:
  // Both outlive the object.
  Instance(const Json& json, Validation& validation)
      : BasicAdapter(InstanceValue{&json, &validation}), value_{&json, &validation} {}

  const Json& json() const { return *value_.json; }
  Validation& validation() const { return *value_.validation; }

 private:
  InstanceValue value_;
};

}  // namespace kronika::schema::json
