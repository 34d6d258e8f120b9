// State: what the records of _schemas add up to. A copy costs a few pointers and is a snapshot,
// which any thread may read while the original takes more records.
//
// Pure. Invariants:
// 1. An id keeps its first schema as long as any version uses it; a record that gives it another
//    one is unreadable (R1).
// 2. The highest id of a context never falls (R2), and covers the ids of unreadable records (R6).
// 3. An id, a subject and an entry of an index exist only while some version needs them.
#pragma once

#include <cstdint>
#include <cstring>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/persistent_map.h"
#include "services/registry/state/records.h"
#include "services/registry/state/snapshot_map.h"

namespace kronika::registry {

struct Version {
  std::int32_t number = 0;
  std::int32_t id = 0;
  ContentPtr content;
  bool deleted = false;  // softly
  std::int64_t timestamp_ms = 0;

  ContextId schema() const { return {content->context, id}; }
};

// Which versions a query sees.
enum class Showing : std::uint8_t { kLive, kAll, kDeleted };

inline bool Shows(Showing showing, const Version& version) {
  return showing == Showing::kAll || version.deleted == (showing == Showing::kDeleted);
}

struct Subject {
  metadata::PersistentMap<std::int32_t, Version> versions;

  // The highest version below `number`; null if there is none.
  const Version* Below(std::int64_t number, Showing showing) const;
  const Version* Latest(Showing showing) const { return Below(INT64_MAX, showing); }
  // The newest first.
  std::vector<const Version*> List(Showing showing) const;
};

struct Context {
  std::int32_t highest_id = 0;
  std::size_t subject_count = 0;
  bool has_record = false;  // a ContextChange
  ContextWatermark watermark = {};

  bool exists() const { return has_record || subject_count > 0; }
};

using IdSet = metadata::PersistentMap<ContextId, bool>;

struct StoredSchema {
  ContentPtr content;
  metadata::PersistentMap<VersionKey, bool> uses;  // the soft-deleted ones, too

  // The highest version of `subject` that has this id; null if there is none.
  const VersionKey* UseBy(std::string_view subject) const;
};

struct UnservedRecord {
  std::int64_t offset = 0;
  Unserved what;
};

struct RecordPlace {
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = 0;
};

class State {
 public:
  explicit State(std::int64_t log_start = 0) : log_start_(log_start) {}

  // Takes the topic's next record, whatever its bytes are.
  void Apply(std::string_view key, std::optional<std::string_view> value, RecordPlace place);

  // Each returns null if there is none.
  const StoredSchema* FindId(const ContextId& id) const { return ids_.Find(id); }
  const Subject* FindSubject(std::string_view name) const { return subjects_.Find(name); }
  const Version* FindVersion(VersionView key) const;
  // The ids whose GUID or digest this is.
  const IdSet* FindGuid(const Guid& guid) const { return guids_.Find(guid); }
  // The ids whose schemas refer to the version directly.
  const IdSet* FindReferrers(const VersionKey& key) const { return referrers_.Find(key); }
  // What is set for this very subject or context.
  const Json* FindConfig(std::string_view subject) const;
  // The subject that `subject` is an alias of, or else itself.
  std::string ResolveAlias(std::string_view subject) const;
  const std::string* FindMode(std::string_view subject) const { return modes_.Find(subject); }
  // An empty one if it was never used.
  Context FindContext(std::string_view context) const;

  // Whether an unreadable record occupies the id, or the version.
  bool IsUnreadable(const ContextId& id) const { return unreadable_ids_.Find(id) != nullptr; }
  bool IsUnreadable(const VersionKey& key) const;

  // The topic's records for `changes`. Another registry may have spelled a key differently; a
  // tombstone is repeated for each spelling, or compaction would bring that record back.
  std::vector<Record> RecordsFor(const std::vector<Change>& changes) const;

  // Sorted. `prefix` is as for schema::MatchesPrefix().
  std::vector<std::string_view> SubjectNames(std::string_view prefix, Showing showing) const;
  // Those that exist, sorted by name; without the default one.
  std::vector<std::string_view> NamedContexts() const;
  // By offset.
  std::vector<UnservedRecord> UnreadableRecords() const;
  void ForEachConfig(const auto& visit) const {
    configs_.ForEach([&](const std::string& subject, const auto& each) { visit(subject, *each); });
  }
  void ForEachMode(const auto& visit) const { modes_.ForEach(visit); }

  std::int64_t log_start() const { return log_start_; }
  const IdWatermark& watermark() const { return watermark_; }
  std::size_t subject_count() const { return subjects_.size(); }
  std::size_t schema_count() const { return ids_.size(); }
  // The texts, references, metadata and rules of all ids.
  std::size_t schema_bytes() const { return schema_bytes_; }
  // Of keys whose newest record is unreadable; and is of another type.
  std::size_t unreadable_count() const { return unreadable_.size(); }
  std::size_t ignored_count() const { return ignored_.size(); }

 private:
  struct Hash {
    std::size_t operator()(std::string_view text) const {
      return std::hash<std::string_view>{}(text);
    }
    std::size_t operator()(const VersionKey& key) const {
      return (*this)(key.subject) + static_cast<std::size_t>(key.version);
    }
    std::size_t operator()(const ContextId& key) const {
      return (*this)(key.context) + static_cast<std::size_t>(key.id);
    }
    std::size_t operator()(const Guid& guid) const {
      std::size_t out = 0;
      std::memcpy(&out, guid.data(), sizeof out);
      return out;
    }
  };
  using UnservedMap = SnapshotMap<std::string, std::shared_ptr<const UnservedRecord>, Hash>;

  void Take(const SchemaChange& change, RecordPlace place);
  void Take(const ConfigChange& change, RecordPlace place);
  void Take(const ModeChange& change, RecordPlace place);
  void Take(const SubjectDeletion& change, RecordPlace place);
  void Take(const SubjectClearing& change, RecordPlace place);
  void Take(const IdWatermark& change, RecordPlace place);
  void Take(const ContextChange& change, RecordPlace place);
  void Take(const ContextWatermark& change, RecordPlace place);
  void ChangeContext(std::string_view context, const auto& change);
  void NoteSpelling(const Change& change, std::string_view key, bool tombstone);
  void TakeUnserved(std::string key, UnservedRecord record);
  std::optional<Unserved> FindConflict(const Change& change) const;
  void RemoveVersion(const VersionKey& key);
  void IndexId(const ContextId& id, const Content& content, bool present);

  metadata::PersistentMap<std::string, Context> contexts_;
  SnapshotMap<ContextId, StoredSchema, Hash> ids_;
  SnapshotMap<std::string, Subject, Hash> subjects_;
  SnapshotMap<Guid, IdSet, Hash> guids_;
  SnapshotMap<VersionKey, IdSet, Hash> referrers_;
  SnapshotMap<std::string, std::shared_ptr<const Json>, Hash> configs_;
  SnapshotMap<std::string, std::string, Hash> modes_;
  SnapshotMap<std::string, metadata::PersistentMap<std::string, bool>, Hash> other_spellings_;
  // By the record's key, so that a later record replaces one here as it does in compaction.
  UnservedMap unreadable_;
  UnservedMap ignored_;
  SnapshotMap<ContextId, bool, Hash> unreadable_ids_;
  std::int64_t log_start_;
  std::size_t schema_bytes_ = 0;
  IdWatermark watermark_;
};

}  // namespace kronika::registry
