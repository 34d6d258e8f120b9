// See union_index.h.
#include "schema/json/union_index.h"

#include <algorithm>
#include <numeric>

namespace kronika::schema::json {
namespace {

// Up to this many alternatives, a table costs more than it saves.
constexpr std::size_t kUnindexedAlternativesMax = 8;

}  // namespace

std::vector<std::size_t> UnionIndex::Candidates(const ValueSet& writer, const Node& reader) {
  std::vector<const Positions*> fewest;
  std::size_t fewest_count = reader.operands.size();
  const auto try_discriminator = [&](Discriminator discriminator) {
    if (fewest_count <= kUnindexedAlternativesMax || !workspace_.budget.Spend(1)) return;
    const auto literals = (discriminator ? writer.Property(*discriminator) : writer).Literals();
    if (!literals) return;
    const Table& table = TableOf(reader, discriminator);
    std::vector<const Positions*> lists = {&table.without_constants};
    for (const Literal* literal : *literals) {
      const auto found = table.by_constant.find(literal->key);
      if (found != table.by_constant.end()) lists.push_back(&found->second);
    }
    std::size_t count = 0;
    for (const Positions* list : lists) count += list->size();
    if (count >= fewest_count) return;
    fewest = std::move(lists);
    fewest_count = count;
  };
  try_discriminator(std::nullopt);
  for (const Node* node : writer.nodes()) {
    if (writer.types() != kObject) break;
    for (const std::string_view name : node->required) try_discriminator(name);
  }
  workspace_.budget.Spend(fewest_count / 16);
  Positions out(fewest.empty() ? reader.operands.size() : 0);
  std::iota(out.begin(), out.end(), 0);
  for (const Positions* list : fewest) out.insert(out.end(), list->begin(), list->end());
  if (fewest.empty()) return out;
  std::ranges::sort(out);
  out.erase(std::ranges::unique(out).begin(), out.end());
  return out;
}

const UnionIndex::Table& UnionIndex::TableOf(const Node& reader, Discriminator discriminator) {
  const auto [entry, added] = tables_.try_emplace({&reader, discriminator});
  Table& table = entry->second;
  for (std::size_t i = 0; added && i < reader.operands.size(); ++i) {
    const ValueSet values = ValueSet(workspace_).With(reader.operands[i]);
    const auto literals = (discriminator ? values.Property(*discriminator) : values).Literals();
    if (!workspace_.budget.Spend(1 + (literals ? 3 * literals->size() : 0))) break;
    if (!literals) {
      table.without_constants.push_back(i);
      continue;
    }
    for (const Literal* literal : *literals) table.by_constant[literal->key].push_back(i);
  }
  return table;
}

}  // namespace kronika::schema::json
