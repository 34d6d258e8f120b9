// See payload_validator.h. Valijson's schema parser is not used, since it knows only the drafts up
// to 7 and skips what it does not know. Its constraints are built from our nodes instead.
//
// Every subschema that the library is given holds one constraint, a Descent. That leads back to
// Evaluate(), which counts the steps and the depth, and applies the node's keywords one by one.
#include "schema/json/payload_validator.h"

#define VALIJSON_USE_EXCEPTIONS 1  // or else it aborts

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <valijson/validator.hpp>

#include "base/text/utf8.h"
#include "schema/json/ecma_pattern.h"
#include "schema/json/exact_rules.h"
#include "schema/json/valijson_adapter.h"

namespace kronika::schema::json {

struct KeywordCheck {
  std::string problem;  // what a failure means; if empty, the library words it
  std::size_t steps = 1;
  bool applies_subschemas = false;  // and fails only if one does, whose failure then says more
  // One of these two is set.
  std::unique_ptr<valijson::Subschema> constraint = nullptr;
  std::function<bool(const Instance&)> rule = nullptr;
};

namespace {

namespace vj = valijson::constraints;

constexpr std::size_t kSubschemaDepthMax = 600;
constexpr std::size_t kStepsPerPayload = 10'000;
constexpr std::size_t kStepsPerSubschema = 8;
constexpr std::size_t kStepsPerPayloadByte = 256;
constexpr std::size_t kValidationStepsMax = 20'000'000;

struct CompiledNode {
  valijson::Subschema entry;  // by which the library's constraints refer to it
  std::vector<KeywordCheck> checks;
};

bool Passes(const KeywordCheck& check, const Instance& instance) {
  return check.rule ? check.rule(instance)
                    : valijson::Validator().validate(*check.constraint, instance, nullptr);
}

bool Evaluate(const CompiledNode& node, const Instance& instance) {
  Validation& validation = instance.validation();
  if (validation.depth >= kSubschemaDepthMax) validation.steps_left = 0;
  if (!validation.Spend(1)) return false;
  const Validation::Failure earlier = validation.failure;
  ++validation.depth;
  const bool valid = std::ranges::all_of(node.checks, [&](const KeywordCheck& check) {
    validation.failure = {};
    if (!validation.Spend(check.steps + instance.json().text().size() / kBytesPerStep))
      return false;
    if (Passes(check, instance)) return true;
    if (!check.applies_subschemas || validation.failure.check == nullptr)
      validation.failure = {&instance.json(), &check};
    return false;
  });
  --validation.depth;
  if (valid) validation.failure = earlier;
  return valid;
}

class Descent final : public vj::PolyConstraint {
 public:
  explicit Descent(const CompiledNode& node) : node_(&node) {}

  // The library's `propertyNames`, which would pass another adapter, is not used.
  bool validate(const valijson::adapters::Adapter& target, const std::vector<std::string>&,
                valijson::ValidationResults*) const override {
    return Evaluate(*node_, static_cast<const Instance&>(target));
  }

 private:
  Constraint* cloneInto(void* place) const override { return new (place) Descent(*node_); }
  std::size_t sizeOf() const override { return sizeof(Descent); }

  const CompiledNode* node_;
};

bool Matches(const Regex& regex, std::string_view text, Validation& validation) {
  const auto program_size = static_cast<std::size_t>(regex->ProgramSize());
  return validation.Spend(1 + text.size() * program_size / 256) &&
         re2::RE2::PartialMatch({text.data(), text.size()}, *regex);
}

// `patternProperties` with `additionalProperties`. The library would match with std::regex, which
// takes exponential time and overflows the stack.
struct PatternedProperties {
  bool operator()(const Instance& instance) const {
    Validation& validation = instance.validation();
    return std::ranges::all_of(instance.json().members(), [&](const JsonMember& member) {
      const Instance value(member.value, validation);
      bool is_declared = declared.contains(member.name);
      for (const auto& [regex, node] : patterns) {
        if (!Matches(regex, member.name, validation)) continue;
        if (!Evaluate(*node, value)) return false;
        is_declared = true;
      }
      return validation.Spend(1) && (is_declared || others == nullptr || Evaluate(*others, value));
    });
  }

  std::set<std::string> declared;
  std::vector<std::pair<Regex, const CompiledNode*>> patterns;
  const CompiledNode* others = nullptr;
};

// Empty if all of the node can be checked.
std::string UncheckedPart(const Node& node) {
  if (node.draft == Draft::kUnknown) return "$schema names an unknown draft";
  if (!node.opaque.empty()) return fmt::format("{:.200} is not supported here", node.opaque);
  if (node.contains != nullptr && node.contains_count != Range{.min = 1})
    return "minContains and maxContains are not supported";
  // The library keeps names as C strings.
  bool has_zero = false;
  const auto note = [&](std::string_view name) { has_zero = has_zero || name.contains('\0'); };
  std::ranges::for_each(node.required, note);
  for (const auto& [name, child] : node.properties) note(name);
  for (const auto& [name, child] : node.dependent_schemas) note(name);
  for (const auto& [name, names] : node.dependent_required) {
    note(name);
    std::ranges::for_each(names, note);
  }
  return has_zero ? "the name of a property contains U+0000" : "";
}

// Turns the keywords of one node into checks.
class NodeCompiler {
 public:
  // `all` has an element for each node, and then one without checks.
  NodeCompiler(const Node& node, std::deque<CompiledNode>& all, PatternCompiler& patterns)
      : node_(node), all_(all), patterns_(patterns), checks_(all[node.index].checks) {}

  Status Run() {
    if (std::string part = UncheckedPart(node_); !part.empty())
      return Fail(ErrorCode::kUnsupported, std::move(part));
    AddTypes();
    AddLiterals();
    AddNumbers();
    AddCounts(node_.length, &vj::MinLengthConstraint::setMinLength,
              &vj::MaxLengthConstraint::setMaxLength);
    AddCounts(node_.item_count, &vj::MinItemsConstraint::setMinItems,
              &vj::MaxItemsConstraint::setMaxItems);
    AddCounts(node_.property_count, &vj::MinPropertiesConstraint::setMinProperties,
              &vj::MaxPropertiesConstraint::setMaxProperties);
    KRONIKA_TRY(AddPattern());
    AddItems();
    AddRequirements();
    KRONIKA_TRY(AddProperties());
    AddCombinations();
    return {};
  }

 private:
  // A null node accepts everything; to the library, a null subschema accepts nothing.
  const valijson::Subschema* Entry(const Node* node) const {
    return &(node != nullptr ? all_[node->index] : all_.back()).entry;
  }

  void Add(const vj::Constraint& constraint, KeywordCheck check = {}) {
    check.constraint = std::make_unique<valijson::Subschema>();
    check.constraint->addConstraint(constraint);
    checks_.push_back(std::move(check));
  }
  void AddApplicator(const vj::Constraint& constraint, std::size_t steps = 1) {
    Add(constraint, {.problem = "a subschema fails", .steps = steps, .applies_subschemas = true});
  }
  void AddRule(std::string problem, std::function<bool(const Instance&)> rule) {
    checks_.push_back({.problem = std::move(problem), .rule = std::move(rule)});
  }

  void AddTypes() {
    if (node_.types == kAllTypes) return;
    if (node_.types == 0)
      return AddRule("the schema allows no value here", [](const Instance&) { return false; });
    vj::TypeConstraint constraint;
    std::vector<std::string_view> names;
    Types left = node_.types;
    for (const auto& [name, types] : kTypeNames) {
      if ((left & types) != types) continue;
      left &= static_cast<Types>(~types);
      names.push_back(name);
      constraint.addNamedType(vj::TypeConstraint::jsonTypeFromString(std::string(name)));
    }
    Add(constraint, {.problem = fmt::format("the type must be {}", fmt::join(names, " or "))});
    if (node_.draft != Draft::k4 || (node_.types & kNumber) != kInteger) return;
    AddRule("in draft 4, an integer has no fraction or exponent", [](const Instance& instance) {
      return !instance.isNumber() ||
             instance.json().text().find_first_of(".eE") == std::string::npos;
    });
  }

  void AddLiterals() {
    if (!node_.literals) return;
    std::vector<std::string> keys;
    for (const Literal& literal : *node_.literals) keys.push_back(literal.key);
    AddRule("the value is not one that enum or const allows",
            [keys = std::move(keys)](const Instance& instance) {
              const std::string key = KeyOf(instance.json());
              if (!instance.isString()) instance.validation().Spend(key.size());
              return std::ranges::binary_search(keys, key);
            });
  }

  void AddNumbers() {
    if (node_.multiple_of) {
      AddRule(fmt::format("the number must be a multiple of {}", *node_.multiple_of),
              [divisor = DigitsOf(*node_.multiple_of)](const Instance& instance) {
                return !instance.isNumber() || IsMultipleOf(instance.json(), divisor);
              });
    }
    const Range& range = node_.number;
    if (range == Range{}) return;
    const std::string problem =
        fmt::format("the number must be in {}{}, {}{}", range.min_excluded ? '(' : '[', range.min,
                    range.max, range.max_excluded ? ')' : ']');
    if (!SuitsDoubles(range.min) || !SuitsDoubles(range.max)) {
      return AddRule(problem, [range](const Instance& instance) {
        return !instance.isNumber() || IsInRange(instance.json(), range);
      });
    }
    vj::MinimumConstraint min;
    min.setMinimum(static_cast<double>(range.min));
    min.setExclusiveMinimum(range.min_excluded);
    if (range.min != -kUnbounded) Add(min, {.problem = problem});
    vj::MaximumConstraint max;
    max.setMaximum(static_cast<double>(range.max));
    max.setExclusiveMaximum(range.max_excluded);
    if (range.max != kUnbounded) Add(max, {.problem = problem});
  }

  template <class Min, class Max>
  void AddCounts(const Range& range, void (Min::*set_min)(std::uint64_t),
                 void (Max::*set_max)(std::uint64_t)) {
    constexpr Number kCountMax = 0x1p62L;
    Min min;
    (min.*set_min)(static_cast<std::uint64_t>(std::min(range.min, kCountMax)));
    if (range.min > 0) Add(min);
    Max max;
    (max.*set_max)(static_cast<std::uint64_t>(std::min(range.max, kCountMax)));
    if (range.max != kUnbounded) Add(max);
  }

  Status AddPattern() {
    if (!node_.pattern) return {};
    KRONIKA_ASSIGN(const Regex regex, patterns_.Compile(*node_.pattern));
    AddRule(fmt::format("the string must match the pattern {:.100}", *node_.pattern),
            [regex](const Instance& instance) {
              return !instance.isString() ||
                     Matches(regex, instance.json().text(), instance.validation());
            });
    return {};
  }

  void AddItems() {
    if (!node_.prefix_items.empty()) {
      vj::LinearItemsConstraint items;
      for (const Node* item : node_.prefix_items) items.addItemSubschema(Entry(item));
      items.setAdditionalItemsSubschema(Entry(node_.other_items));
      AddApplicator(items);
    } else if (node_.other_items != nullptr) {
      vj::SingularItemsConstraint items;
      items.setItemsSubschema(Entry(node_.other_items));
      AddApplicator(items);
    }
    if (node_.contains != nullptr) {
      vj::ContainsConstraint contains;
      contains.setSubschema(Entry(node_.contains));
      Add(contains, {.problem = "no item matches the schema of contains"});
    }
    if (!node_.unique_items) return;
    AddRule("the items must be unique", [](const Instance& instance) {
      std::size_t bytes = 0;
      const bool unique = HasUniqueItems(instance.json(), bytes);
      return instance.validation().Spend(bytes) && unique;
    });
  }

  static std::size_t StepsOf(std::string_view name) { return 1 + name.size() / kBytesPerStep; }

  void AddRequirements() {
    vj::RequiredConstraint required;
    std::size_t steps = 0;
    for (const std::string_view name : node_.required) {
      required.addRequiredProperty(std::string(name));
      steps += StepsOf(name);
    }
    if (steps > 0) Add(required, {.problem = "", .steps = std::exchange(steps, 0)});
    vj::DependenciesConstraint lists;
    for (const auto& [name, names] : node_.dependent_required) {
      lists.addPropertyDependencies(std::string(name),
                                    std::vector<std::string>(names.begin(), names.end()));
      steps += StepsOf(name);
      for (const std::string_view other : names) steps += StepsOf(other);
    }
    if (steps > 0) Add(lists, {.problem = "", .steps = std::exchange(steps, 0)});
    vj::DependenciesConstraint schemas;
    for (const auto& [name, child] : node_.dependent_schemas) {
      schemas.addSchemaDependency(std::string(name), Entry(child));
      steps += StepsOf(name);
    }
    if (steps > 0) AddApplicator(schemas, steps);
  }

  Status AddProperties() {
    if (node_.property_names != nullptr) {
      AddRule("the name of a property does not match propertyNames",
              [names = &all_[node_.property_names->index]](const Instance& instance) {
                return std::ranges::all_of(
                    instance.json().members(), [&](const JsonMember& member) {
                      instance.validation().Spend(StepsOf(member.name));
                      return Evaluate(*names, {Json::String(member.name), instance.validation()});
                    });
              });
    }
    const bool has_patterns = !node_.pattern_properties.empty();
    vj::PropertiesConstraint properties;
    std::size_t steps = 1;
    for (const auto& [name, child] : node_.properties) {
      properties.addPropertySubschema(std::string(name), Entry(child));
      steps += StepsOf(name);
    }
    properties.setAdditionalPropertiesSubschema(
        Entry(has_patterns ? nullptr : node_.other_properties));
    if (steps > 1 || node_.other_properties != nullptr) AddApplicator(properties, steps);
    if (!has_patterns) return {};
    PatternedProperties patterned;
    for (const auto& [name, child] : node_.properties) patterned.declared.emplace(name);
    for (const auto& [pattern, child] : node_.pattern_properties) {
      KRONIKA_ASSIGN(const Regex regex, patterns_.Compile(pattern));
      patterned.patterns.emplace_back(regex, &all_[child->index]);
    }
    if (node_.other_properties != nullptr) patterned.others = &all_[node_.other_properties->index];
    AddRule("a subschema fails", std::move(patterned));
    checks_.back().applies_subschemas = true;
    return {};
  }

  template <class Constraint>
  Constraint Combination(const std::vector<const Node*>& operands) const {
    Constraint constraint;
    for (const Node* operand : operands) constraint.addSubschema(Entry(operand));
    return constraint;
  }

  void AddCombinations() {
    const std::vector<const Node*>& operands = node_.operands;
    switch (node_.kind) {
      case Node::Kind::kPlain:
        if (!node_.all_of.empty()) AddApplicator(Combination<vj::AllOfConstraint>(node_.all_of));
        return;
      case Node::Kind::kAnyOf:
        return Add(Combination<vj::AnyOfConstraint>(operands),
                   {.problem = "the value matches no alternative of anyOf"});
      case Node::Kind::kOneOf:
        return Add(Combination<vj::OneOfConstraint>(operands),
                   {.problem = "the value must match exactly one alternative of oneOf"});
      case Node::Kind::kNot: {
        vj::NotConstraint negation;
        negation.setSubschema(Entry(operands[0]));
        return Add(negation, {.problem = "the value matches the schema of not"});
      }
      case Node::Kind::kIf: {
        vj::ConditionalConstraint conditional;
        conditional.setIfSubschema(Entry(operands[0]));
        conditional.setThenSubschema(Entry(operands[1]));
        conditional.setElseSubschema(Entry(operands[2]));
        return AddApplicator(conditional);
      }
    }
  }

  const Node& node_;
  std::deque<CompiledNode>& all_;
  PatternCompiler& patterns_;
  std::vector<KeywordCheck>& checks_;
};

std::size_t BytesOf(const Node& node, const CompiledNode& compiled) {
  constexpr std::size_t kBytesPerCheck = 400;
  constexpr std::size_t kBytesPerName = 3 * kBytesPerStep;  // and each takes a step
  std::size_t bytes = kBytesPerCheck;
  for (const KeywordCheck& check : compiled.checks)
    bytes += kBytesPerCheck + kBytesPerName * check.steps;
  if (!node.literals) return bytes;
  for (const Literal& literal : *node.literals) bytes += sizeof(std::string) + literal.key.size();
  return bytes;
}

// As in "/lines/2/price". Nothing if `value` is no part of `root`.
std::optional<std::string> PointerTo(const Json* value, const Json& root) {
  if (value == &root) return "";
  for (std::size_t i = 0; i < root.items().size(); ++i) {
    if (const auto rest = PointerTo(value, root.items()[i])) return fmt::format("/{}{}", i, *rest);
  }
  for (const auto& [name, member] : root.members()) {
    if (const auto rest = PointerTo(value, member)) return fmt::format("/{:.100}{}", name, *rest);
  }
  return std::nullopt;
}

std::string DescribeFailure(Validation::Failure failure, const Json& root) {
  std::string problem = failure.check->problem;
  if (problem.empty()) {
    Validation again{.steps_left = kValidationStepsMax};
    valijson::ValidationResults results;
    valijson::Validator().validate(*failure.check->constraint, Instance(*failure.value, again),
                                   &results);
    if (results.numErrors() > 0) problem = results.begin()->description;
  }
  const std::string pointer = PointerTo(failure.value, root).value_or("");
  return ToUtf8(pointer.empty() ? fmt::format("{:.300}", problem)
                                : fmt::format("field {:.300}: {:.300}", pointer, problem));
}

}  // namespace

struct PayloadValidator::Program {
  std::deque<CompiledNode> nodes;  // by Node::index; they point to each other
  std::size_t bytes = 0;
};

std::size_t PayloadValidator::bytes() const {
  return program_->bytes;
}

Result<PayloadValidator> PayloadValidator::Compile(const Nodes& nodes) try {
  auto program = std::make_shared<Program>();
  program->nodes.resize(nodes.size() + 1);
  for (CompiledNode& compiled : program->nodes) compiled.entry.addConstraint(Descent(compiled));
  PatternCompiler patterns;
  for (const Node& node : nodes) {
    const Status compiled = NodeCompiler(node, program->nodes, patterns).Run();
    program->bytes += BytesOf(node, program->nodes[node.index]);
    if (compiled) continue;
    return Fail(ErrorCode::kUnsupported,
                ToUtf8(fmt::format("{:.300}: {}", PathOf(node), compiled.error().text)));
  }
  program->bytes += patterns.bytes();
  return PayloadValidator(std::move(program));
} catch (const std::exception& error) {
  return Fail(ErrorCode::kUnsupported, error.what());
}

Status PayloadValidator::Validate(const Json& value, std::size_t text_bytes) const try {
  const std::size_t steps = kStepsPerPayload + kStepsPerSubschema * program_->nodes.size() +
                            kStepsPerPayloadByte * text_bytes;
  Validation validation{.steps_left = std::min(steps, kValidationStepsMax)};
  const bool valid = Evaluate(program_->nodes.front(), Instance(value, validation));
  if (validation.steps_left == 0) {
    return Fail(
        ErrorCode::kInvalidArgument,
        "the value is too complex to validate; simplify the schema's unions and references");
  }
  if (valid) return {};
  return Fail(ErrorCode::kInvalidArgument, DescribeFailure(validation.failure, value));
} catch (const std::exception& error) {
  return Fail(ErrorCode::kInvalidArgument, fmt::format("the validator failed: {}", error.what()));
}

}  // namespace kronika::schema::json
