// Schemas by id, with their references; see schema_cache.h.
#include "client/registry/schema_cache.h"

#include <fmt/format.h>

#include <vector>

namespace kronika::client {

Result<SchemaCache::Parsed> SchemaCache::Get(const schema::SchemaId& id, std::string_view subject) {
  const std::pair key(id, std::string(subject));
  if (const auto known = by_id_.find(key); known != by_id_.end()) {
    if (known->second.schema || Now() < known->second.expires_at) return known->second.schema;
  }
  ClearIfFull();
  const auto found = client_.GetById(id, subject);
  Result<Parsed> parsed = found ? Parse(found->schema) : std::unexpected(found.error());
  if (parsed) return by_id_.insert_or_assign(key, Entry{parsed}).first->second.schema;
  Error& error = parsed.error();
  error.text = fmt::format("schema {}: {}", schema::Describe(id), error.text);
  if (error.code != ErrorCode::kUnavailable && error.code != ErrorCode::kTimedOut)
    by_id_.insert_or_assign(key, Entry{parsed, Now() + kFailureLifetime});
  return parsed;
}

Result<SchemaCache::Parsed> SchemaCache::Parse(const SchemaText& text, schema::Origin origin) {
  ClearIfFull();
  Walk walk;
  return Resolve(text, origin, walk);
}

Result<DecodedData> SchemaCache::Decode(Bytes data, std::optional<Bytes> header,
                                        std::string_view subject) {
  KRONIKA_ASSIGN(const schema::Framed framed, schema::Unframe(data, header));
  KRONIKA_ASSIGN(const Parsed parsed, Get(framed.id, subject));
  std::string scratch;
  auto json = parsed->PayloadToJson(framed.Payload(scratch));
  if (!json) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the data does not match schema {}: {}", schema::Describe(framed.id),
                            json.error().Describe()));
  }
  DecodedData out{.id = framed.id, .format = parsed->format(), .json = std::move(*json)};
  if (out.format == schema::Format::kProtobuf) {
    KRONIKA_ASSIGN(out.message, parsed->RecordName(framed.Payload(scratch)));
  }
  return out;
}

Result<SchemaCache::Parsed> SchemaCache::Resolve(const SchemaText& text, schema::Origin origin,
                                                 Walk& walk) {
  std::vector<schema::Reference> references;
  for (const SchemaReference& reference : text.references) {
    KRONIKA_ASSIGN(Parsed parsed, Resolve(reference, walk));
    references.push_back({.name = reference.name, .schema = std::move(parsed)});
  }
  KRONIKA_ASSIGN(Parsed parsed, schema::Parse({.format = text.format,
                                               .text = text.text,
                                               .references = references,
                                               .origin = origin,
                                               .imports = &imports_}));
  text_bytes_ += parsed->LoadedBytes() - parsed->SharedBytes();
  return parsed;
}

Result<SchemaCache::Parsed> SchemaCache::Resolve(const SchemaReference& reference, Walk& walk) {
  std::pair key(reference.subject, reference.version);
  if (const auto known = by_version_.find(key); known != by_version_.end()) return known->second;
  if (walk.depth == schema::kDepthMax || ++walk.fetched > kReferencesMax ||
      LoadedBytes() > 2 * kTextBytesMax) {
    return Fail(
        ErrorCode::kInvalidArgument,
        fmt::format("the references are circular, or exceed {} levels, {} schemas or {} MiB",
                    schema::kDepthMax, kReferencesMax, kTextBytesMax >> 20));
  }
  // Records outlive the soft deletion of their schemas.
  const Deleted deleted = reference.version == kLatestVersion ? Deleted::kHide : Deleted::kInclude;
  auto found = client_.GetVersion(reference.subject, reference.version, deleted);
  if (!found) {
    return Fail(found.error().code,
                fmt::format("reference {}: {}", reference.name, found.error().text));
  }
  ++walk.depth;
  KRONIKA_ASSIGN(Parsed parsed, Resolve(found->schema, schema::Origin::kStored, walk));
  --walk.depth;
  if (reference.version != kLatestVersion) by_version_.emplace(std::move(key), parsed);
  return parsed;
}

void SchemaCache::ClearIfFull() {
  if (by_id_.size() + by_version_.size() < kEntriesMax && LoadedBytes() < kTextBytesMax) return;
  by_id_.clear();
  by_version_.clear();
  imports_ = {};
  text_bytes_ = 0;
}

}  // namespace kronika::client
