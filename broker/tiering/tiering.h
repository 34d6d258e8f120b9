// Tiering: what the tiered partitions of one shard share: the store, the caches of downloads, and
// the bounds on uploads and upkeep. Those bounds hold for all shards together. A broker without a
// bucket has none.
//
// On the shard's loop. It outlives the replicas.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/log.h"
#include "base/rarely.h"
#include "base/rng.h"
#include "broker/model/deletion_gate.h"
#include "broker/model/failure_streak.h"
#include "broker/model/tier_status.h"
#include "broker/tiering/bucket_owner.h"
#include "broker/tiering/slots.h"
#include "metadata/image/image.h"
#include "wal/remote/remote_log.h"

namespace kronika::broker {

inline constexpr std::uint64_t kExtentBytesMax = 64 << 20;

inline std::uint64_t LastClaimOf(const metadata::Image& image) {
  return image.ownership.marks.empty() ? 0 : image.ownership.marks.back().claim;
}

// What all shards of a broker share.
struct TieringLimits {
  SharedUsage uploads = {};
  SharedUsage upkeep = {};
  SharedUsage audit_requests = {};
  SharedUsage rechecks = {};
  SharedUsage comparisons = {};
  SharedPace upload_pace = {};
  SharedPace audit_pace = {};
};

class Tiering {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    Rng& rng;
    ObjectStore& store;
    const BucketOwner& owner;
    DeletionGate& gate;
    std::size_t cache_bytes = 0;
    std::function<metadata::ImagePtr()> image;
    // Takes an encoded CatalogOffer to a leader; `done` never runs inside the call.
    std::function<void(BrokerId leader, const std::string& offer, Done<void> done)> offer_catalog;
    std::uint64_t upload_bytes = 4 * kExtentBytesMax;
    TieringLimits limits = {};
  };
  // Objects of one replica's catalog that the bucket lacks.
  struct Loss {
    std::uint64_t objects = 0;
    std::string text = {};
  };
  explicit Tiering(Environment environment);

  const Environment& environment() const { return environment_; }
  const TierCounters& counters() const { return counters_; }
  TierSummary Summarize() const;

  wal::RemoteLog Open(wal::CatalogPtr catalog, wal::HeavyReads* heavy_reads = nullptr) {
    return {caches_, std::move(catalog), heavy_reads};
  }
  // An extent is in memory while it is uploaded.
  Slots& uploads() { return uploads_; }
  // How long an upload that is in no hurry holds back so many bytes that it has read. All such
  // uploads of the broker share one rate.
  Duration PaceUpload(std::uint64_t bytes);
  // For the searches of retention, and for deleting.
  Slots& upkeep() { return upkeep_; }
  // For audits (catalog_audit.h): their single requests, and those that run in the background.
  Slots& audit_requests() { return audit_requests_; }
  Slots& comparisons() { return comparisons_; }
  Slots& rechecks() { return rechecks_; }
  // How long the next request of a comparison waits. All of the broker share one rate.
  Duration PaceAudit();
  void OnAuditAnswered() { audit_answered_at_ = environment_.loop.Now(); }
  // To an audit, or with a download, which counts as of the first call after it.
  Instant LastAnswerOfStore();

  // With the partition's name in front of each text.
  const std::map<GroupId, Loss>& losses() const { return losses_; }
  void SetLoss(GroupId group, Loss loss);

  // The check before a drop has failed. It shows as a problem of reads, and is not counted as one.
  void OnProbeFailed(const Error& error);
  void OnUploaded() { upload_streak_.OnSuccess(); }
  void OnUploadFailed(std::string_view partition, const Error& error);
  void OnDeleteFailed(const Error& error);
  void OnDeleted() { ++counters_.deleted_objects; }

 private:
  wal::DownloadCache MakeCache(std::size_t bytes);
  void OnReadFailed(const Error& error);

  const Environment environment_;
  TierCounters counters_;
  Instant audit_answered_at_;
  std::uint64_t downloaded_bytes_ = 0;
  std::map<GroupId, Loss> losses_;
  Rarely upload_failures_, read_failures_, probe_failures_, delete_failures_, loss_lines_;
  FailureStreak upload_streak_;
  FailureStreak read_streak_{std::chrono::seconds(30)};
  wal::RemoteCaches caches_;
  Slots uploads_{environment_.loop,
                 {.jobs = 16, .bytes = environment_.upload_bytes},
                 environment_.limits.uploads};
  Slots upkeep_{environment_.loop, {.jobs = 4}, environment_.limits.upkeep};
  Slots audit_requests_{environment_.loop, {.jobs = 8}, environment_.limits.audit_requests};
  Slots rechecks_{environment_.loop, {.jobs = 4}, environment_.limits.rechecks};
  Slots comparisons_{environment_.loop, {.jobs = 4}, environment_.limits.comparisons};
};

}  // namespace kronika::broker
