// MirrorOperator: stands in for `kronika mirror` and the link's service, which do not run in the
// simulator. It repeats its requests through any broker until the metadata is as it wants it.
//
// One thread, on the loop of the audited clients.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/lifetime.h"
#include "broker/mirror/report.h"
#include "tests/sim/mixed/mixed_cluster.h"
#include "tests/sim/source/source_cluster.h"

namespace kronika::sim {

class MirrorOperator {
 public:
  // kRandom also pauses the link, ends the mirrors of single topics, and deletes stopped ones.
  enum class Mode { kRandom, kSteady, kAway };
  static constexpr std::chrono::milliseconds kShortTombstoneRetention{8000};

  MirrorOperator(MixedCluster& mixed, SourceCluster& source) : mixed_(mixed), source_(source) {}

  void Start() { Step(); }
  void set_mode(Mode mode) { mode_ = mode; }
  void EndLink(metadata::MirrorState state) { link_end_ = state; }
  // Runs the cluster until each partition has caught up, stopped or ended, as it must.
  // None: there is a violation.
  std::optional<broker::MirrorLinkReport> AwaitRest();

  bool WantsEndOf(const std::string& topic) const { return link_end_ || ends_.contains(topic); }
  bool Expires(const std::string& topic) const { return expires_ && topic == kSourceShort; }
  bool has_short_tombstones() const { return has_short_tombstones_; }

 private:
  void Step();
  void Change(SimBroker& asked, const metadata::Record& record);
  void Follow(SimBroker& asked, const metadata::MirrorLink& link);
  metadata::ConfigValues ConfigsOf(const std::string& topic) const;
  void CheckAdoption(const metadata::Topic& topic);
  void CheckStops(const broker::MirrorTopicReport& topic);
  void DrawWishes(const broker::MirrorTopicReport& topic);
  void PursueWishes(SimBroker& asked, const broker::MirrorTopicReport& topic);
  // These give what is still awaited, or nothing.
  std::string CopyUnrest(const broker::MirrorTopicReport& topic) const;
  std::string Unrest() const;

  MixedCluster& mixed_;
  SourceCluster& source_;
  ClientWorld& world_ = mixed_.load.world();
  SimCaller caller_{world_, "mirror-operator"};
  const bool expires_ = world_.rng.Chance(0.4);
  const bool has_short_tombstones_ = world_.rng.Chance(0.3);
  const std::uint64_t bytes_per_second_ = world_.rng.Chance(0.3) ? 50'000 : 0;
  Mode mode_ = Mode::kRandom;
  bool paused_ = false;
  std::map<std::string, metadata::MirrorState> ends_;
  std::optional<metadata::MirrorState> link_end_;
  std::set<Uuid> deleted_;
  std::map<Uuid, GroupId> first_groups_;  // they tell two topics with one id apart
  std::set<Uuid> stopped_;
  std::optional<broker::MirrorLinkReport> report_;
  Lifetime lifetime_;
};

}  // namespace kronika::sim
