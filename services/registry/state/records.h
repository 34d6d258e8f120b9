// The records of the topic _schemas. Keys and values are JSON, in the form of Confluent's
// registry, so that either can take over the other's topic (docs/operate/schema-registry.md).
//
// Pure; any thread. Compaction compares keys byte by byte, so their members keep Confluent's order.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "services/registry/state/content.h"

namespace kronika::registry {

// Of a request's body, of a record, and of the records of one write (R5).
inline constexpr std::size_t kMessageBytesMax = std::size_t{4} << 20;

// A request's body, or a record's key or value. Also bounds the number of JSON values, each of
// which takes far more memory than its text. kInvalidArgument.
Result<Json> ParseMessage(std::string_view text);

// A subject that is only a context stands for that context. A change without a value is a
// tombstone.
struct SchemaChange {
  VersionKey key;
  ContentPtr content = nullptr;
  std::int32_t id = 0;
  bool deleted = false;
};
struct ConfigChange {
  std::string subject;
  Json config = {};  // an object with members such as compatibilityLevel
};
struct ModeChange {
  std::string subject;
  std::string mode = {};
};
// Soft-deletes the versions up to `version`.
struct SubjectDeletion {
  std::string subject;
  std::optional<std::int32_t> version = {};
};
// Removes the soft-deleted versions. Only other registries write it.
struct SubjectClearing {
  std::string subject;
};
// Confluent's registry lists and searches only the named contexts that have this record.
struct ContextChange {
  std::string context;
  bool exists = true;
};
// Keeps the default context's highest id beyond hard deletion and compaction (R2), and says in
// which history of the topic it was reached (R3). It is a NOOP record, which other registries skip.
struct IdWatermark {
  std::int32_t highest_id = 0;
  std::string lineage = {};
  std::int64_t generation = 1;
  bool operator==(const IdWatermark&) const = default;
};
// The same for a named context, whose ids jump whenever those of the default context do.
struct ContextWatermark {
  std::string context = {};
  std::int32_t highest_id = 0;
  std::int32_t jumps = 0;  // of the default context, as far as `highest_id` includes them
  bool operator==(const ContextWatermark&) const = default;
};
using Change = std::variant<SchemaChange, ConfigChange, ModeChange, SubjectDeletion,
                            SubjectClearing, ContextChange, IdWatermark, ContextWatermark>;

// A record that cannot be served.
struct Unserved {
  enum class Kind : std::uint8_t {
    kUnreadable,
    kOtherType,  // such as ASSOC; no schema depends on it
  };
  Kind kind = Kind::kUnreadable;
  std::string reason = {};
  std::optional<VersionKey> key = {};
  std::optional<std::int32_t> id = {};  // as far as it can be made out
};

struct NoChange {};
using Decoded = std::variant<NoChange, Change, Unserved>;

struct Record {
  std::string key;
  std::optional<std::string> value;
};

// Accepts any bytes (R6).
Decoded DecodeRecord(std::string_view key, std::optional<std::string_view> value);
std::string EncodeKey(const Change& change);
Record EncodeRecord(const Change& change);

}  // namespace kronika::registry
