// See tier_faults.h.
#include "tests/sim/cluster/tier_faults.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/bucket/bucket_parts.h"
#include "broker/rpc/operations.h"
#include "metadata/store/codec.h"
#include "proto/controller.pb.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

struct StoreFault {
  const char* name;
  BucketFaults faults = {};
  bool hides_objects = false;
};

constexpr Duration kShortDeadline = milliseconds(400);
constexpr StoreFault kStoreFaults[] = {
    {"store loses requests", {.deadline = kShortDeadline, .lost_request = 0.2}},
    {"store loses answers", {.deadline = kShortDeadline, .lost_answer = 0.2}},
    {"store is slow", {.delay_max = milliseconds(600), .deadline = kShortDeadline}},
    {"store lists late", {.listing_lag = milliseconds(700)}},
    {"store damages reads", {.damaged_read = 0.2}},
    {"store misses objects", {}, true},
    {"store is away", {.lost_request = 1}},
    {"store fails in every way",
     {.delay_max = milliseconds(150),
      .deadline = kShortDeadline,
      .listing_lag = milliseconds(300),
      .lost_request = 0.05,
      .lost_answer = 0.05,
      .damaged_read = 0.05}}};

}  // namespace

bool ClaimThrough(SimCluster& cluster, SimBroker& asked) {
  if (!asked.ready()) return false;
  broker::Broker& broker = asked.broker();
  auto commit = [&broker](const metadata::BucketClaimed& claim, Done<void> done) {
    broker::op::ClaimBucket::Request request;
    request.set_records(metadata::EncodeRecords({claim}));
    broker.admin().Call<broker::op::ClaimBucket>(
        metadata::TheCluster(), request, broker.loop().Now() + seconds(3),
        [done = std::move(done)](const auto& committed) mutable {
          done(committed ? Status() : std::unexpected(committed.error()));
        });
  };
  const auto claimed = std::make_shared<std::optional<bool>>();
  broker.bucket_parts().claim->Run({.own_only = true}, commit,
                                   [claimed](const Status& end) { *claimed = end.has_value(); });
  cluster.RunUntilTrue([&] { return claimed->has_value(); }, seconds(8));
  return claimed->value_or(false);
}

TierFaults::TierFaults(SimCluster& cluster, TierCheck& check)
    : cluster_(cluster), check_(check), operator_(cluster.load().world(), "storage-operator") {}

std::set<std::string> TierFaults::RequiredCounts() {
  std::set<std::string> out = {"uploads",
                               "remote reads",
                               "remote reads refused",
                               "searches by time",
                               "reads over aborted transactions",
                               "objects deleted",
                               "catalogs above 16 extents",
                               "catalogs above 256 extents",
                               "chains folded",
                               "chains replaced",
                               "store of a sound cluster is away",
                               "mixed fetches in an outage",
                               "produces in an outage",
                               "uploads over full disks",
                               "foreign marks",
                               "claims",
                               "installs",
                               "broker replaced",
                               "moves begun",
                               "log starts moved",
                               "topics deleted"};
  for (const StoreFault& fault : kStoreFaults) out.insert(fault.name);
  return out;
}

void TierFaults::Start() {
  if (cluster_.scenario().has_long_catalogs)
    PollUntil(cluster_, [this] { return check_.extents() > 250; }, seconds(120));
}

void TierFaults::InjectNext() {
  Rng& rng = cluster_.rng();
  cluster_.bucket().Heal();
  if (dispute_ == Dispute::kOpen && rng.Chance(0.5)) Claim();
  const bool uploads = dispute_ != Dispute::kOpen && check_.extents() > 0;
  if (uploads && rng.Chance(0.08) && StopStoreWhileSound(cluster_))
    cluster_.Count("store of a sound cluster is away");
  if (uploads && dispute_ == Dispute::kNone && rng.Chance(0.1)) PutForeignMark();
  if (rng.Chance(0.25)) return;
  const StoreFault& fault = kStoreFaults[rng.Below(std::size(kStoreFaults))];
  cluster_.bucket().fake.faults = fault.faults;
  if (fault.hides_objects) cluster_.bucket().missing_class = rng.Below(SimBucket::kKeyClasses);
  cluster_.log().Info("the {}", fault.name);
  cluster_.Count(fault.name);
}

// That of a copy which has yielded, of one which is further, or of one which has claimed the
// bucket.
void TierFaults::PutForeignMark() {
  const std::vector<SimBroker*> brokers = cluster_.Responsive();
  if (brokers.empty() || !brokers.front()->ready()) return;
  const metadata::ImagePtr image = brokers.front()->broker().Image();
  if (image->ownership.marks.empty()) return;
  const metadata::OwnerMark own = image->ownership.marks.back();
  const std::uint64_t nonce = cluster_.rng().Next();
  const metadata::OwnerMark marks[] = {{own.claim, 0, nonce},
                                       {own.claim, own.sequence + 3, nonce},
                                       {own.claim + 1, broker::kSettledSequence, nonce}};
  const std::string key = broker::MarkKey(image->cluster, marks[nonce % std::size(marks)]);
  cluster_.bucket().fake.objects[key] = {"a copy's mark"};
  dispute_ = Dispute::kOpen;
  cluster_.bucket().awaits_claim = true;
  claim_due_ = check_.OnForeignMark() + seconds(2);
  cluster_.log().Info("a copy of the cluster writes {}", key);
  cluster_.Count("foreign marks");
}

void TierFaults::Claim() {
  cluster_.HealFaults();
  if (cluster_.scheduler().Now() < claim_due_) cluster_.scheduler().RunUntil(claim_due_);
  dispute_ = Dispute::kClaimed;
  cluster_.bucket().awaits_claim = false;
  check_.OnClaimAsked();
  const auto claimed = [this] {
    cluster_.HealFaults();
    return ClaimThrough(cluster_, cluster_.AnyBroker());
  };
  if (PollUntil(cluster_, claimed, seconds(60))) return cluster_.Count("claims");
  cluster_.Violation("the bucket cannot be claimed:" + cluster_.DescribeBrokers());
}

void TierFaults::Finish() {
  cluster_.bucket().Heal();
  // Under a clock that is behind, segments stay on the disk.
  for (SimBroker* broker : cluster_.Responsive()) broker->SetWallClockOffsetMs(0);
  if (dispute_ == Dispute::kOpen) Claim();
}

}  // namespace kronika::sim
