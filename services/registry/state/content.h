// Content: what a schema id stands for. Many subjects and versions may share it.
//
// Pure; any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "schema/framing.h"
#include "schema/json_document.h"
#include "schema/subject_name.h"

namespace kronika::registry {

using schema::ContextOf;
using schema::Guid;
using schema::Json;

struct VersionView {
  std::string_view subject;
  std::int32_t version = 0;
};

// One version of one subject.
struct VersionKey {
  std::string subject;
  std::int32_t version = 0;
  bool operator==(const VersionKey&) const = default;
  // NOLINTNEXTLINE(google-explicit-constructor): maps are searched without a copy of the subject
  operator VersionView() const { return {subject, version}; }
};

inline bool operator<(VersionView one, VersionView other) {
  const int order = one.subject.compare(other.subject);
  return order != 0 ? order < 0 : one.version < other.version;
}

// "version 2 of subject 'orders-value'"
std::string Describe(const VersionKey& key);

// Each context counts its ids by itself.
struct ContextId {
  std::string context = {};
  std::int32_t id = 0;
  auto operator<=>(const ContextId&) const = default;
};

struct SchemaReference {
  std::string name;
  VersionKey target;  // as it was written; see Content::Qualified()
  bool operator==(const SchemaReference&) const = default;
};

struct Content {
  std::string type = "AVRO";  // another registry may have stored a type that we cannot parse
  std::string text = {};
  std::vector<SchemaReference> references = {};
  Json metadata = {};        // null, or as ReadMetadata() returns it
  Json rule_set = {};        // null, or as another registry wrote it
  Guid digest = {};          // DigestOf() the members above
  Guid guid = {};            // the digest, unless another registry has stored a different one
  std::string context = {};  // of its id; not part of the digest

  // The version that the target of one of its references means.
  VersionKey Qualified(const VersionKey& target) const {
    return {schema::QualifiedSubject(context, target.subject), target.version};
  }
  // Computes `digest` and `guid`.
  void Seal();
  bool SameAs(const Content& other) const {
    return digest == other.digest && type == other.type && text == other.text &&
           references == other.references;
  }
};
using ContentPtr = std::shared_ptr<const Content>;

// About the bytes of its text, references, metadata and rules.
std::size_t SizeOf(const Content& content);
// Confluent's GUID: an MD5 over the text, the references, the metadata and the rules.
Guid DigestOf(const Content& content);

// Reads the members schemaType, schema, references, metadata and ruleSet, which requests and
// records have in common. The result is not sealed. kInvalidArgument names the member.
Result<Content> ReadContent(const Json& object);
// Adds the same members to `object`; empty ones are left out.
void WriteContent(const Content& content, Json& object);

// Tags, properties and sensitive names, each sorted. Null stays null. kInvalidArgument.
Result<Json> ReadMetadata(const Json& metadata);
// Properties of `above` replace those of `below`; tags and sensitive names are joined.
Json MergeMetadata(const Json& below, const Json& above);
// An empty value removes the property.
Json WithProperty(const Json& metadata, std::string_view name, std::string_view value);
bool HasRules(const Json& rule_set);
bool HasRuleOfType(const Json& rule_set, std::string_view type);

}  // namespace kronika::registry
