// ParsedSchemas parses schemas together with all that they refer to, and caches the stored ones.
//
// Any thread. A parser never runs under the lock. The number, depth and size of references are
// checked before any parser runs (R5).
#pragma once

#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>

#include "schema/protobuf/import_cache.h"
#include "schema/schema.h"
#include "services/registry/state/state.h"

namespace kronika::registry {

using SchemaPtr = std::shared_ptr<const schema::Schema>;

// Of all that one schema refers to, directly or not.
inline constexpr std::size_t kReferencesMax = 1000;
inline constexpr std::size_t kReferencedBytesMax = std::size_t{16} << 20;

class ParsedSchemas {
 public:
  // The cache is measured in the text of its schemas. What several refer to is counted once.
  explicit ParsedSchemas(std::size_t text_bytes_max = 16 << 20) : text_bytes_max_(text_bytes_max) {}

  // Both fail with kInvalidArgument. `id` is one of `state`.
  Result<SchemaPtr> Stored(const State& state, const ContextId& id);
  Result<SchemaPtr> Parse(const State& state, const Content& content, schema::Origin origin);
  // As Stored(). What the schema builds to validate records counts towards the limit, too.
  Result<SchemaPtr> ForValidation(const State& state, const ContextId& id);

  // What counts towards the limit.
  std::size_t bytes();

 private:
  // An entry lives while it is in `recent_`, or another entry refers to it. Its destructor takes
  // the lock, so none is released under the lock.
  struct Entry;
  using EntryPtr = std::shared_ptr<const Entry>;
  struct Slot {
    std::weak_ptr<const Entry> entry;
    std::optional<std::list<EntryPtr>::iterator> in_recent;
    bool is_used = false;  // since eviction last passed over it
  };
  struct IdHash {
    std::size_t operator()(const ContextId& key) const {
      return std::hash<std::string>{}(key.context) + static_cast<std::size_t>(key.id);
    }
  };
  class Resolution;

  EntryPtr Cached(const ContextId& id, const ContentPtr& content);
  void Cache(const EntryPtr& entry);
  void MarkUsed(Slot& slot, const EntryPtr& entry);
  // Null if the cache is within its limit.
  EntryPtr TakeEvicted();

  const std::size_t text_bytes_max_;
  schema::ImportCache imports_;
  std::mutex mutex_;
  std::size_t text_bytes_ = 0;  // of all entries that live
  std::unordered_map<ContextId, Slot, IdHash> by_id_;
  // Evicted from the back, where a used entry gets a second chance, so that a hit moves nothing.
  std::list<EntryPtr> recent_;  // destroyed before the members above
};

}  // namespace kronika::registry
