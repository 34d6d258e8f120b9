// Schema resolution; see compatibility.h. Resolver decides, and Explainer then walks the pairs of
// types that failed, so trying the branches of a union builds no messages.
#include "schema/avro/compatibility.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace kronika::schema::avro {
namespace {

constexpr std::size_t kComparisonStepsMax = 2'000'000;
constexpr std::size_t kComparisonDepthMax = 1000;
constexpr std::size_t kReasonsMax = 100;

using NamePair = std::pair<FullName, FullName>;

bool IsPromotion(ReaderAndWriter types) {
  const Kind to = types.reader.kind, from = types.writer.kind;
  if (from >= Kind::kInt && to <= Kind::kDouble && from < to) return true;
  return (from == Kind::kString && to == Kind::kBytes) ||
         (from == Kind::kBytes && to == Kind::kString);
}

// Namespaces matter only to aliases. Java ignores an alias in the null namespace, unless the reader
// is in it, too.
bool NamesMatch(ReaderAndWriter types) {
  const auto& [reader, writer] = types;
  if (reader.name.name == writer.name.name) return true;
  return (!writer.name.space.empty() || reader.name.space.empty()) &&
         std::ranges::contains(reader.aliases, writer.name);
}

// By the reader's name and aliases. More than one is an error.
std::vector<const Field*> WriterFields(const Field& field, const Type& writer) {
  std::vector<const Field*> found;
  const auto look_up = [&](std::string_view name) {
    const auto position = writer.positions.find(name);
    if (position != writer.positions.end()) found.push_back(&writer.fields[position->second]);
  };
  look_up(field.name);
  for (const std::string_view alias : field.aliases) look_up(alias);
  return found;
}

std::vector<std::string_view> UnreadableSymbols(ReaderAndWriter types) {
  std::vector<std::string_view> missing;
  if (types.reader.default_symbol) return missing;
  for (const std::string_view symbol : types.writer.symbols) {
    if (!types.reader.positions.contains(symbol)) missing.push_back(symbol);
  }
  return missing;
}

class Resolver {
 public:
  // After exceeded(), every answer is false.
  bool Reads(const Type& reader, const Type& writer) {
    if (depth_ == kComparisonDepthMax) Spend(kComparisonStepsMax);
    if (!Spend(1 + reader.aliases.size())) return false;
    ++depth_;
    const bool reads = Compare(reader, writer);
    --depth_;
    return reads;
  }

  bool Spend(std::size_t steps) {
    steps_ += steps;
    return !exceeded();
  }
  bool exceeded() const { return steps_ > kComparisonStepsMax; }

 private:
  bool Compare(const Type& reader, const Type& writer) {
    if (writer.kind == Kind::kUnion) {
      return std::ranges::all_of(writer.branches,
                                 [&](const Type* branch) { return Reads(reader, *branch); });
    }
    if (reader.kind == Kind::kUnion) {
      return std::ranges::any_of(reader.branches,
                                 [&](const Type* branch) { return Reads(*branch, writer); });
    }
    if (reader.kind != writer.kind) return IsPromotion({reader, writer});
    if (reader.items != nullptr) return Reads(*reader.items, *writer.items);
    if (!reader.is_named()) return true;
    if (!NamesMatch({reader, writer})) return false;
    // A pair that is met again inside itself is assumed to be compatible.
    const auto [verdict, is_new] = verdicts_.emplace(NamePair(reader.name, writer.name), true);
    if (is_new) verdict->second = CompareDefinitions(reader, writer);
    return verdict->second;
  }

  bool CompareDefinitions(const Type& reader, const Type& writer) {
    if (reader.kind == Kind::kFixed) return reader.size == writer.size;
    if (reader.kind == Kind::kEnum)
      return Spend(writer.symbols.size()) && UnreadableSymbols({reader, writer}).empty();
    return std::ranges::all_of(reader.fields, [&](const Field& field) {
      if (!Spend(1 + field.aliases.size())) return false;
      const auto found = WriterFields(field, writer);
      if (found.empty()) return field.default_value != nullptr;
      return found.size() == 1 && Reads(*field.type, *found[0]->type);
    });
  }

  std::map<NamePair, bool> verdicts_;
  std::size_t steps_ = 0;
  std::size_t depth_ = 0;
};

class Explainer {
 public:
  explicit Explainer(std::string root) : path_(std::move(root)) {}

  void Explain(const Type& reader, const Type& writer) {
    if (depth_ == kComparisonDepthMax) resolver_.Spend(kComparisonStepsMax);
    if (reasons_.size() == kReasonsMax || resolver_.Reads(reader, writer) || exceeded()) return;
    ++depth_;
    ExplainFailure(reader, writer);
    --depth_;
  }

  bool exceeded() const { return resolver_.exceeded(); }
  std::vector<Incompatibility> TakeReasons() { return std::move(reasons_); }

 private:
  void ExplainFailure(const Type& reader, const Type& writer) {
    if (writer.kind == Kind::kUnion) {
      for (const Type* branch : writer.branches) Explain(reader, *branch);
    } else if (reader.kind == Kind::kUnion) {
      ExplainUnion(reader, writer);
    } else if (reader.kind != writer.kind) {
      Add("TYPE_MISMATCH", fmt::format("the reader's type {} cannot read the writer's type {}",
                                       reader.Label(), writer.Label()));
    } else if (reader.items != nullptr) {
      Within(reader.kind == Kind::kArray ? "[]" : "{}",
             [&] { Explain(*reader.items, *writer.items); });
    } else if (!NamesMatch({reader, writer})) {
      Add("NAME_MISMATCH",
          fmt::format("the reader's {} is named {}, but the writer's {}; keep the name, or add the "
                      "writer's to the reader's aliases",
                      NameOf(reader.kind), reader.Label(), writer.Label()));
    } else if (explained_.emplace(reader.name, writer.name).second) {
      ExplainDefinitions(reader, writer);
    }
  }

  // The branch that was meant to match has the cause that the user can act on, so that comes first.
  void ExplainUnion(const Type& reader, const Type& writer) {
    for (const Type* branch : reader.branches) {
      if (!resolver_.Spend(1 + branch->aliases.size())) return;
      if (branch->kind == writer.kind && (!writer.is_named() || NamesMatch({*branch, writer})))
        Explain(*branch, writer);
    }
    Add("MISSING_UNION_BRANCH",
        fmt::format("no branch of the reader's union can read the writer's type {}",
                    writer.Label()));
  }

  void ExplainDefinitions(const Type& reader, const Type& writer) {
    if (reader.kind == Kind::kFixed) {
      return Add("FIXED_SIZE_MISMATCH",
                 fmt::format("the fixed {} has {} bytes in the reader, but {} in the writer",
                             reader.Label(), reader.size, writer.size));
    }
    if (reader.kind == Kind::kEnum) {
      constexpr std::size_t kListedMax = 10;
      const auto missing = UnreadableSymbols({reader, writer});
      return Add(
          "MISSING_ENUM_SYMBOLS",
          fmt::format(
              "the reader's enum {} has no default, and lacks the symbols {}{}", reader.Label(),
              fmt::join(std::span(missing).first(std::min(missing.size(), kListedMax)), ", "),
              missing.size() > kListedMax ? " and more" : ""));
    }
    for (const Field& field : reader.fields) {
      if (!resolver_.Spend(1 + field.aliases.size())) return;
      Within(fmt::format(".{}", field.name), [&] { ExplainField(field, writer); });
    }
  }

  void ExplainField(const Field& field, const Type& writer) {
    const auto found = WriterFields(field, writer);
    if (found.size() == 1) return Explain(*field.type, *found[0]->type);
    if (found.size() > 1) {
      Add("AMBIGUOUS_FIELD_ALIAS",
          fmt::format("the name and aliases of the reader's field '{}' match both '{}' and '{}' in "
                      "the writer; remove an alias",
                      field.name, found[0]->name, found[1]->name));
    } else if (field.default_value == nullptr) {
      Add("READER_FIELD_MISSING_DEFAULT_VALUE",
          fmt::format("the reader's field '{}' has no default, and the writer does not have it",
                      field.name));
    }
  }

  void Within(std::string_view step, auto explain) {
    path_ += step;
    explain();
    path_.resize(path_.size() - step.size());
  }

  void Add(std::string rule, std::string description) {
    constexpr std::size_t kPathBytesMax = 2000;
    if (reasons_.size() == kReasonsMax) return;
    std::string path = path_;
    if (path.size() > kPathBytesMax) path = "..." + path.substr(path.size() - kPathBytesMax);
    reasons_.push_back({std::move(rule), std::move(path), std::move(description)});
  }

  Resolver resolver_;
  std::set<NamePair> explained_;
  std::string path_;
  std::size_t depth_ = 0;
  std::vector<Incompatibility> reasons_;
};

}  // namespace

Result<std::vector<Incompatibility>> FindIncompatibilities(ReaderAndWriter types) {
  Explainer explainer(types.reader.Label());
  explainer.Explain(types.reader, types.writer);
  if (!explainer.exceeded()) return explainer.TakeReasons();
  return Fail(ErrorCode::kBusy,
              fmt::format("comparing the schemas takes more than {} steps or {} levels; use "
                          "smaller unions, or set the compatibility level to NONE",
                          kComparisonStepsMax, kComparisonDepthMax));
}

}  // namespace kronika::schema::avro
