// See parsed_schemas.h.
#include "cmd/services/registry/state/parsed_schemas.h"

#include <fmt/format.h>

#include <map>

namespace kronika::registry {
namespace {

// What an entry costs beside its text.
constexpr std::size_t kEntryOverheadBytes = 256;

std::unexpected<Error> BadReferences(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

}  // namespace

// The schemas that one schema needs. Each is visited once, however many paths lead to it.
class ParsedSchemas::Resolution {
 public:
  Resolution(ParsedSchemas& cache, const State& state) : cache_(cache), state_(state) {}

  Result<SchemaPtr> Run(const Content& content, schema::Origin origin) {
    KRONIKA_TRY(Collect(content, 1));
    std::size_t loaded_bytes = 0;
    for (const ContextId& id : order_) {
      const ContentPtr& stored = state_.FindId(id)->content;
      SchemaPtr& parsed = nodes_[id].parsed;
      if (parsed = cache_.Cached(id, stored); !parsed) {
        auto fresh = ParseOne(*stored, schema::Origin::kStored);
        if (!fresh) {
          return BadReferences(fmt::format("the referenced schema with id {} is invalid: {}", id.id,
                                           fresh.error().text));
        }
        parsed = std::move(*fresh);
        cache_.Cache({id, stored, parsed, parsed->LoadedBytes()});
      }
      // A schema that copies what it imports counts with those copies.
      loaded_bytes += parsed->LoadedBytes();
      if (loaded_bytes > kReferencedBytesMax) return TooMany();
    }
    return ParseOne(content, origin);
  }
  std::size_t referenced_bytes() const { return bytes_; }

 private:
  struct Node {
    std::size_t height = 0;  // 0 while its references are being collected
    SchemaPtr parsed;
  };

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
    for (const auto& [name, target] : content.references)
      references.push_back(
          {name, nodes_[state_.FindVersion(content.Qualified(target))->schema()].parsed});
    return schema::Parse(
        {.format = *format, .text = content.text, .references = references, .origin = origin});
  }

  ParsedSchemas& cache_;
  const State& state_;
  std::map<ContextId, Node> nodes_;
  std::vector<ContextId> order_;  // each behind its references
  std::size_t bytes_ = 0;
};

Result<SchemaPtr> ParsedSchemas::Stored(const State& state, const ContextId& id) {
  const ContentPtr& content = state.FindId(id)->content;
  if (SchemaPtr cached = Cached(id, content)) return cached;
  Resolution resolution(*this, state);
  KRONIKA_ASSIGN(SchemaPtr parsed, resolution.Run(*content, schema::Origin::kStored));
  Cache({id, content, parsed, parsed->LoadedBytes() + resolution.referenced_bytes()});
  return parsed;
}

Result<SchemaPtr> ParsedSchemas::Parse(const State& state, const Content& content,
                                       schema::Origin origin) {
  return Resolution(*this, state).Run(content, origin);
}

SchemaPtr ParsedSchemas::Cached(const ContextId& id, const ContentPtr& content) {
  const std::lock_guard lock(mutex_);
  const auto found = by_id_.find(id);
  if (found == by_id_.end() || found->second->content != content) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return found->second->schema;
}

void ParsedSchemas::Cache(Entry entry) {
  std::list<Entry> evicted;  // destroyed outside the lock
  const std::lock_guard lock(mutex_);
  const auto evict = [&](std::list<Entry>::iterator old) {
    text_bytes_ -= old->bytes;
    by_id_.erase(old->id);
    evicted.splice(evicted.end(), entries_, old);
  };
  if (const auto old = by_id_.find(entry.id); old != by_id_.end()) evict(old->second);
  entry.bytes += kEntryOverheadBytes;
  text_bytes_ += entry.bytes;
  entries_.push_front(std::move(entry));
  by_id_[entries_.front().id] = entries_.begin();
  while (text_bytes_ > text_bytes_max_ && entries_.size() > 1) evict(std::prev(entries_.end()));
}

}  // namespace kronika::registry
