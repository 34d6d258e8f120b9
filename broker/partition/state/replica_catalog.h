// ReplicaCatalog: what a replica knows of its partition's objects in the bucket. It reads like a
// pointer to the committed wal::Catalog, which is null until an extent is committed or adopted.
//
// On the shard's loop. A catalog never changes: each change makes another one, so a read that is
// under way keeps its own.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "wal/remote/catalog.h"

namespace kronika::broker {

class ReplicaCatalog {
 public:
  const wal::CatalogPtr& get() const { return catalog_; }
  const wal::Catalog* operator->() const { return catalog_.get(); }
  explicit operator bool() const { return catalog_ != nullptr; }
  bool serves_reads() const { return catalog_ && catalog_->serves_reads(); }

  void Clear() { catalog_.reset(); }
  void Set(wal::Catalog catalog) { catalog_ = std::make_shared<wal::Catalog>(std::move(catalog)); }
  // The same for one that may name other objects for the same offsets.
  void Replace(wal::Catalog catalog) {
    ++replacements_;
    Set(std::move(catalog));
  }
  std::uint32_t replacements() const { return replacements_; }
  void Trim(std::int64_t start) {
    if (!catalog_ || start <= catalog_->start_offset) return;
    wal::Catalog trimmed = *catalog_;
    trimmed.Trim(start);
    Set(std::move(trimmed));
  }

  // For the uploader, while it copies a compacted log.
  void HoldCompaction(bool held) { compaction_is_held_ = held; }
  // A dropped tombstone would bring back the older records of its key, which the bucket keeps.
  bool blocks_compaction() const { return serves_reads() || compaction_is_held_; }
  // The offset of the last read from the bucket that failed, until ReplicaTiers takes it.
  std::optional<std::int64_t>& unreadable_offset() { return unreadable_offset_; }

 private:
  wal::CatalogPtr catalog_;
  std::uint32_t replacements_ = 0;
  bool compaction_is_held_ = false;
  std::optional<std::int64_t> unreadable_offset_;
};

}  // namespace kronika::broker
