// ParsedSchemas parses schemas together with all that they refer to, and caches the stored ones.
//
// Any thread. A parser never runs under the lock. The number, depth and size of references are
// checked before any parser runs (R5).
#pragma once

#include <list>
#include <map>
#include <memory>
#include <mutex>

#include "cmd/schema/schema.h"
#include "cmd/services/registry/state/state.h"

namespace kronika::registry {

using SchemaPtr = std::shared_ptr<const schema::Schema>;

// Of all that one schema refers to, directly or not.
inline constexpr std::size_t kReferencesMax = 1000;
inline constexpr std::size_t kReferencedBytesMax = std::size_t{16} << 20;

class ParsedSchemas {
 public:
  // The cache is measured in the text of its schemas and of their references.
  explicit ParsedSchemas(std::size_t text_bytes_max = 16 << 20) : text_bytes_max_(text_bytes_max) {}

  // Both fail with kInvalidArgument. `id` is one of `state`.
  Result<SchemaPtr> Stored(const State& state, const ContextId& id);
  Result<SchemaPtr> Parse(const State& state, const Content& content, schema::Origin origin);

 private:
  struct Entry {
    ContextId id;
    ContentPtr content;  // after a hard deletion or a recovery, an import may reuse the id
    SchemaPtr schema;
    std::size_t bytes = 0;
  };
  class Resolution;

  SchemaPtr Cached(const ContextId& id, const ContentPtr& content);
  void Cache(Entry entry);

  const std::size_t text_bytes_max_;
  std::mutex mutex_;
  std::list<Entry> entries_;  // the most recently used first
  std::map<ContextId, std::list<Entry>::iterator> by_id_;
  std::size_t text_bytes_ = 0;
};

}  // namespace kronika::registry
