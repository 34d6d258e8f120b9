// The routes under /config and /mode, of one subject or of the whole registry; see call.h.
#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cmd/schema/json_writer.h"
#include "cmd/services/registry/api/call.h"

namespace kronika::registry {
namespace {

constexpr std::string_view kLevels[] = {
    "NONE", "BACKWARD",       "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
    "FULL", "FULL_TRANSITIVE"};
constexpr std::string_view kPolicies[] = {"STRICT", "LENIENT"};
constexpr std::string_view kModes[] = {"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"};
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
  if (call.subject.empty()) return Reject(Code::kInvalidConfig, "Only a subject can be an alias");
  const std::string_view target = WithoutContext(alias).value_or("");
  if (target.empty())
    return Reject(Code::kInvalidConfig, "'alias' must name a subject without a context");
  return call.rights.Require(metadata::Operation::kAlterConfigs, target);
}

Json ModeResponse(std::string_view mode) {
  return Json::Object({{"mode", Json::String(std::string(mode))}});
}

std::unexpected<ApiError> NothingSet(const Call& call, Code code, std::string_view what) {
  return Reject(code, fmt::format("Subject '{}' has no {} of its own", call.subject, what));
}

// Imported ids are the whole registry's, so no subject's rights suffice.
ApiStatus CheckImportMayBegin(Call& call) {
  KRONIKA_TRY(call.rights.Require(metadata::Operation::kAlterConfigs, ""));
  if (call.query.Flag("force") || ModeInForce(call.state, call.subject) == "IMPORT") return {};
  const bool in_use = call.subject.empty() ? !call.state.SubjectNames("", Showing::kLive).empty()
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
  if (call.subject.empty() || call.query.Flag("defaultToGlobal"))
    return ConfigInForce(call.state, call.subject);
  if (const Json* own = call.state.FindConfig(call.subject)) return *own;
  return NothingSet(call, Code::kNoSubjectConfig, "compatibility config");
}

// Members that the request leaves out keep their values.
Response SetConfig(Call& call) {
  const Json* before = call.state.FindConfig(call.subject);
  Json after = before != nullptr ? *before : Json::Object();
  Json accepted = Json::Object();
  for (const auto& member : call.body.members()) {
    KRONIKA_ASSIGN(const Json value, ReadSetting(member));
    if (value.is_null()) continue;
    after.Set(member.name == "compatibility" ? "compatibilityLevel" : member.name, value);
    accepted.Set(member.name, value);
  }
  if (accepted.members().empty())
    return Reject(Code::kInvalidConfig, "The request sets nothing; give at least 'compatibility'");
  KRONIKA_TRY(CheckAlias(call, accepted["alias"].text()));
  if (CompactJson(after).size() > kConfigBytesMax)
    return Reject(Code::kInvalidConfig, "The config is larger than 64 KiB");
  KRONIKA_TRY(RequireWritableMode(call));
  if (before == nullptr || after != *before)
    call.changes.emplace_back(ConfigChange{call.subject, std::move(after)});
  return accepted;
}

Response DeleteConfig(Call& call) {
  const Json* before = call.state.FindConfig(call.subject);
  if (before == nullptr && !call.subject.empty())
    return NothingSet(call, Code::kSubjectNotFound, "compatibility config");
  KRONIKA_TRY(RequireWritableMode(call));
  if (before != nullptr) call.changes.emplace_back(ConfigChange{.subject = call.subject});
  return call.subject.empty() ? ConfigInForce(call.state, "") : *before;
}

Response GetMode(Call& call) {
  if (call.subject.empty() || call.query.Flag("defaultToGlobal"))
    return ModeResponse(ModeInForce(call.state, call.subject));
  if (const std::string* own = call.state.FindMode(call.subject)) return ModeResponse(*own);
  return NothingSet(call, Code::kNoSubjectMode, "mode");
}

Response SetMode(Call& call) {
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
  if (before == nullptr && !call.subject.empty())
    return NothingSet(call, Code::kSubjectNotFound, "mode");
  if (before == nullptr) return ModeResponse("READWRITE");
  call.changes.emplace_back(ModeChange{.subject = call.subject});
  return ModeResponse(*before);
}

}  // namespace kronika::registry
