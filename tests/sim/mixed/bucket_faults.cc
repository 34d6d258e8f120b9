// Faults between brokers and their bucket, and objects that it loses. See mixed_faults.h.
#include <optional>
#include <string>
#include <utility>

#include "tests/sim/cluster/tier_check.h"
#include "tests/sim/mixed/mixed_faults.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

struct UploadedObject {
  std::string key;
  std::int64_t base_offset = 0;
  std::int64_t end_offset = 0;
};

// Waits for the next one of kKeptTopic, which no replica has read or asked for yet.
std::optional<UploadedObject> AwaitNewObject(MixedCluster& mixed) {
  const std::int64_t written = mixed.load.ledgers().at(kKeptTopic).end_offset();
  wal::CatalogPtr catalog;
  const auto is_uploaded = [&] {
    SimBroker* leader = mixed.LeaderOf(kKeptTopic);
    if (!leader) return false;
    const GroupId group = leader->broker().Image()->FindTopic(kKeptTopic)->partitions[0]->group;
    catalog = leader->FindReplica(group)->log().catalog().get();
    return catalog && catalog->serves_reads() && catalog->spans.back().base_offset >= written;
  };
  if (!PollUntil(mixed.cluster, is_uploaded, seconds(10))) return std::nullopt;
  mixed.cluster.RunFor(milliseconds(100));  // until TierCheck has seen that it was there
  const wal::Span& span = catalog->spans.back();
  return UploadedObject{catalog->KeyOf(span), span.base_offset, span.end_offset};
}

bool AwaitDrop(MixedCluster& mixed, std::string_view topic, std::int64_t end) {
  return PollUntil(mixed.cluster, [&] { return mixed.HasLeftTheDisks(topic, end); }, seconds(10));
}

}  // namespace

bool CutBrokerFromBucket(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    // Until each broker's next probe has shown that the store's last outage is over. A problem that
    // continues such an outage is given 20 s.
    mixed.cluster.RunFor(seconds(6));
    SimBroker* victim = mixed.LeaderOf(kKeptTopic);
    if (!victim) return false;
    mixed.cluster.log().Info("broker {} loses the bucket", victim->id().value);
    victim->faults().lacks_bucket = true;
    mixed.load.Seek(0);
    mixed.Expect("a leader without the bucket hands over, and old records are read", seconds(30),
                 [&] { return mixed.LeaderOf(kKeptTopic) != victim && !mixed.load.seeks(); });
    return true;
  });
}

bool LoseObjectOfLocalRecords(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    const auto lost = AwaitNewObject(mixed);
    if (!lost || mixed.HasLeftTheDisks(kKeptTopic, lost->base_offset + 1)) return false;
    mixed.cluster.log().Info("the bucket loses {}", lost->key);
    mixed.cluster.bucket().fake.objects.erase(lost->key);
    if (mixed.cluster.rng().Chance(0.5)) {
      mixed.cluster.RunFor(milliseconds(mixed.cluster.rng().Below(8000)));
      mixed.cluster.LosePower(mixed.cluster.AnyBroker());
      mixed.cluster.HealFaults();
    }
    mixed.Expect("the records of a lost object are uploaded again, and leave the disks",
                 seconds(60), [&] { return mixed.HasLeftTheDisks(kKeptTopic, lost->end_offset); });
    mixed.load.Seek(lost->end_offset - 1);
    mixed.Expect("the records of a lost object, which were on the disks, are read", seconds(10),
                 [&] { return !mixed.load.seeks(); });
    return true;
  });
}

bool LoseOnlyCopy(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    const auto lost = AwaitNewObject(mixed);
    if (!lost || !AwaitDrop(mixed, kKeptTopic, lost->end_offset)) return false;
    mixed.cluster.log().Info("the bucket loses {}", lost->key);
    auto& objects = mixed.cluster.bucket().fake.objects;
    auto version = objects.extract(lost->key);
    mixed.load.Seek(lost->end_offset - 1);
    const auto is_reported = [&] {
      return HasHealthWarning(mixed.cluster, "objects_lost", kKeptTopic);
    };
    mixed.Expect("health names a lost object for which a reader waits", HealthCheck::kSilenceMax,
                 [&] { return is_reported() || !mixed.load.seeks(); });
    const bool was_cached = !mixed.load.seeks();
    if (mixed.cluster.rng().Chance(0.3)) mixed.cluster.RunFor(HealthCheck::kSilenceMax);
    objects.insert(std::move(version));
    mixed.Expect("an object that was put back is read, and its warning ends", seconds(60),
                 [&] { return !is_reported() && !mixed.load.seeks(); });
    return !was_cached;
  });
}

bool StopStoreUnderQueue(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    AuditedQueue& queue = *mixed.queue;
    queue.SetPaused(true);
    mixed.cluster.RunFor(seconds(1));
    const bool is_remote = AwaitDrop(mixed, kJobsTopic, queue.delivered_end() + 1);
    queue.SetPaused(false);
    if (!is_remote) return false;
    mixed.cluster.bucket().fake.faults.lost_request = 1;
    const std::int64_t end = mixed.load.ledgers().at(kJobsTopic).end_offset();
    mixed.Expect("a queue delivers new records while the store is away", seconds(10),
                 [&] { return queue.delivered_end() > end; });
    return true;
  });
}

}  // namespace kronika::sim
