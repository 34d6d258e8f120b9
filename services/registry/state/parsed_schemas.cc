// See parsed_schemas.h.
#include "services/registry/state/parsed_schemas.h"

#include <fmt/format.h>

#include <iterator>
#include <map>
#include <utility>

namespace kronika::registry {
namespace {

// What an entry costs beside its text.
constexpr std::size_t kEntryOverheadBytes = 256;
// The limit is in bytes of text, of which each takes about this much memory once it is parsed.
constexpr std::size_t kMemoryPerTextByte = 32;

std::unexpected<Error> BadReferences(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

}  // namespace

struct ParsedSchemas::Entry {
  Entry(ParsedSchemas& owner, ContextId schema_id, ContentPtr stored, SchemaPtr parsed,
        std::vector<EntryPtr> direct_references)
      : cache(owner),
        id(std::move(schema_id)),
        content(std::move(stored)),
        schema(std::move(parsed)),
        references(std::move(direct_references)),
        bytes(schema->LoadedBytes() - schema->SharedBytes() + kEntryOverheadBytes) {
    const std::lock_guard lock(cache.mutex_);
    cache.text_bytes_ += bytes;
  }
  Entry(const Entry&) = delete;
  Entry& operator=(const Entry&) = delete;
  ~Entry() {
    const std::lock_guard lock(cache.mutex_);
    cache.text_bytes_ -= bytes + validation_bytes;
    const auto slot = cache.by_id_.find(id);
    if (slot != cache.by_id_.end() && slot->second.entry.expired()) cache.by_id_.erase(slot);
  }

  ParsedSchemas& cache;
  const ContextId id;
  const ContentPtr content;  // after a hard deletion or a recovery, an import may reuse the id
  const SchemaPtr schema;
  const std::vector<EntryPtr> references;
  const std::size_t bytes;
  mutable std::size_t validation_bytes = 0;  // under the cache's lock
};

// The schemas that one schema needs. Each is visited once, however many paths lead to it.
class ParsedSchemas::Resolution {
 public:
  Resolution(ParsedSchemas& cache, const State& state) : cache_(cache), state_(state) {}

  Result<SchemaPtr> Run(const Content& content, schema::Origin origin) {
    KRONIKA_TRY(Collect(content, 1));
    std::size_t loaded_bytes = 0;
    for (const ContextId& id : order_) {
      const ContentPtr& stored = state_.FindId(id)->content;
      EntryPtr& entry = nodes_[id].entry;
      if (entry = cache_.Cached(id, stored); !entry) {
        auto fresh = ParseOne(*stored, schema::Origin::kStored);
        if (!fresh) {
          return BadReferences(fmt::format("the referenced schema with id {} is invalid: {}", id.id,
                                           fresh.error().text));
        }
        entry = Cache(id, stored, std::move(*fresh));
      }
      // A schema that copies what it imports counts with those copies.
      loaded_bytes += entry->schema->LoadedBytes();
      if (loaded_bytes > kReferencedBytesMax) return TooMany();
    }
    return ParseOne(content, origin);
  }

  // For a schema whose references have been parsed.
  EntryPtr Cache(const ContextId& id, const ContentPtr& content, SchemaPtr parsed) {
    std::vector<EntryPtr> references;
    for (const SchemaReference& reference : content->references)
      references.push_back(EntryOf(*content, reference));
    auto entry = std::make_shared<const Entry>(cache_, id, content, std::move(parsed),
                                               std::move(references));
    cache_.Cache(entry);
    return entry;
  }

 private:
  struct Node {
    std::size_t height = 0;  // 0 while its references are being collected
    EntryPtr entry;
  };

  const EntryPtr& EntryOf(const Content& content, const SchemaReference& reference) const {
    return nodes_.at(state_.FindVersion(content.Qualified(reference.target))->schema()).entry;
  }

  // Returns the length of the longest chain of references that starts here.
  Result<std::size_t> Collect(const Content& content, std::size_t depth) {
    const auto too_deep = [] {
      return BadReferences(
          fmt::format("references are nested more than {} levels deep", schema::kDepthMax));
    };
    if (content.references.size() > kReferencesMax) return TooMany();
    std::size_t height = 0;
    for (const auto& [name, target] : content.references) {
      const Version* version = state_.FindVersion(content.Qualified(target));
      if (version == nullptr) {
        return BadReferences(fmt::format("reference '{}' names {}, which does not exist", name,
                                         Describe(content.Qualified(target))));
      }
      const auto [node, is_new] = nodes_.try_emplace(version->schema());
      if (is_new) {
        const Content& referenced = *state_.FindId(version->schema())->content;
        bytes_ += referenced.text.size();
        if (nodes_.size() > kReferencesMax || bytes_ > kReferencedBytesMax) return TooMany();
        if (depth > schema::kDepthMax) return too_deep();
        KRONIKA_ASSIGN(const std::size_t below, Collect(referenced, depth + 1));
        node->second.height = below + 1;
        order_.push_back(version->schema());
      }
      if (node->second.height == 0)
        return BadReferences(fmt::format("{} refers to itself", Describe(target)));
      height = std::max(height, node->second.height);
    }
    if (height > schema::kDepthMax) return too_deep();
    return height;
  }

  static std::unexpected<Error> TooMany() {
    return BadReferences(fmt::format("a schema may refer to at most {} others, of {} MiB in all",
                                     kReferencesMax, kReferencedBytesMax >> 20));
  }

  Result<SchemaPtr> ParseOne(const Content& content, schema::Origin origin) {
    const auto format = schema::FormatNamed(content.type);
    if (!format) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("the schema type '{:.40}' is unknown; use AVRO, PROTOBUF or JSON",
                              content.type));
    }
    std::vector<schema::Reference> references;
    for (const SchemaReference& reference : content.references)
      references.push_back({reference.name, EntryOf(content, reference)->schema});
    return schema::Parse({.format = *format,
                          .text = content.text,
                          .references = references,
                          .origin = origin,
                          .imports = &cache_.imports_});
  }

  ParsedSchemas& cache_;
  const State& state_;
  std::map<ContextId, Node> nodes_;
  std::vector<ContextId> order_;  // each behind its references
  std::size_t bytes_ = 0;
};

Result<SchemaPtr> ParsedSchemas::Stored(const State& state, const ContextId& id) {
  const ContentPtr& content = state.FindId(id)->content;
  if (const EntryPtr cached = Cached(id, content)) return cached->schema;
  Resolution resolution(*this, state);
  KRONIKA_ASSIGN(SchemaPtr parsed, resolution.Run(*content, schema::Origin::kStored));
  return resolution.Cache(id, content, std::move(parsed))->schema;
}

Result<SchemaPtr> ParsedSchemas::ForValidation(const State& state, const ContextId& id) {
  KRONIKA_ASSIGN(SchemaPtr parsed, Stored(state, id));
  const std::size_t bytes = parsed->PrepareValidation() / kMemoryPerTextByte;
  if (bytes == 0) return parsed;
  if (const EntryPtr entry = Cached(id, state.FindId(id)->content)) {
    const std::lock_guard lock(mutex_);
    text_bytes_ += bytes - std::exchange(entry->validation_bytes, bytes);
  }
  while (TakeEvicted() != nullptr) {
  }
  return parsed;
}

Result<SchemaPtr> ParsedSchemas::Parse(const State& state, const Content& content,
                                       schema::Origin origin) {
  return Resolution(*this, state).Run(content, origin);
}

std::size_t ParsedSchemas::bytes() {
  const std::lock_guard lock(mutex_);
  return text_bytes_ + imports_.bytes();
}

ParsedSchemas::EntryPtr ParsedSchemas::Cached(const ContextId& id, const ContentPtr& content) {
  EntryPtr entry;
  const std::lock_guard lock(mutex_);
  const auto slot = by_id_.find(id);
  if (slot == by_id_.end()) return nullptr;
  entry = slot->second.entry.lock();
  if (!entry || entry->content != content) return nullptr;
  MarkUsed(slot->second, entry);
  return entry;
}

void ParsedSchemas::Cache(const EntryPtr& entry) {
  {
    EntryPtr replaced;
    const std::lock_guard lock(mutex_);
    Slot& slot = by_id_[entry->id];
    if (slot.in_recent) replaced = std::exchange(**slot.in_recent, entry);
    slot.entry = entry;
    MarkUsed(slot, entry);
  }
  while (TakeEvicted() != nullptr) {
  }
}

void ParsedSchemas::MarkUsed(Slot& slot, const EntryPtr& entry) {
  if (!slot.in_recent) slot.in_recent = recent_.insert(recent_.begin(), entry);
  slot.is_used = true;
}

ParsedSchemas::EntryPtr ParsedSchemas::TakeEvicted() {
  const std::lock_guard lock(mutex_);
  if (text_bytes_ + imports_.bytes() <= text_bytes_max_ || recent_.size() <= 1) return nullptr;
  while (std::exchange(by_id_.at(recent_.back()->id).is_used, false))
    recent_.splice(recent_.begin(), recent_, std::prev(recent_.end()));
  EntryPtr oldest = std::move(recent_.back());
  recent_.pop_back();
  by_id_.at(oldest->id).in_recent.reset();
  return oldest;
}

}  // namespace kronika::registry
