// Registering a schema, finding it again, and testing its compatibility; see call.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "metadata/configs/schemas_topic.h"
#include "services/registry/api/candidate.h"

namespace kronika::registry {
namespace {

constexpr std::size_t kVersionsOfSubjectMax = 10'000;

// The id and version that a request asks for.
struct Wanted {
  std::optional<std::int32_t> id;
  std::int32_t version = 0;  // 0: any; kLatestVersion: the latest one, or a new one
};

std::vector<const Version*> VersionsOf(const Call& call, Showing showing) {
  const Subject* subject = call.state.FindSubject(call.subject);
  return subject != nullptr ? subject->List(showing) : std::vector<const Version*>();
}

ApiResult<Wanted> ReadWanted(const Call& call, bool imports) {
  const auto number = [&](std::string_view name, std::int64_t absent) {
    const auto value = call.body[name].is_null() ? absent : call.body[name].AsInteger();
    return value >= -1 && value <= INT32_MAX ? value : std::nullopt;
  };
  const auto id = number("id", -1);
  const auto version = number("version", 0);
  if (!id) return Reject(Code::kInvalidSchema, "Invalid schema: 'id' must be a positive number");
  if (!version) return Reject(Code::kInvalidVersion, "'version' must be a positive number");
  Wanted out{.id = {}, .version = static_cast<std::int32_t>(*version)};
  // Some clients send 0 for no id.
  if (*id > 0 || (*id == 0 && imports)) out.id = static_cast<std::int32_t>(*id);
  return out;
}

ApiResult<std::int32_t> NextVersion(const Call& call) {
  const Subject* subject = call.state.FindSubject(call.subject);
  VersionKey key{call.subject, subject != nullptr ? subject->Latest(Showing::kAll)->number : 0};
  while (key.version < INT32_MAX) {
    ++key.version;
    if (!call.state.IsUnreadable(key)) return key.version;
  }
  return Reject(Code::kNotPermitted, "The subject has reached the highest version number");
}

ApiResult<std::int32_t> IdFor(Call& call, const Content& content) {
  std::optional<std::int32_t> known;
  if (const IdSet* ids = call.state.FindGuid(content.digest)) {
    ids->ForEach([&](const ContextId& id, bool) {
      if (!known && id.context == content.context &&
          call.state.FindId(id)->content->SameAs(content))
        known = id.id;
    });
  }
  if (known) return *known;
  if (call.highest_id < INT32_MAX) return call.highest_id + 1;
  return Reject(Code::kNotPermitted, "All schema ids are used up; only imports are possible");
}

Response AddVersion(Call& call, Content content, std::int32_t number, std::int32_t id) {
  const Subject* subject = call.state.FindSubject(call.subject);
  if (subject != nullptr && subject->versions.size() >= kVersionsOfSubjectMax) {
    return Reject(Code::kTooLarge,
                  fmt::format("Subject '{}' has {} versions; delete some permanently", call.subject,
                              kVersionsOfSubjectMax));
  }
  KRONIKA_TRY(EnsureContext(call));
  if (const StoredSchema* known = call.state.FindId({content.context, id})) {
    content.guid = known->content->guid;
  } else if (call.state.schema_bytes() + SizeOf(content) > call.schema_bytes_max) {
    return Reject(
        Code::kTooLarge,
        fmt::format("The broker's memory budget allows {} MiB of schemas; delete some "
                    "permanently, or raise memory_budget_bytes (up to 256 MiB of schemas)",
                    call.schema_bytes_max >> 20));
  }
  const Version version{
      .number = number, .id = id, .content = std::make_shared<const Content>(std::move(content))};
  call.changes.emplace_back(SchemaChange{{call.subject, number}, version.content, id});
  call.highest_id = std::max(call.highest_id, id);
  // As in Confluent's registry, the new version takes the place of soft-deleted ones with its id.
  for (const Version* old : VersionsOf(call, Showing::kDeleted)) {
    const VersionKey key{call.subject, old->number};
    if (old->id == id && old->number < number && call.state.FindReferrers(key) == nullptr)
      call.changes.emplace_back(SchemaChange{.key = key});
  }
  return DescribeVersion(call, call.subject, version);
}

// The text is stored as it came, because records may name the schema by its GUID.
Response Import(Call& call, const Candidate& candidate, const Wanted& wanted) {
  // The ids are the whole context's.
  KRONIKA_TRY(call.rights.Require(metadata::Operation::kAlterConfigs, ""));
  if (!wanted.id) {
    return Reject(
        Code::kNotPermitted,
        fmt::format("Subject '{}' is in IMPORT mode, so a new schema needs an 'id'", call.subject));
  }
  Content content = candidate.given();
  content.Seal();
  const ContextId id{content.context, *wanted.id};
  const StoredSchema* known = call.state.FindId(id);
  if (call.state.IsUnreadable(id) || (known != nullptr && !known->content->SameAs(content))) {
    return Reject(Code::kNotPermitted,
                  fmt::format("Id {} already belongs to another schema, which may be soft-deleted",
                              *wanted.id));
  }
  KRONIKA_ASSIGN(const std::int32_t number,
                 wanted.version > 0 ? wanted.version : NextVersion(call));
  const VersionKey key{call.subject, number};
  if (const Version* old = call.state.FindVersion(key); old != nullptr && old->id != *wanted.id) {
    return Reject(Code::kNotPermitted,
                  fmt::format("The {} already has id {}; delete it permanently to replace it",
                              Describe(key), old->id));
  }
  return AddVersion(call, std::move(content), number, *wanted.id);
}

// Clients encrypt fields by their rules, so a version never loses or gains one unnoticed.
ApiStatus CheckRuleSet(const Candidate& candidate, const std::vector<const Version*>& live) {
  const Json& config = candidate.config();
  if (HasRules(config["defaultRuleSet"]) || HasRules(config["overrideRuleSet"])) {
    return Reject(Code::kInvalidRuleSet,
                  "The config has a defaultRuleSet or overrideRuleSet, which is not supported; "
                  "delete the config, or import the schema with its rules in IMPORT mode");
  }
  const Json& given = candidate.given().rule_set;
  if (!HasRules(given) || (!live.empty() && DigestOf({.rule_set = given}) ==
                                                DigestOf({.rule_set = live[0]->content->rule_set})))
    return {};
  return Reject(Code::kInvalidRuleSet,
                "A new ruleSet is not supported; existing ones can be imported in IMPORT mode");
}

Response RegisterNew(Call& call, const Candidate& candidate, const Wanted& wanted) {
  const auto live = VersionsOf(call, Showing::kLive);
  KRONIKA_TRY(CheckRuleSet(candidate, live));
  KRONIKA_TRY(candidate.CheckAsNew());
  KRONIKA_ASSIGN(const auto reasons, candidate.Incompatibilities(live));
  if (!reasons.empty()) {
    return Reject(Code::kIncompatible,
                  fmt::format("The schema is incompatible with an earlier version of subject '{}' "
                              "at compatibility level {}: {}",
                              call.subject, candidate.config()["compatibilityLevel"].text(),
                              fmt::join(reasons, "; ")));
  }
  KRONIKA_ASSIGN(const std::int32_t number, NextVersion(call));
  if (wanted.version > 0 && wanted.version != number) {
    return Reject(Code::kInvalidSchema,
                  fmt::format("Invalid schema: the next version of subject '{}' is {}, not {}",
                              call.subject, number, wanted.version));
  }
  Content content = candidate.completed();
  const bool inherits = candidate.given().metadata.is_null() && !live.empty();
  if (wanted.version != 0 || IsNumbered(content) || (inherits && IsNumbered(*live[0]->content)))
    content.metadata = WithProperty(content.metadata, kVersionProperty, std::to_string(number));
  content.Seal();
  KRONIKA_ASSIGN(const std::int32_t id, IdFor(call, content));
  return AddVersion(call, std::move(content), number, id);
}

ApiResult<std::vector<std::string>> TestAgainst(Call& call, std::vector<const Version*> versions) {
  KRONIKA_ASSIGN(const Candidate candidate, Candidate::Read(call));
  KRONIKA_ASSIGN(const Version* same, candidate.FindAmong(versions));
  if (same != nullptr) return std::vector<std::string>();  // registering it would succeed
  KRONIKA_TRY(candidate.CheckAsNew());
  return candidate.Incompatibilities(std::move(versions));
}

Response LookUpInSubject(Call& call) {
  KRONIKA_ASSIGN(const Subject* subject, RequireSubject(call, call.query.showing()));
  KRONIKA_ASSIGN(const Candidate candidate, Candidate::Read(call));
  KRONIKA_ASSIGN(const Version* found, candidate.FindAmong(subject->List(call.query.showing()),
                                                           schema::Likeness::kApproximate));
  if (found == nullptr) return Reject(Code::kSchemaNotFound, "Schema not found");
  return DescribeVersion(call, call.subject, *found);
}

}  // namespace

Response Register(Call& call) {
  const bool imports = ModeInForce(call.state, call.subject) == "IMPORT";
  KRONIKA_ASSIGN(const Wanted wanted, ReadWanted(call, imports));
  KRONIKA_ASSIGN(const Candidate candidate, Candidate::Read(call));
  auto versions = VersionsOf(call, Showing::kLive);
  if (wanted.version == kLatestVersion && versions.size() > 1) versions.resize(1);
  std::erase_if(versions, [&](const Version* each) {
    return (wanted.version > 0 && each->number != wanted.version) ||
           (imports && wanted.id && each->id != wanted.id);
  });
  const bool can_add =
      RequireWritableMode(call) && (!imports || wanted.id) &&
      metadata::StateOfSchemasTopic(call.image) == metadata::SchemasTopicState::kWritable;
  const auto least = can_add ? schema::Likeness::kEquivalent : schema::Likeness::kApproximate;
  KRONIKA_ASSIGN(const Version* existing, candidate.FindAmong(versions, least));
  if (existing != nullptr) {
    if (wanted.id.value_or(existing->id) == existing->id)
      return DescribeVersion(call, call.subject, *existing);
    return Reject(Code::kIdMismatch,
                  fmt::format("The schema is already registered with id {}, not {}", existing->id,
                              *wanted.id));
  }
  KRONIKA_TRY(RequireWritableMode(call));
  if (imports) return Import(call, candidate, wanted);
  if (!wanted.id) return RegisterNew(call, candidate, wanted);
  return Reject(Code::kNotPermitted,
                fmt::format("Subject '{}' is not in IMPORT mode, so the 'id' cannot be chosen",
                            call.subject));
}

// As with versions, the namesakes in other contexts stand in for a subject that lacks the schema.
Response LookUp(Call& call) {
  Response own = LookUpInSubject(call);
  if (own ||
      (own.error().code != Code::kSubjectNotFound && own.error().code != Code::kSchemaNotFound))
    return own;
  for (std::string& namesake : NamesakesOf(call.state, call.subject)) {
    if (call.out_of_time())
      return Reject(Code::kTimedOut,
                    "Searching all contexts took too long; name one in the subject");
    call.subject = std::move(namesake);
    Response found = LookUpInSubject(call);
    call.is_fallback = found.has_value();
    if (found || found.error().code == Code::kTimedOut) return found;
  }
  return own;
}

Response TestCompatibility(Call& call) {
  auto versions = VersionsOf(call, Showing::kLive);
  if (!call.argument.empty()) {
    KRONIKA_ASSIGN(const std::int32_t number, VersionArgument(call));
    if (number == kLatestVersion && versions.size() > 1) versions.resize(1);
    if (number != kLatestVersion) {
      std::erase_if(versions, [&](const Version* each) { return each->number != number; });
      if (versions.empty())
        return Reject(Code::kVersionNotFound, fmt::format("Version {} not found.", number));
    }
  }
  const bool verbose = call.query.Flag("verbose");
  auto reasons = TestAgainst(call, std::move(versions));
  if (!reasons && verbose && reasons.error().code == Code::kInvalidSchema)
    reasons = std::vector{reasons.error().message};
  if (!reasons) return std::unexpected(std::move(reasons).error());
  Json out = Json::Object({{"is_compatible", Json::Bool(reasons->empty())}});
  Json messages = Json::Array();
  for (std::string& reason : *reasons) messages.Append(Json::String(std::move(reason)));
  if (verbose) out.Set("messages", std::move(messages));
  return out;
}

}  // namespace kronika::registry
