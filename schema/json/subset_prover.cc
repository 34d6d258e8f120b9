// See subset_prover.h.
#include "schema/json/subset_prover.h"

#include <fmt/format.h>

#include <bit>

#include "schema/json/container_rules.h"
#include "schema/json/scalar_rules.h"

namespace kronika::schema::json {
namespace {

constexpr std::size_t kNestedGoalsMax = 400;  // bounds the stack
constexpr std::size_t kStepsPerGoal = 12;

}  // namespace

Findings SubsetProver::Check(const ValueSet& writer, const Node* reader) {
  if (reader == nullptr || writer.types() == 0) return {};
  if (depth_ == kNestedGoalsMax) workspace_.budget.Exhaust();
  if (!workspace_.budget.Spend(kStepsPerGoal + writer.nodes().size())) return {};
  const auto [result, added] =
      results_.try_emplace({reader, writer.types(), writer.literal(), writer.nodes()});
  if (!added) return result->second;
  const std::size_t older = assumed_.size();
  assumed_.push_back(result);
  ++depth_;
  Findings found = Prove(writer, *reader);
  --depth_;
  if (found.empty()) return found;
  for (; assumed_.size() > older + 1; assumed_.pop_back()) results_.erase(assumed_.back());
  assumed_.pop_back();
  result->second = found;
  return found;
}

// Splits the writer's values into cases, and checks each by itself.
Findings SubsetProver::Prove(const ValueSet& writer, const Node& reader) {
  for (const Node* node : writer.nodes()) {
    if (equality_.AreEqual(*node, reader)) return {};
  }
  const ValueSet values = writer.Narrowed(0);
  Findings found;
  if (values.types() == 0) return found;
  if (const Node* open = values.OpenUnion()) {
    for (const Node* alternative : open->operands) {
      if (!Continues(found)) break;
      found.Add(Check(values.With(alternative), &reader));
    }
  } else if (const auto literals = values.literal() ? std::nullopt : values.Literals()) {
    for (const Literal* literal : *literals) {
      if (!Continues(found)) break;
      found.Add(Check(values.With(*literal), &reader));
    }
  } else {
    found = CheckKeywords(values, reader);
  }
  return found;
}

Findings SubsetProver::CheckKeywords(const ValueSet& writer, const Node& reader) {
  if (reader.is_union()) return CheckUnion(writer, reader);
  if (reader.kind == Node::Kind::kNot) return CheckNot(writer, reader);
  if (reader.kind == Node::Kind::kIf) return CheckIf(writer, reader);
  Findings found = CheckTypes(writer, reader);
  const ValueSet accepted = writer.OfTypes(reader.types);
  if (accepted.types() == 0) return found;
  if (!reader.opaque.empty()) {
    found.Add({"SCHEMA_NOT_COMPARABLE", reader,
               fmt::format("a subschema with {:.200} is only compatible if it is unchanged",
                           reader.opaque)});
  }
  found.Add(CheckScalars(accepted, reader, workspace_));
  if ((accepted.types() & kArray) != 0)
    found.Add(CheckArrays(accepted.OfTypes(kArray), reader, *this));
  if ((accepted.types() & kObject) != 0)
    found.Add(CheckObjects(accepted.OfTypes(kObject), reader, *this));
  for (const Node* part : reader.all_of) {
    if (!Continues(found)) break;
    found.Add(Check(accepted, part));
  }
  return found;
}

Findings SubsetProver::CheckUnion(const ValueSet& writer, const Node& reader) {
  Findings found;
  if (!std::has_single_bit(writer.types())) {
    for (Types rest = writer.types(); rest != 0; rest &= rest - 1)
      found.Add(Check(writer.OfTypes(rest & -rest), &reader));
    return found;
  }
  const std::vector<std::size_t> candidates = unions_.Candidates(writer, reader);
  // An unchanged alternative is found without comparing the others in depth.
  for (const std::size_t i : candidates) {
    if (!Continues(found)) break;
    for (const Node* node : writer.nodes()) {
      if (equality_.AreEqual(*node, *reader.operands[i]))
        return CheckOnlyMatch(writer, reader, i, candidates);
    }
  }
  std::size_t overlapping = 0;
  for (const std::size_t i : candidates) {
    if (!Continues({})) break;
    if (writer.With(reader.operands[i]).Narrowed(1).types() == 0) continue;
    found = Check(writer, reader.operands[i]);
    if (found.empty()) return CheckOnlyMatch(writer, reader, i, candidates);
    ++overlapping;
  }
  if (overlapping == 1) return found;  // it is clear which alternative was meant
  if (writer.IsEmpty()) return {};
  return {"SUM_TYPE_NARROWED", reader,
          fmt::format("no alternative of the reader's schema accepts {} that the writer's allows",
                      DescribeValues(writer))};
}

Findings SubsetProver::CheckOnlyMatch(const ValueSet& writer, const Node& reader, std::size_t match,
                                      const std::vector<std::size_t>& candidates) {
  if (reader.kind == Node::Kind::kAnyOf || lenient()) return {};
  for (const std::size_t i : candidates) {
    if (!Continues({})) break;
    if (i == match || Excludes(writer, *reader.operands[i])) continue;
    return {"COMBINED_TYPE_SUBSCHEMAS_CHANGED", reader,
            fmt::format("a value of the writer's schema may match both the alternatives {} and {}, "
                        "which oneOf refuses; use anyOf, or a required const in each",
                        std::min(match, i), std::max(match, i))};
  }
  return {};
}

// Whether no value of the writer matches `other`.
bool SubsetProver::Excludes(const ValueSet& writer, const Node& other) {
  const ValueSet both = writer.With(&other);
  if (both.IsEmpty()) return true;
  const ValueSet others = ValuesOf(&other).OfTypes(writer.types());
  for (const Node* node : writer.nodes()) {
    if (node->kind == Node::Kind::kNot && Holds(others, node->operands[0])) return true;
    if (node->kind != Node::Kind::kOneOf) continue;
    // The writer's values match the chosen alternative, and so none of the others.
    const auto chosen =
        std::ranges::find_if(node->operands, [&](auto* n) { return writer.Has(n); });
    if (chosen == node->operands.end()) continue;
    for (const Node* alternative : node->operands) {
      if (alternative != *chosen && Holds(others, alternative)) return true;
    }
  }
  return false;
}

Findings SubsetProver::CheckNot(const ValueSet& writer, const Node& reader) {
  if (Excludes(writer, *reader.operands[0])) return {};
  return {"NOT_TYPE_EXTENDED", reader,
          "the reader's schema may exclude values that the writer's allows"};
}

Findings SubsetProver::CheckIf(const ValueSet& writer, const Node& reader) {
  const Node& condition = *reader.operands[0];
  ValueSet when_met = writer.With(&condition);
  ValueSet otherwise = writer;
  for (const Node* node : writer.nodes()) {
    if (node->kind != Node::Kind::kIf || !equality_.AreEqual(*node->operands[0], condition))
      continue;
    when_met = when_met.With(node->operands[1]);
    otherwise = otherwise.With(node->operands[2]);
  }
  Findings found;
  if (!when_met.IsEmpty()) found = Check(when_met, reader.operands[1]);
  if (!Holds(writer, &condition)) found.Add(Check(otherwise, reader.operands[2]));
  return found;
}

}  // namespace kronika::schema::json
