// SchemaCache: fetches schemas with their references from a registry, parses them, and keeps them
// for the records that follow.
//
// One thread; blocks. It holds what one login may read, so users must not share it. When it is
// full, it starts anew. An id that is unknown, forbidden or unusable is asked for again after
// kFailureLifetime, so a topic of such records does not cost one request for each.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "client/registry/registry_client.h"
#include "schema/protobuf/import_cache.h"

namespace kronika::client {

struct DecodedData {
  schema::SchemaId id;
  schema::Format format = schema::Format::kAvro;
  std::string json;
  std::string message = {};  // the full name of its Protobuf type
};

class SchemaCache {
 public:
  using Parsed = std::shared_ptr<const schema::Schema>;

  static constexpr std::size_t kEntriesMax = 10'000;
  static constexpr std::size_t kTextBytesMax = std::size_t{16} << 20;
  static constexpr std::size_t kReferencesMax = 1000;  // fetched for one schema
  static constexpr Milliseconds kFailureLifetime{10'000};

  explicit SchemaCache(RegistryClient client) : client_(std::move(client)) {}

  // The errors are those of RegistryClient and schema::Parse(). `subject` is as for GetById().
  Result<Parsed> Get(const schema::SchemaId& id, std::string_view subject = {});
  Result<Parsed> Parse(const SchemaText& text, schema::Origin origin = schema::Origin::kStored);

  // A record's key or value as JSON; `header` is as for schema::Unframe(). Data that has no schema
  // id or does not match its schema fails with kInvalidArgument.
  Result<DecodedData> Decode(Bytes data, std::optional<Bytes> header,
                             std::string_view subject = {});

  const RegistryClient& client() const { return client_; }

 private:
  struct Entry {
    Result<Parsed> schema;
    Moment expires_at = Moment::max();
  };
  // The progress of one schema's resolution.
  struct Walk {
    std::size_t depth = 0;
    std::size_t fetched = 0;
  };

  Result<Parsed> Resolve(const SchemaText& text, schema::Origin origin, Walk& walk);
  Result<Parsed> Resolve(const SchemaReference& reference, Walk& walk);
  std::size_t LoadedBytes() const { return text_bytes_ + imports_.bytes(); }
  void ClearIfFull();

  RegistryClient client_;
  std::map<std::pair<schema::SchemaId, std::string>, Entry> by_id_;
  std::map<std::pair<std::string, std::int32_t>, Parsed> by_version_;
  schema::ImportCache imports_;
  std::size_t text_bytes_ = 0;  // without those in imports_
};

}  // namespace kronika::client
