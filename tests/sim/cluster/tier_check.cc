// See tier_check.h.
#include "tests/sim/cluster/tier_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "broker/bucket/bucket_parts.h"
#include "broker/replicas/peer_clocks.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr Duration kLookPeriod = milliseconds(50);
constexpr Duration kFoldPeriod = milliseconds(700);
// How long a listing of the owner marks allows anything (decision 0053).
constexpr Duration kListingCounts = 3 * kMarkInterval + kDeleteGrace;
constexpr std::int64_t kShortRetentionMs = 5000;

void ForEachOpenLog(SimBroker& broker,
                    const std::function<void(const broker::ReplicaLog&)>& visit) {
  for (broker::Shard* shard : broker.shards()) {
    shard->groups().ForEach([&](raft::Group& group) {
      broker::Replica* replica = shard->replicas().FindGroup(group.id());
      if (replica != nullptr && replica->log().is_open()) visit(replica->log());
    });
  }
}

std::map<std::string_view, std::string_view> Fold(std::span<const KeyedWrite> writes) {
  std::map<std::string_view, std::string_view> out;
  for (const KeyedWrite& write : writes) {
    if (write.value) {
      out[write.key] = *write.value;
    } else {
      out.erase(write.key);
    }
  }
  return out;
}

// A broker that starts with a wrong clock uses it until two peers outvote it (raft/agreed_clock.h).
// Each shard hears the peers by itself.
bool LeadsWithUncheckedClock(SimBroker& broker, const raft::Group& group, std::int64_t now_ms) {
  if (group.status().leader.broker != broker.id() || group.AgreedWallMs() <= now_ms) return false;
  return std::ranges::any_of(broker.shards(), [&](broker::Shard* shard) {
    return shard->groups().Find(group.id()) != nullptr &&
           broker::ClocksAheadMs(shard->groups()).size() < 2;
  });
}

// Whether the oldest local segment has a record, such as a transaction marker, whose timestamp and
// append time both lie in the future.
bool StartsInFuture(const broker::ReplicaLog& log, std::int64_t now_ms) {
  return log.local()->last_append_time_ms() > now_ms &&
         log.local()->PlanExpiry({.ms = 0}, now_ms).segments == 0;
}

// Empty: nothing is left to upload, to drop or to expire.
std::string_view WorkLeft(const broker::ReplicaLog& log, bool expires, bool drops) {
  const metadata::TopicSettings& settings = log.settings();
  if (!settings.remote.uploads || log.start_offset() == log.high_watermark()) return "";
  if (!log.catalog() || log.catalog()->end_offset() < log.high_watermark()) return "uploaded";
  if (settings.compacts || !drops) return "";
  if (expires && settings.retention_ms >= 0 && settings.retention_ms < kShortRetentionMs)
    return "expired";
  return log.local_start_offset() < log.high_watermark() ? "dropped from the disk" : "";
}

}  // namespace

bool PollUntil(SimCluster& cluster, const std::function<bool()>& condition, Duration limit) {
  for (const Instant end = cluster.scheduler().Now() + limit; !condition();) {
    if (cluster.Failed() || cluster.scheduler().Now() >= end) return false;
    cluster.RunFor(milliseconds(200));
  }
  return true;
}

TierCheck::TierCheck(SimCluster& cluster)
    : cluster_(cluster),
      oracle_(cluster.bucket().fake, kDeleteGrace - kLookPeriod,
              [&cluster](const std::string& what) { cluster.Violation(what); }),
      scope_(cluster.bucket().loop) {
  cluster.bucket().on_request =
      scope_.Guard([this](ObjectCall call, const std::string& key) { OnRequest(call, key); });
  LookAtBrokers();
  CheckCompacted();
}

Instant TierCheck::OnForeignMark() {
  deletes_end_ = scope_.Now() + kListingCounts;
  return *deletes_end_;
}

// The former owner may go on for as long as its last listing counts.
void TierCheck::OnClaimAsked() {
  deletes_resume_ = scope_.Now() + kListingCounts;
}

void TierCheck::OnRequest(ObjectCall call, const std::string& key) {
  if (!key.contains("/topics/")) return;
  cluster_.log().Debug("bucket: {} {}", kObjectCallNames[std::to_underlying(call)], key);
  if (call == ObjectCall::kGet) ++reads_;
  if (call == ObjectCall::kPut) {
    cluster_.Count("uploads");
    oracle_.OnPut(key);
  }
  if (call != ObjectCall::kDelete) return;
  cluster_.Count("objects deleted");
  oracle_.OnDelete(key);
  if (!deletes_end_ || scope_.Now() <= *deletes_end_) return;
  if (!deletes_resume_) return cluster_.Violation(key + " is deleted beside a foreign owner mark");
  if (scope_.Now() < *deletes_resume_) cluster_.Violation(key + " is deleted right after a claim");
}

void TierCheck::LookAtBrokers() {
  scope_.RunAfter(kLookPeriod, [this] { LookAtBrokers(); });
  for (const auto& broker : cluster_.brokers()) {
    if (!broker->running()) continue;
    if (broker->loop().WallNowMs() != scope_.WallNowMs()) clock_jumped_ = true;
    broker->broker().Image()->released.ForEach([this](const metadata::TopicFolder& folder, Index) {
      oracle_.OnTopicDeleted(wal::TopicPrefix(folder.cluster, folder.topic));
    });
    ForEachOpenLog(*broker, [&](const broker::ReplicaLog& log) { LookAtReplica(*broker, log); });
    if (!deletes_end_ && broker->broker().bucket_parts().owner->NeedsClaim())
      cluster_.Violation(fmt::format("broker {} sees a copy where none is", broker->id().value));
  }
}

void TierCheck::LookAtReplica(SimBroker& broker, const broker::ReplicaLog& log) {
  if (log.group() != nullptr && LeadsWithUncheckedClock(broker, *log.group(), scope_.WallNowMs()))
    dated_ahead_.insert(log.group_id());
  const wal::CatalogPtr& catalog = log.catalog().get();
  if (!catalog) {
    // Before the first upload is committed, the log's start releases the objects of failed ones.
    const metadata::ImagePtr image = broker.broker().Image();
    if (const auto place = image->FindGroup(log.group_id()); place && log.start_offset() > 0) {
      oracle_.OnRelease({image->cluster, place.topic->id, place.partition->number}, 0,
                        log.start_offset());
    }
    return;
  }
  const std::int64_t allowed =
      catalog->serves_reads() ? catalog->end_offset() : catalog->start_offset;
  if (log.local_start_offset() > allowed) {
    cluster_.Violation(
        fmt::format("{} on broker {} has dropped all below {}; the bucket ends at {}",
                    log.directory(), broker.id().value, log.local_start_offset(), allowed));
  }
  if (std::exchange(seen_[{broker.id(), log.group_id()}], catalog) == catalog) return;
  oracle_.OnCatalog(*catalog);
  if (catalog->serves_reads() && catalog->start_offset == 0)
    extents_ = std::max(extents_, catalog->sequence);
  const SimKeyed* keyed = cluster_.load().keyed();
  if (keyed && catalog->kind == wal::ChainKind::kBackup && catalog->is_whole() &&
      catalog->folders.back().folder.topic == keyed->log().topic &&
      (!compacted_ || compacted_->sequence < catalog->sequence))
    compacted_ = catalog;
}

void TierCheck::CheckCompacted() {
  scope_.RunAfter(kFoldPeriod, [this] { CheckCompacted(); });
  if (!compacted_) return;
  const BucketOracle::Chain chain = oracle_.NewestWholeChain(compacted_->folders.back().folder);
  if (chain.end_offset < compacted_->end_offset()) {
    return cluster_.Violation(fmt::format("the newest whole chain ends at {}, and one ended at {}",
                                          chain.end_offset, compacted_->end_offset()));
  }
  const std::span written(cluster_.load().keyed()->written());
  if (chain.end_offset > std::ssize(written)) return;  // the writer has no answer yet
  cluster_.Count("chains folded");
  std::vector<KeyedWrite> records;
  std::int64_t next = 0;
  if (!ParseKeyed(chain.batches, next, records) ||
      Fold(records) != Fold(written.first(chain.end_offset)))
    cluster_.Violation(fmt::format("the chain up to {} has other keys or values than the log had",
                                   chain.end_offset));
}

std::string TierCheck::Unrest() {
  std::string out;
  for (SimBroker* broker : cluster_.Responsive()) {
    ForEachOpenLog(*broker, [&](const broker::ReplicaLog& log) {
      const bool drops =
          !dated_ahead_.contains(log.group_id()) || !StartsInFuture(log, scope_.WallNowMs());
      if (const std::string_view left = WorkLeft(log, !clock_jumped_, drops); !left.empty())
        out +=
            fmt::format("\n  {} on broker {} is not {}", log.directory(), broker->id().value, left);
    });
    const metadata::ImagePtr image = broker->broker().Image();
    const auto why = broker->broker().bucket_parts().owner->WhyNoDeletes(image->cluster);
    if (!why.empty()) out += fmt::format("\n  broker {}: {}", broker->id().value, why);
    if (!image->released.empty()) out += "\n  the metadata keeps a deleted topic's folder";
  }
  const std::string leftover = out.empty() ? oracle_.FindLeftover() : "";
  return leftover.empty() ? out : "\n  a released object stays: " + leftover;
}

void TierCheck::AwaitRest() {
  if (PollUntil(cluster_, [this] { return Unrest().empty(); }, seconds(60))) return;
  cluster_.Violation("tiering does not come to rest:" + Unrest());
}

void TierCheck::CheckCounts() {
  cluster_.Count("remote reads", reads_);
  if (extents_ > 16) cluster_.Count("catalogs above 16 extents");
  if (extents_ > 256) cluster_.Count("catalogs above 256 extents");
  if (compacted_) cluster_.Count("chains replaced", compacted_->chain - 1);
  if (extents_ == 0 || reads_ == 0) cluster_.Violation("nothing was uploaded and read back");
}

}  // namespace kronika::sim
