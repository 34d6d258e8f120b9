// See container_rules.h.
#include "schema/json/container_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "schema/json/subset_prover.h"

namespace kronika::schema::json {
namespace {

bool MeetsContains(const ValueSet& writer, const Node& reader, SubsetProver& prover) {
  const Range& wanted = reader.contains_count;
  bool enough = wanted.min == 0;
  bool few_enough = writer.RangeOf(&Assertions::item_count).max <= wanted.max;
  for (const Node* node : writer.nodes()) {
    if (node->contains == nullptr) continue;
    enough = enough || (node->contains_count.min >= wanted.min &&
                        prover.Holds(prover.ValuesOf(node->contains), reader.contains));
    few_enough = few_enough || (node->contains_count.max <= wanted.max &&
                                prover.Holds(prover.ValuesOf(reader.contains), node->contains));
  }
  return enough && few_enough;
}

Findings CheckItem(const ValueSet& writer, const Node& reader, std::size_t index,
                   SubsetProver& prover) {
  const Node* accepted = ItemNode(reader, index);
  const ValueSet sent = writer.Item(index);
  Findings found = prover.Check(sent, accepted);
  if (found.empty()) return found;
  if (accepted->types == 0) {
    return {
        sent.nodes().empty() ? "ADDITIONAL_ITEMS_REMOVED"
                             : "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL",
        reader,
        fmt::format("the reader's schema accepts no item {}, but the writer's allows one", index)};
  }
  if (!sent.nodes().empty() || index >= reader.prefix_items.size()) return found;
  return {"ITEM_ADDED_TO_OPEN_CONTENT_MODEL", *accepted,
          fmt::format("the writer's schema allows any value as the item {}", index)};
}

class ObjectComparison {
 public:
  ObjectComparison(const ValueSet& writer, const Node& reader, SubsetProver& prover)
      : writer_(writer), reader_(reader), prover_(prover) {}

  Findings Run() {
    std::set<std::string_view> written;
    for (const Node* node : writer_.nodes()) {
      if (!prover_.workspace().budget.Spend(node->properties.size())) return {};
      for (const auto& [name, property] : node->properties) written.insert(name);
    }
    for (const std::string_view name : reader_.required) {
      if (Continues()) CheckRequired(name, written.contains(name));
    }
    for (const auto& [name, property] : reader_.properties) {
      if (Continues())
        CheckProperty(name, {.by_reader = true, .by_writer = written.erase(name) > 0});
    }
    for (const std::string_view name : written) {
      if (Continues()) CheckProperty(name, {.by_reader = false, .by_writer = true});
    }
    for (const auto& [pattern, accepted] : reader_.pattern_properties) {
      if (Continues()) CheckUndeclared(Pattern{pattern}, *accepted);
    }
    if (reader_.other_properties != nullptr)
      CheckUndeclared(std::nullopt, *reader_.other_properties);
    CheckNames();
    CheckDependencies();
    return std::move(found_);
  }

 private:
  struct Declared {
    bool by_reader;
    bool by_writer;
  };

  bool Continues() { return prover_.Continues(found_); }
  bool MaySend(std::string_view name) { return writer_.Property(name).Narrowed(0).types() != 0; }

  void CheckRequired(std::string_view name, bool writer_declares) {
    if (writer_.Requires(name)) return;
    const auto declared = reader_.properties.find(name);
    const Node& where = declared == reader_.properties.end() ? reader_ : *declared->second;
    if (prover_.lenient() && &where != &reader_ && where.has_default) return;
    found_.Add(
        {writer_declares || MaySend(name) ? "REQUIRED_ATTRIBUTE_ADDED"
                                          : "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL",
         where,
         fmt::format("the reader's schema requires the property {:.100}, but the writer's does not",
                     name)});
  }

  void CheckProperty(std::string_view name, Declared declared) {
    if (prover_.lenient() && !(declared.by_reader && declared.by_writer)) return;
    const ValueSet sent = writer_.Property(name);
    for (const Node* accepted :
         PropertyNodes(reader_, name, Doubt::kMoreConstraints, prover_.workspace().patterns)) {
      const Findings found = prover_.Check(sent, accepted);
      if (found.empty()) continue;
      if (declared.by_reader && declared.by_writer) {
        found_.Add(found);
      } else if (declared.by_reader) {
        ReportAdded(name, sent, *accepted);
      } else {
        ReportRemoved(name, *accepted);
      }
    }
  }

  void ReportAdded(std::string_view name, const ValueSet& sent, const Node& accepted) {
    const bool open = sent.nodes().empty() || sent.types() == kAllTypes;
    found_.Add(
        {open ? "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"
              : "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
         accepted,
         fmt::format("the writer's schema does not declare the property {:.100}, so its records "
                     "may have other values there; the LENIENT compatibilityPolicy allows this",
                     name)});
  }

  void ReportRemoved(std::string_view name, const Node& accepted) {
    found_.Add(
        {accepted.types == 0 ? "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"
                             : "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
         accepted,
         fmt::format("the reader's schema does not declare the property {:.100}, and refuses "
                     "the writer's values as an undeclared one",
                     name)});
  }

  // The properties that neither schema declares: those whose names match one of the reader's
  // patterns, or those that match none. It is enough if one of the writer's nodes keeps them in.
  void CheckUndeclared(std::optional<Pattern> pattern, const Node& accepted) {
    const auto is_restricted = [](const Node* node) {
      return node != nullptr && (node->types != kAllTypes || !node->all_of.empty());
    };
    if (prover_.lenient() && accepted.types == 0) return;
    if (prover_.Holds(writer_.Everything(), &accepted)) return;
    bool restricted = false;
    for (const Node* node : writer_.nodes()) {
      if (!Continues() || KeepsUndeclared(*node, pattern, accepted)) return;
      restricted =
          restricted || is_restricted(node->other_properties) || !node->pattern_properties.empty();
    }
    if (prover_.lenient() && !restricted) return;
    found_.Add(
        {accepted.types == 0 ? "ADDITIONAL_PROPERTIES_REMOVED" : "ADDITIONAL_PROPERTIES_NARROWED",
         accepted, "the writer's schema allows undeclared properties that the reader's refuses"});
  }

  bool KeepsUndeclared(const Node& writer, std::optional<Pattern> pattern, const Node& accepted) {
    const auto fits = [&](const Node* sent) {
      return prover_.Holds(prover_.ValuesOf(sent), &accepted);
    };
    if (pattern) {
      const auto same = writer.pattern_properties.find(pattern->text);
      if (same != writer.pattern_properties.end()) return fits(same->second);
    }
    for (const auto& [other, sent] : writer.pattern_properties) {
      const bool applies =
          pattern ? MayOverlap(*pattern, {other}) : !reader_.pattern_properties.contains(other);
      if (!Continues() || (applies && !fits(sent))) return false;
    }
    return fits(writer.other_properties) ||
           (prover_.lenient() && !writer.other_properties && !writer.pattern_properties.empty());
  }

  void CheckNames() {
    if (reader_.property_names == nullptr) return;
    ValueSet names = writer_.Everything().OfTypes(kString);
    for (const Node* node : writer_.nodes()) names = names.With(node->property_names);
    found_.Add(prover_.Check(names, reader_.property_names));
  }

  bool SendsTogether(std::string_view name, std::string_view other) {
    return name == other || writer_.Requires(other) ||
           std::ranges::any_of(writer_.nodes(), [&](const Node* node) {
             const auto found = node->dependent_required.find(name);
             return found != node->dependent_required.end() && found->second.contains(other);
           });
  }

  void CheckDependencies() {
    for (const auto& [name, others] : reader_.dependent_required) {
      if (!Continues() || !MaySend(name)) continue;
      for (const std::string_view other : others) {
        if (!Continues() || SendsTogether(name, other)) continue;
        found_.Add(
            {"DEPENDENCY_ARRAY_EXTENDED", reader_,
             fmt::format("with the property {:.100} the reader's schema requires {:.100}, but the "
                         "writer's does not",
                         name, other)});
      }
    }
    for (const auto& [name, accepted] : reader_.dependent_schemas) {
      if (!Continues() || !MaySend(name)) continue;
      ValueSet sent = writer_;
      for (const Node* node : writer_.nodes()) {
        const auto found = node->dependent_schemas.find(name);
        if (found != node->dependent_schemas.end()) sent = sent.With(found->second);
      }
      found_.Add(prover_.Check(sent, accepted));
    }
  }

  const ValueSet& writer_;
  const Node& reader_;
  SubsetProver& prover_;
  Findings found_;
};

}  // namespace

Findings CheckArrays(const ValueSet& writer, const Node& reader, SubsetProver& prover) {
  const Number count_max = writer.RangeOf(&Assertions::item_count).max;
  std::size_t listed = reader.prefix_items.size();
  for (const Node* node : writer.nodes()) listed = std::max(listed, node->prefix_items.size());
  Findings found;
  // The last index stands for all that follow.
  for (std::size_t i = 0; i <= listed && i < count_max && prover.Continues(found); ++i)
    found.Add(CheckItem(writer, reader, i, prover));
  if (reader.unique_items && count_max > 1 &&
      std::ranges::none_of(writer.nodes(), [](const Node* node) { return node->unique_items; })) {
    found.Add({"UNIQUE_ITEMS_ADDED", reader,
               "the reader's schema requires unique items, but the writer's does not"});
  }
  if (reader.contains != nullptr && !MeetsContains(writer, reader, prover)) {
    found.Add({"CONTAINS_NARROWED", *reader.contains,
               "the writer's schema allows arrays without the required number of such items"});
  }
  return found;
}

Findings CheckObjects(const ValueSet& writer, const Node& reader, SubsetProver& prover) {
  return ObjectComparison(writer, reader, prover).Run();
}

}  // namespace kronika::schema::json
