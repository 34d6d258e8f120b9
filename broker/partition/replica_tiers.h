// ReplicaTiers: ties the parts of tiered storage (broker/tiering) to a replica, and drops from its
// disk what the bucket has. A replica has one from the moment its topic is tiered.
//
// On the worker's loop.
// 1. The log's start is replicated. The local start is each replica's own, and never lies above the
//    end of its catalog (safety rule S1).
// 2. Nothing but a read below the local start waits for the store (S6).
// 3. It drops only with a permit (G1), and only as far as its ObjectWatch allows (S7).
#pragma once

#include <optional>

#include "broker/partition/leader.h"
#include "broker/tiering/catalog_lookup.h"
#include "broker/tiering/catalog_repair.h"
#include "broker/tiering/extent_remover.h"
#include "broker/tiering/object_watch.h"
#include "broker/tiering/remote_retention.h"
#include "broker/tiering/uploader.h"

namespace kronika::broker {

class ReplicaTiers final : private TierHost {
 public:
  // `leader` is null while the replica does not lead.
  ReplicaTiers(ReplicaLog& log, const std::unique_ptr<Leader>& leader);

  void OnTimer();
  void OnControlApplied();
  // As ReplicaLog's, over both tiers. It also carries out remote.log.delete.on.disable.
  std::optional<wal::Expiry> PlanRetention(const DeletionPermit& permit);
  TierStatus Describe() const;
  // What a leader tells followers whose disks are nearly full; empty while there are none.
  const std::string& told_extent() const { return told_extent_; }
  // True: it has changed.
  bool RefreshToldExtent();
  // As Partition::Restore, for a request with a catalog.
  void Adopt(const RestoreRequest& request, AppendDone done);
  // From a follower; see catalog_repair.h.
  Status TakeOffer(CatalogOffer offer);
  // The disk is short, and the topic deleted: for some seconds its local limits count as zero.
  // Gives the local bytes that this cannot free.
  std::uint64_t ShedUploaded();
  // Null without a bucket.
  ObjectWatch* objects() { return objects_ ? &*objects_ : nullptr; }

 private:
  struct Leading {
    Leading(Term led, const PartitionEnvironment& environment, TierHost& host)
        : term(led),
          uploader(environment.loop, environment.tiering, host),
          retention(environment.tiering, host) {}
    Term term;
    Uploader uploader;
    RemoteRetention retention;
  };
  void FollowLeadership();
  void RestartLeading();
  void LookUpCatalog(const wal::PartitionLog& local);
  std::string BlockingLoss() const;
  void TakeCatalog(const wal::Catalog& found, const std::string& repaired_key);
  bool MayRepair() const;
  void FollowLosses();
  void BeginRepair(std::int64_t lost_from, std::optional<wal::Catalog> draft);
  std::int64_t PlanDrop(wal::PartitionLog& local, const DeletionPermit& permit) const;
  void DropUploaded(wal::PartitionLog& local);
  void ProposeDisable();

  wal::PartitionLog* LeaderLog() const override;
  wal::CatalogPtr CurrentCatalog() const override;
  const metadata::TopicSettings& settings() const override { return log_.settings(); }
  std::uint32_t catalog_replacements() const override { return log_.catalog().replacements(); }
  bool IsOutOfSync() const override;
  std::int64_t local_start_offset() const override { return log_.local_start_offset(); }
  GroupId group_id() const override { return log_.group_id(); }
  const std::string& name() const override { return log_.directory(); }
  std::int64_t last_stable_offset() const override { return log_.last_stable_offset(); }
  std::uint32_t segment_bytes() const override { return log_.options().segment_bytes; }
  std::int64_t now_ms() const override { return log_.group()->AgreedWallMs(); }
  Index applied() const override { return log_.group()->status().applied; }
  std::uint64_t NonceOf(std::uint64_t random) const override {
    return NonceAfter(*CurrentCatalog(), random);
  }
  Result<Index> ProposeExtent(const wal::Extent& extent) override;
  void OnReadFailed(const Error& error) override { log_.RepairOrFence(error); }

  ReplicaLog& log_;
  const std::unique_ptr<Leader>& leader_;
  Tiering* const tiering_ = log_.environment().tiering;
  std::optional<ExtentRemover> remover_;
  std::optional<ObjectWatch> objects_;
  std::unique_ptr<Leading> leading_;
  std::unique_ptr<CatalogRepair> repair_;
  ObjectWatch::Version repaired_version_;
  Instant next_repair_;
  Duration repair_pause_{};
  Instant sheds_until_;
  std::unique_ptr<CatalogLookup> lookup_;  // from the first time that the disk is nearly full
  wal::CatalogPtr told_catalog_;
  std::string told_extent_;
  Instant next_drop_;
  bool told_uncompacted_ = false;
  Lifetime lifetime_;
};

}  // namespace kronika::broker
