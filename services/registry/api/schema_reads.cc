// The routes under /schemas; see call.h.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <ranges>
#include <set>

#include "base/text/parse_number.h"
#include "services/registry/api/call.h"

namespace kronika::registry {
namespace {

// Of one response of GET /schemas.
constexpr std::size_t kListedSchemasMax = 1000;
constexpr std::size_t kListedBytesMax = std::size_t{32} << 20;

std::unexpected<ApiError> NoSuchSchema(const Call& call) {
  return Reject(Code::kSchemaNotFound, fmt::format("Schema {:.40} not found", call.argument));
}

// A version of `subject` that has the id; null if there is none, or the caller may not read it.
const VersionKey* UseOf(const Call& call, std::int32_t id, std::string_view subject) {
  const StoredSchema* stored = call.state.FindId({std::string(ContextOf(subject)), id});
  return stored != nullptr && call.rights.MayRead(subject) ? stored->UseBy(subject) : nullptr;
}

// The query's subject, after its alias.
std::string AskedSubject(const Call& call) {
  std::string subject = SubjectParameter(call, "subject");
  return call.rights.MayRead(subject) ? call.state.ResolveAlias(subject) : subject;
}

struct FoundId {
  ContextId id;
  const VersionKey* use = nullptr;  // by the query's subject
};

// A record does not name the context of its id, so deserializers send their subject. One without a
// context stands for its namesakes too, and else for the context of its alias or the default one.
ApiResult<FoundId> RequireId(Call& call) {
  const auto number = ParseWhole<std::int32_t>(call.argument);
  if (!number) return NoSuchSchema(call);
  const std::string subject = AskedSubject(call);
  const VersionKey* use = UseOf(call, *number, subject);
  if (use == nullptr) {
    for (const std::string& namesake : NamesakesOf(call.state, subject)) {
      if (use == nullptr) use = UseOf(call, *number, namesake);
    }
    call.is_fallback = use != nullptr;
  }
  const ContextId id{std::string(ContextOf(use != nullptr ? use->subject : subject)), *number};
  if (call.state.FindId(id) == nullptr) {
    if (!call.state.IsUnreadable(id)) return NoSuchSchema(call);
    return Reject(Code::kSchemaNotFound,
                  fmt::format("Schema {} not found: its record in _schemas is unreadable", id.id));
  }
  KRONIKA_TRY(call.rights.RequireReadOfId(id));
  if (use != nullptr || schema::WithoutContext(subject).empty()) return FoundId{id, use};
  if (schema::IsQualified(SubjectParameter(call, "subject"))) return NoSuchSchema(call);
  call.is_fallback = !call.state.NamedContexts().empty();
  return FoundId{id};
}

// Those that the caller may read; at least one.
ApiResult<std::vector<ContextId>> RequireIdsOfGuid(Call& call) {
  const auto guid = schema::ParseGuid(call.argument);
  const IdSet* ids = guid ? call.state.FindGuid(*guid) : nullptr;
  if (ids == nullptr) return NoSuchSchema(call);
  std::vector<ContextId> out;
  ApiStatus allowed;
  ids->ForEach([&](const ContextId& id, bool) {
    if ((allowed = call.rights.RequireReadOfId(id))) out.push_back(id);
  });
  if (out.empty()) return std::unexpected(allowed.error());
  return out;
}

Response DescribeId(Call& call, const FoundId& found) {
  if (found.use != nullptr)
    return DescribeVersion(call, found.use->subject, *call.state.FindVersion(*found.use));
  return DescribeVersion(call, "",
                         {.id = found.id.id, .content = call.state.FindId(found.id)->content});
}

ApiResult<std::vector<const VersionKey*>> UsesOfId(Call& call) {
  KRONIKA_ASSIGN(const FoundId found, RequireId(call));
  const Showing showing = call.query.showing();
  std::vector<const VersionKey*> out;
  call.state.FindId(found.id)->uses.ForEach([&](const VersionKey& use, bool) {
    if (Shows(showing, *call.state.FindVersion(use)) && call.rights.MayRead(use.subject))
      out.push_back(&use);
  });
  return out;
}

// The subjects of GET /schemas, each with its aliases if the query asks for those. An alias that
// has the prefix then brings its target into the list.
std::map<std::string, std::set<std::string>> ListedSubjects(const Call& call, Showing showing) {
  const std::string prefix = SubjectParameter(call, "subjectPrefix");
  std::map<std::string, std::set<std::string>> out;
  for (const std::string_view name : call.state.SubjectNames(prefix, showing))
    out.try_emplace(std::string(name));
  if (!call.query.Flag("aliases")) return out;
  call.state.ForEachConfig([&](const std::string& alias, const Json&) {
    if (!schema::MatchesPrefix(alias, prefix) || !call.rights.MayRead(alias)) return;
    const std::string target = call.state.ResolveAlias(alias);
    if (target != alias && call.state.FindSubject(target) != nullptr) out[target].insert(alias);
  });
  return out;
}

}  // namespace

Response GetSchemaById(Call& call) {
  KRONIKA_ASSIGN(FoundId found, RequireId(call));
  if (found.use == nullptr && !found.id.context.empty()) {
    // Clients take the context of the references from the subject of the response.
    call.state.FindId(found.id)->uses.ForEach([&](const VersionKey& use, bool) {
      if (found.use == nullptr && call.rights.MayRead(use.subject)) found.use = &use;
    });
  }
  KRONIKA_ASSIGN(Json out, DescribeId(call, found));
  if (call.query.Flag("fetchMaxId"))
    out.Set("maxId", Json::Integer(call.state.FindContext(found.id.context).highest_id));
  return out;
}

// One GUID may mean other references in each context, so the query's subject chooses among them.
Response GetSchemaByGuid(Call& call) {
  KRONIKA_ASSIGN(const auto ids, RequireIdsOfGuid(call));
  std::vector<std::string> subjects = {AskedSubject(call)};
  if (!ids.back().context.empty())
    std::ranges::move(NamesakesOf(call.state, subjects[0]), std::back_inserter(subjects));
  for (const std::string& subject : subjects) {
    for (const ContextId& id : ids) {
      if (id.context != ContextOf(subject)) continue;
      const VersionKey* use = UseOf(call, id.id, subject);
      if (use == nullptr) continue;
      call.is_fallback = subject != subjects[0];
      return DescribeId(call, {id, use});
    }
  }
  const auto own = std::ranges::find(ids, ContextOf(subjects[0]), &ContextId::context);
  return DescribeId(call, {own != ids.end() ? *own : ids.front()});
}

Response ListIdsOfGuid(Call& call) {
  KRONIKA_ASSIGN(const auto ids, RequireIdsOfGuid(call));
  Json out = Json::Array();
  for (const auto& [context, id] : ids) {
    out.Append(Json::Object({{"context", Json::String(std::string(schema::NameOfContext(context)))},
                             {"id", Json::Integer(id)}}));
  }
  return out;
}

Response ListSubjectsOfId(Call& call) {
  KRONIKA_ASSIGN(const Page page, call.query.page());
  KRONIKA_ASSIGN(const auto uses, UsesOfId(call));
  std::vector<Json> out;
  for (const VersionKey* use : uses) {
    if (out.empty() || out.back().text() != use->subject) out.push_back(Json::String(use->subject));
  }
  return page.Of(std::move(out));
}

Response ListVersionsOfId(Call& call) {
  KRONIKA_ASSIGN(const Page page, call.query.page());
  KRONIKA_ASSIGN(const auto uses, UsesOfId(call));
  std::vector<Json> out;
  for (const VersionKey* use : uses) {
    out.push_back(Json::Object(
        {{"subject", Json::String(use->subject)}, {"version", Json::Integer(use->version)}}));
  }
  return page.Of(std::move(out));
}

Response ListSchemas(Call& call) {
  KRONIKA_ASSIGN(Page page, call.query.page());
  const Showing showing = call.query.Flag("deleted") ? Showing::kAll : Showing::kLive;
  const bool latest_only = call.query.Flag("latestOnly");
  Json out = Json::Array();
  std::size_t bytes = 0;
  const std::string_view rule_type = call.query.Text("ruleType");
  for (const auto& [name, aliases] : ListedSubjects(call, showing)) {
    if (!call.rights.MayRead(name)) continue;
    auto versions = call.state.FindSubject(name)->List(showing);
    if (latest_only && !versions.empty()) versions.resize(1);
    for (const Version* version : std::views::reverse(versions)) {
      if (!rule_type.empty() && !HasRuleOfType(version->content->rule_set, rule_type)) continue;
      if (page.offset > 0) {
        --page.offset;
        continue;
      }
      if (out.items().size() == std::min(page.limit, kListedSchemasMax)) return out;
      KRONIKA_ASSIGN(Json described, DescribeVersion(call, name, *version));
      Json names = Json::Array();
      for (const std::string& alias : aliases) {
        bytes += alias.size();
        names.Append(Json::String(alias));
      }
      if (!aliases.empty()) described.Set("aliases", std::move(names));
      bytes += std::max(SizeOf(*version->content), described["schema"].text().size());
      if (bytes > kListedBytesMax)
        return Reject(Code::kTooLarge, "The list is larger than 32 MiB; ask for a smaller 'limit'");
      out.Append(std::move(described));
    }
  }
  return out;
}

Response ListSchemaTypes(Call&) {
  return Json::Array({Json::String("JSON"), Json::String("PROTOBUF"), Json::String("AVRO")});
}

}  // namespace kronika::registry
