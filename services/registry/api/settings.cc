// The routes under /config and /mode, of a subject or of a context; see call.h.
#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "schema/json_writer.h"
#include "services/registry/api/call.h"

namespace kronika::registry {
namespace {

constexpr std::string_view kLevels[] = {
    "NONE", "BACKWARD",       "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
    "FULL", "FULL_TRANSITIVE"};
constexpr std::string_view kPolicies[] = {"STRICT", "LENIENT"};
constexpr std::string_view kModes[] = {"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"};
constexpr std::string_view kSettings[] = {
    "compatibility",   "compatibilityLevel", "compatibilityPolicy", "compatibilityGroup",
    "normalize",       "validateNewSchemas", "validateFields",      "alias",
    "defaultMetadata", "overrideMetadata",   "defaultRuleSet",      "overrideRuleSet"};
constexpr std::size_t kConfigBytesMax = 64 << 10;

ApiResult<Json> ReadChoice(const schema::JsonMember& member, std::span<const std::string_view> all,
                           Code code) {
  std::string upper = absl::AsciiStrToUpper(std::string(member.value.text()));
  if (std::ranges::count(all, upper) > 0) return Json::String(std::move(upper));
  return Reject(code, fmt::format("'{}' must be one of {}", member.name, fmt::join(all, ", ")));
}

ApiResult<Json> ReadKind(const schema::JsonMember& member, Json::Kind kind) {
  if (member.value.kind() == kind) return member.value;
  return Reject(Code::kInvalidConfig, fmt::format("'{}' must be {}", member.name, Describe(kind)));
}

// The value to store. Null: the member is not a setting that we keep.
ApiResult<Json> ReadSetting(const schema::JsonMember& member) {
  const auto& [name, value] = member;
  if (value.is_null()) return Json();
  if (name == "compatibility" || name == "compatibilityLevel")
    return ReadChoice(member, kLevels, Code::kInvalidConfig);
  if (name == "compatibilityPolicy") return ReadChoice(member, kPolicies, Code::kInvalidConfig);
  if (name == "normalize" || name == "validateNewSchemas")
    return ReadKind(member, Json::Kind::kBool);
  if (name == "alias" || name == "compatibilityGroup") return ReadKind(member, Json::Kind::kString);
  if (name == "defaultMetadata" || name == "overrideMetadata") {
    auto metadata = ReadMetadata(value);
    if (metadata) return std::move(*metadata);
    return Reject(Code::kInvalidConfig, fmt::format("'{}': {}", name, metadata.error().text));
  }
  const std::string why = WhyUnsupported(Json::Object({member}));
  if (why.empty()) return Json();
  return Reject(name.ends_with("RuleSet") ? Code::kInvalidRuleSet : Code::kInvalidConfig, why);
}

// Whoever deletes the alias's versions deletes the target's, so both need the permission.
ApiStatus CheckAlias(Call& call, std::string_view alias) {
  if (alias.empty()) return {};
  if (call.names_context()) return Reject(Code::kInvalidConfig, "Only a subject can be an alias");
  const std::string target = schema::QualifiedSubject(call.context(), alias);
  if (schema::WithoutContext(target).empty() || ContextOf(target) == schema::kAnyContext ||
      ContextOf(target) == schema::kGlobalContext)
    return Reject(Code::kInvalidConfig, "'alias' must name a subject");
  return call.rights.Require(metadata::Operation::kAlterConfigs, target);
}

// These two always have settings, if only the defaults.
bool NamesTopLevel(const Call& call) {
  return call.subject.empty() || call.subject == schema::kGlobalContext;
}

// Clients expect a level in every config.
Json WithLevel(const State& state, std::string_view subject, Json config) {
  return config.Set("compatibilityLevel", ConfigInForce(state, subject)["compatibilityLevel"]);
}

// The members that the request leaves out keep their values, and those that are null are removed.
ApiResult<Json> ChangedConfig(const Json& before, const Json& request) {
  const auto is_null = [&](std::string_view name) {
    return request.Find(name) != nullptr && request[name].is_null();
  };
  std::vector<schema::JsonMember> kept;
  for (const auto& member : before.members()) {
    if (!is_null(member.name) && (member.name != "compatibilityLevel" || !is_null("compatibility")))
      kept.push_back(member);
  }
  Json after = Json::Object(std::move(kept));
  bool names_setting = false;
  for (const auto& member : request.members()) {
    KRONIKA_ASSIGN(const Json value, ReadSetting(member));
    names_setting = names_setting || !value.is_null() ||
                    (member.value.is_null() && std::ranges::count(kSettings, member.name) > 0);
    if (!value.is_null())
      after.Set(member.name == "compatibility" ? "compatibilityLevel" : member.name, value);
  }
  if (names_setting) return after;
  return Reject(Code::kInvalidConfig, "The request sets nothing; give at least 'compatibility'");
}

// Of the subjects in the context that the path names.
ApiStatus DeleteModesOfSubjects(Call& call) {
  std::set<std::string> subjects;
  call.state.ForEachMode([&](const std::string& subject, const std::string&) {
    if (subject != call.subject && ContextOf(subject) == call.subject) subjects.insert(subject);
  });
  for (const std::string& subject : subjects) {
    KRONIKA_TRY(call.rights.Require(metadata::Operation::kAlterConfigs, subject));
    call.changes.emplace_back(ModeChange{.subject = subject});
  }
  return {};
}

Json ModeResponse(std::string_view mode) {
  return Json::Object({{"mode", Json::String(std::string(mode))}});
}

std::unexpected<ApiError> NothingSet(const Call& call, Code code, std::string_view what) {
  return Reject(code, fmt::format("Subject '{}' has no {} of its own", call.subject, what));
}

// Imported ids are the whole context's, so no subject's rights suffice.
ApiStatus CheckImportMayBegin(Call& call) {
  KRONIKA_TRY(call.rights.Require(metadata::Operation::kAlterConfigs, ""));
  if (call.query.Flag("force") || ModeInForce(call.state, call.subject) == "IMPORT") return {};
  const std::string_view scope =
      call.subject == schema::kGlobalContext ? schema::kAnyContext : call.subject;
  const bool in_use = call.names_context() ? !call.state.SubjectNames(scope, Showing::kLive).empty()
                                           : RequireSubject(call, Showing::kLive).has_value();
  if (!in_use) return {};
  return Reject(Code::kNotPermitted,
                "IMPORT mode cannot begin while schemas exist; delete them, or add force=true "
                "(`kronika schema mode`: --force)");
}

}  // namespace

std::string WhyUnsupported(const Json& config) {
  for (const std::string_view name : {"defaultRuleSet", "overrideRuleSet"}) {
    if (HasRules(config[name])) return fmt::format("'{}' is not supported", name);
  }
  if (config["validateFields"].is_true()) return "'validateFields' is not supported";
  const std::string_view policy = config["compatibilityPolicy"].text();
  if (policy.empty() || std::ranges::count(kPolicies, policy) > 0) return {};
  return fmt::format("the compatibilityPolicy {:.40} is not supported", policy);
}

Response GetConfig(Call& call) {
  if (NamesTopLevel(call) || call.query.Flag("defaultToGlobal"))
    return ConfigInForce(call.state, call.subject);
  const Json* own = call.state.FindConfig(call.subject);
  if (own == nullptr) return NothingSet(call, Code::kNoSubjectConfig, "compatibility config");
  return call.query.Flag("ownOnly") ? *own : WithLevel(call.state, call.subject, *own);
}

Response SetConfig(Call& call) {
  KRONIKA_TRY(RequireUsableContext(call));
  const Json* before = call.state.FindConfig(call.subject);
  KRONIKA_ASSIGN(Json after, ChangedConfig(before != nullptr ? *before : Json(), call.body));
  KRONIKA_TRY(CheckAlias(call, call.body["alias"].text()));
  if (CompactJson(after).size() > kConfigBytesMax)
    return Reject(Code::kInvalidConfig, "The config is larger than 64 KiB");
  KRONIKA_TRY(RequireWritableMode(call));
  // The response is the whole config, with the level under the name that requests use.
  Json out = Json::Object();
  for (const auto& [name, value] : after.members()) {
    const bool is_level = name == "compatibilityLevel";
    if (is_level) out.Set("compatibility", value);
    if (!is_level || call.body[name].is_string()) out.Set(name, value);
  }
  if (before == nullptr || after != *before)
    call.changes.emplace_back(ConfigChange{call.subject, std::move(after)});
  return out;
}

Response DeleteConfig(Call& call) {
  const Json* before = call.state.FindConfig(call.subject);
  if (before == nullptr && !NamesTopLevel(call))
    return NothingSet(call, Code::kSubjectNotFound, "compatibility config");
  KRONIKA_TRY(RequireWritableMode(call));
  if (before != nullptr) call.changes.emplace_back(ConfigChange{.subject = call.subject});
  return WithLevel(call.state, call.subject, before != nullptr ? *before : Json::Object());
}

Response GetMode(Call& call) {
  if (NamesTopLevel(call) || call.query.Flag("defaultToGlobal"))
    return ModeResponse(ModeInForce(call.state, call.subject));
  if (const std::string* own = call.state.FindMode(call.subject)) return ModeResponse(*own);
  return NothingSet(call, Code::kNoSubjectMode, "mode");
}

Response SetMode(Call& call) {
  KRONIKA_TRY(RequireUsableContext(call));
  if (const Json* given = call.body.Find("mode"); given != nullptr && given->is_null()) {
    if (call.state.FindMode(call.subject) != nullptr)
      call.changes.emplace_back(ModeChange{.subject = call.subject});
    return Json::Object({{"mode", Json()}});
  }
  KRONIKA_ASSIGN(const Json mode,
                 ReadChoice({"mode", call.body["mode"]}, kModes, Code::kInvalidMode));
  if (mode.text() == "IMPORT") KRONIKA_TRY(CheckImportMayBegin(call));
  const std::string* before = call.state.FindMode(call.subject);
  if (before == nullptr || *before != mode.text())
    call.changes.emplace_back(ModeChange{call.subject, std::string(mode.text())});
  return ModeResponse(mode.text());
}

Response DeleteMode(Call& call) {
  const std::string* before = call.state.FindMode(call.subject);
  const bool recursive = call.query.Flag("recursive");
  if (recursive && call.names_context()) KRONIKA_TRY(DeleteModesOfSubjects(call));
  if (before == nullptr && NamesTopLevel(call)) return ModeResponse("READWRITE");
  if (before == nullptr && recursive) return Json::Object();
  if (before == nullptr) return NothingSet(call, Code::kSubjectNotFound, "mode");
  call.changes.emplace_back(ModeChange{.subject = call.subject});
  return ModeResponse(*before);
}

}  // namespace kronika::registry
