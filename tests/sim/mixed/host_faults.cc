// Faults of one broker's host: its metadata, its disk and its clock. See mixed_faults.h.
#include "tests/sim/cluster/cluster_faults.h"
#include "tests/sim/mixed/mixed_faults.h"

namespace kronika::sim {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// Mostly a broker that decides what an audited topic loses.
SimBroker& ChooseDecidingBroker(MixedCluster& mixed) {
  Rng& rng = mixed.cluster.rng();
  SimBroker* leader = mixed.LeaderOf(mixed.queue && rng.Chance(0.7) ? kJobsTopic : kLimitsTopic);
  return leader && rng.Chance(0.9) ? *leader : mixed.cluster.AnyBroker();
}

// Null: no broker but the controller runs.
SimBroker* ChooseMetadataFollower(MixedCluster& mixed) {
  for (int draws = 0; draws < 30; ++draws) {
    SimBroker& drawn = ChooseDecidingBroker(mixed);
    if (drawn.running() && drawn.broker().ControllerId() != drawn.id()) return &drawn;
  }
  return nullptr;
}

}  // namespace

bool LagMetadata(MixedCluster& mixed) {
  SimCluster& cluster = mixed.cluster;
  const ConfigChanges::Mode mode = mixed.configs.mode();
  // The worst order: the last configs that the broker knows end records, and the next keep them.
  const bool is_aimed = mode == ConfigChanges::Mode::kRandom && cluster.rng().Chance(0.8);
  if (is_aimed) mixed.configs.set_mode(ConfigChanges::Mode::kEnding);
  cluster.RunFor(milliseconds(600));
  SimBroker* victim = ChooseMetadataFollower(mixed);
  if (victim) {
    cluster.log().Info("the metadata of broker {} lags", victim->id().value);
    victim->faults().metadata_lags = true;
    if (is_aimed) mixed.configs.set_mode(ConfigChanges::Mode::kKeeping);
    cluster.RunFor(milliseconds(cluster.rng().Below(3000)));
    if (cluster.rng().Chance(0.3)) {
      victim->Kill();
      victim->Start();
    }
    cluster.RunFor(milliseconds(3000 + cluster.rng().Below(3000)));
  }
  mixed.configs.set_mode(mode);
  return victim != nullptr;
}

bool KeepDiskSlow(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    SimBroker* victim = mixed.LeaderOf(kKeptTopic);
    mixed.cluster.log().Info("the disk of broker {} stays slow", victim->id().value);
    victim->disk().SetDelays(milliseconds(1), milliseconds(400 + mixed.cluster.rng().Below(800)));
    mixed.Expect("a leader with a slow disk hands over, and health shows it", seconds(30), [&] {
      return mixed.LeaderOf(kKeptTopic) != victim &&
             HasHealthWarning(mixed.cluster, "broker_unfit");
    });
    return true;
  });
}

bool HangDisk(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    SimCluster& cluster = mixed.cluster;
    SimBroker* victim = mixed.LeaderOf(kKeptTopic);
    cluster.log().Info("the disk of broker {} hangs", victim->id().value);
    const Instant end = cluster.scheduler().Now() + seconds(22);
    // Whenever a sync begins, it lasts until then.
    while (cluster.scheduler().Now() < end) {
      victim->disk().SetDelays(microseconds(200), end - cluster.scheduler().Now());
      cluster.RunFor(milliseconds(250));
      victim->FollowFitness();
    }
    mixed.Expect("a broker whose disk has hung for 22 s is not ready, and another one leads",
                 seconds(1), [&] {
                   const SimBroker* leader = mixed.LeaderOf(kKeptTopic);
                   return !victim->ready() && leader != nullptr && leader != victim;
                 });
    if (cluster.rng().Chance(0.3)) cluster.LosePower(*victim);
    cluster.HealFaults();
    mixed.Expect("a broker is ready after its disk has come back", seconds(30),
                 [&] { return victim->ready(); });
    victim->FollowFitness();
    return true;
  });
}

bool StartWithWrongClock(MixedCluster& mixed) {
  SimCluster& cluster = mixed.cluster;
  SimBroker& victim = ChooseDecidingBroker(mixed);
  if (!JumpClock(cluster, victim)) return false;
  // Also by more than a day, and by more than the default of retention.ms.
  const std::int64_t offset_ms = (victim.loop().WallNowMs() - mixed.load.world().loop.WallNowMs()) *
                                 (cluster.rng().Chance(0.5) ? 1 : 20);
  victim.SetWallClockOffsetMs(offset_ms);
  cluster.log().Info("the clock of broker {} is wrong by {} ms", victim.id().value, offset_ms);
  if (cluster.rng().Chance(0.5)) cluster.RunFor(milliseconds(cluster.rng().Below(2000)));
  for (std::uint64_t starts = 1 + cluster.rng().Below(2); starts > 0; --starts) {
    cluster.rng().Chance(0.5) ? victim.Kill() : cluster.LosePower(victim);
    victim.Start();
    victim.SetWallClockOffsetMs(offset_ms);
    cluster.RunFor(milliseconds(cluster.rng().Below(3000)));
  }
  return true;
}

bool StartWithWrongJournal(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    SimBroker& victim = *mixed.LeaderOf(kKeptTopic);
    const auto start = [&] {
      victim.Start();
      return mixed.Expect("a broker is ready with its own journal", seconds(30),
                          [&] { return victim.ready(); });
    };
    mixed.cluster.log().Info("broker {} gets a wrong journal", victim.id().value);
    victim.Kill();
    SimBroker::Directory wrong;
    if (mixed.cluster.rng().Chance(0.5)) {
      wrong = victim.CopyDirectory();
      for (int starts = 0; starts < 2; ++starts) {
        if (!start()) return false;
        victim.Kill();
      }
    }
    const SimBroker::Directory right = victim.CopyDirectory();
    PutFolder(wrong, "journal/", victim);
    victim.Start();
    mixed.Expect("a broker refuses a wrong journal", seconds(10),
                 [&] { return victim.ended() && victim.end_reason().contains("journal"); });
    victim.Kill();
    PutFolder(right, "journal/", victim);
    return start();
  });
}

}  // namespace kronika::sim
