// TierHost: a replica, as the parts of tiered storage see it. On the shard's loop.
#pragma once

#include "metadata/configs/topic_configs.h"
#include "wal/log/partition_log.h"
#include "wal/remote/catalog.h"

namespace kronika::broker {

class TierHost {
 public:
  virtual ~TierHost() = default;
  // Good for this turn. Null unless the replica serves as leader, in the term that it did last.
  virtual wal::PartitionLog* LeaderLog() const = 0;
  // Before the first extent it has only the log's start.
  virtual wal::CatalogPtr CurrentCatalog() const = 0;
  // Grows whenever the catalog changes by more than an extent or a trim.
  virtual std::uint32_t catalog_replacements() const = 0;
  virtual const metadata::TopicSettings& settings() const = 0;
  virtual GroupId group_id() const = 0;
  virtual const std::string& name() const = 0;
  virtual std::int64_t local_start_offset() const = 0;
  virtual std::int64_t last_stable_offset() const = 0;
  virtual std::uint32_t segment_bytes() const = 0;
  virtual std::int64_t now_ms() const = 0;  // by the clock of its entries
  virtual Index applied() const = 0;
  // For the key of a new object.
  virtual std::uint64_t NonceOf(std::uint64_t random) const = 0;
  virtual Result<Index> ProposeExtent(const wal::Extent& extent) = 0;
  // Its own segments could not be read.
  virtual void OnReadFailed(const Error& error) = 0;
  // It follows a leader and is not in sync, so its catalog may be outdated.
  virtual bool IsOutOfSync() const { return false; }
};

}  // namespace kronika::broker
