// See content.h.
#include "services/registry/state/content.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/check.h"
#include "schema/json_writer.h"

namespace kronika::registry {
namespace {

constexpr std::string_view kRuleLists[] = {"migrationRules", "domainRules", "encodingRules"};
constexpr char kPresent = 1;

using NameSet = std::set<std::string>;

struct MetadataParts {
  std::map<std::string, NameSet> tags;
  std::map<std::string, std::string> properties;
  NameSet sensitive;

  void Add(const Json& metadata) {
    for (const auto& [path, names] : metadata["tags"].members()) {
      NameSet& set = tags[path];
      for (const Json& name : names.items()) set.emplace(name.text());
    }
    for (const auto& [name, value] : metadata["properties"].members())
      properties[name] = value.is_bool() ? (value.is_true() ? "true" : "false") : value.text();
    for (const Json& name : metadata["sensitive"].items()) sensitive.emplace(name.text());
  }

  static Json ArrayOf(const NameSet& names) {
    Json out = Json::Array();
    for (const std::string& name : names) out.Append(Json::String(name));
    return out;
  }

  Json ToJson() const {
    std::vector<schema::JsonMember> tag_members, property_members;
    for (const auto& [path, names] : tags) tag_members.push_back({path, ArrayOf(names)});
    for (const auto& [name, value] : properties)
      property_members.push_back({name, Json::String(value)});
    Json out = Json::Object();
    if (!tags.empty()) out.Set("tags", Json::Object(std::move(tag_members)));
    if (!properties.empty()) out.Set("properties", Json::Object(std::move(property_members)));
    if (!sensitive.empty()) out.Set("sensitive", ArrayOf(sensitive));
    return out;
  }
};

// Names and strings in their order, without any separator.
void AppendTexts(std::string& out, const Json& json) {
  out += json.text();
  for (const Json& item : json.items()) AppendTexts(out, item);
  for (const auto& [name, value] : json.members()) AppendTexts(out += name, value);
}

void AppendRule(std::string& out, const Json& rule) {
  for (const std::string_view member : {"name", "doc", "kind", "mode", "type"})
    out += rule[member].text();
  NameSet tags;
  for (const Json& tag : rule["tags"].items()) tags.emplace(tag.text());
  for (const std::string& tag : tags) out += tag;
  std::map<std::string_view, std::string_view> parameters;
  for (const auto& [name, value] : rule["params"].members()) parameters[name] = value.text();
  for (const auto& [name, value] : parameters) out.append(name).append(value);
  for (const std::string_view member : {"expr", "onSuccess", "onFailure"})
    out += rule[member].text();
  if (rule["disabled"].is_true()) out += kPresent;
}

Guid Md5Of(std::string_view bytes) {
  std::array<std::uint8_t, EVP_MAX_MD_SIZE> sum{};
  const auto digest = [&](const EVP_MD* kind) {
    return EVP_Digest(bytes.data(), bytes.size(), sum.data(), nullptr, kind, nullptr) == 1;
  };
  // OpenSSL in FIPS mode has no MD5. Records store their GUID, so brokers agree all the same.
  if (!digest(EVP_md5())) {
    ERR_clear_error();
    const bool digested = digest(EVP_sha256());
    KRONIKA_CHECK(digested, "OpenSSL has neither MD5 nor SHA-256");
  }
  Guid out;
  std::ranges::copy_n(sum.begin(), out.size(), out.begin());
  return out;
}

std::unexpected<Error> WrongMember(std::string_view name, std::string_view expected) {
  return Fail(ErrorCode::kInvalidArgument, fmt::format("'{}' must be {}", name, expected));
}

bool IsListOfStrings(const Json& json) {
  return json.is_null() || (json.is_array() && std::ranges::all_of(json.items(), &Json::is_string));
}

Result<std::vector<SchemaReference>> ReadReferences(const Json& list) {
  if (!list.is_null() && !list.is_array()) return WrongMember("references", "an array");
  std::vector<SchemaReference> out;
  for (const Json& each : list.items()) {
    const auto version = each["version"].AsInteger();
    if (!each["name"].is_string() || !each["subject"].is_string() || !version || *version < -1 ||
        *version > INT32_MAX)
      return WrongMember("references", "objects with a name, a subject and a version number");
    out.push_back({std::string(each["name"].text()),
                   {std::string(each["subject"].text()), static_cast<std::int32_t>(*version)}});
  }
  return out;
}

}  // namespace

std::string Describe(const VersionKey& key) {
  return fmt::format("version {} of subject '{}'", key.version, key.subject);
}

void Content::Seal() {
  guid = digest = DigestOf(*this);
}

std::size_t SizeOf(const Content& content) {
  std::size_t out = content.text.size();
  for (const SchemaReference& each : content.references)
    out += each.name.size() + each.target.subject.size();
  for (const Json* each : {&content.metadata, &content.rule_set}) {
    if (!each->is_null()) out += CompactJson(*each).size();
  }
  return out;
}

Guid DigestOf(const Content& content) {
  std::string bytes = content.text;
  for (const auto& [name, target] : content.references) {
    bytes.append(name).append(target.subject);
    for (int shift = 24; shift >= 0; shift -= 8)
      bytes += static_cast<char>(target.version >> shift);
  }
  if (!content.metadata.is_null()) {
    bytes += kPresent;
    for (const auto& part : content.metadata.members()) AppendTexts(bytes, part.value);
  }
  if (!content.rule_set.is_null()) {
    bytes += kPresent;
    for (const std::string_view list : kRuleLists) {
      for (const Json& rule : content.rule_set[list].items()) AppendRule(bytes, rule);
    }
    bytes += content.rule_set["enableAt"].text();
  }
  return Md5Of(bytes);
}

Result<Content> ReadContent(const Json& object) {
  Content out;
  for (const std::string_view name : {"schemaType", "schema"}) {
    if (!object[name].is_null() && !object[name].is_string()) return WrongMember(name, "a string");
  }
  if (!object["schemaType"].text().empty()) out.type = object["schemaType"].text();
  out.text = object["schema"].text();
  KRONIKA_ASSIGN(out.references, ReadReferences(object["references"]));
  KRONIKA_ASSIGN(out.metadata, ReadMetadata(object["metadata"]));
  out.rule_set = object["ruleSet"];
  if (!out.rule_set.is_null() && !out.rule_set.is_object())
    return WrongMember("ruleSet", "an object");
  return out;
}

void WriteContent(const Content& content, Json& object) {
  object.Set("schemaType", Json::String(content.type));
  Json references = Json::Array();
  for (const auto& [name, target] : content.references) {
    references.Append(Json::Object({{"name", Json::String(name)},
                                    {"subject", Json::String(target.subject)},
                                    {"version", Json::Integer(target.version)}}));
  }
  if (!content.references.empty()) object.Set("references", std::move(references));
  if (!content.metadata.is_null()) object.Set("metadata", content.metadata);
  if (!content.rule_set.is_null()) object.Set("ruleSet", content.rule_set);
  object.Set("schema", Json::String(content.text));
}

Result<Json> ReadMetadata(const Json& metadata) {
  if (metadata.is_null()) return Json();
  if (!metadata.is_object()) return WrongMember("metadata", "an object");
  const Json& tags = metadata["tags"];
  if (!(tags.is_null() || tags.is_object()) ||
      !std::ranges::all_of(tags.members(), IsListOfStrings, &schema::JsonMember::value))
    return WrongMember("metadata.tags", "an object of string arrays");
  const Json& properties = metadata["properties"];
  const auto is_nested = [](const Json& value) { return value.is_array() || value.is_object(); };
  if (!(properties.is_null() || properties.is_object()) ||
      std::ranges::any_of(properties.members(), is_nested, &schema::JsonMember::value))
    return WrongMember("metadata.properties", "an object of strings");
  if (!IsListOfStrings(metadata["sensitive"]))
    return WrongMember("metadata.sensitive", "an array of strings");
  return MergeMetadata({}, metadata);
}

Json MergeMetadata(const Json& below, const Json& above) {
  if (below.is_null() && above.is_null()) return {};
  MetadataParts parts;
  parts.Add(below);
  parts.Add(above);
  return parts.ToJson();
}

Json WithProperty(const Json& metadata, std::string_view name, std::string_view value) {
  MetadataParts parts;
  parts.Add(metadata);
  parts.properties[std::string(name)] = value;
  if (value.empty()) parts.properties.erase(std::string(name));
  return parts.ToJson();
}

bool HasRules(const Json& rule_set) {
  return std::ranges::any_of(kRuleLists,
                             [&](auto list) { return !rule_set[list].items().empty(); });
}

bool HasRuleOfType(const Json& rule_set, std::string_view type) {
  return std::ranges::any_of(kRuleLists, [&](auto list) {
    return std::ranges::any_of(rule_set[list].items(),
                               [&](const Json& rule) { return rule["type"].text() == type; });
  });
}

}  // namespace kronika::registry
