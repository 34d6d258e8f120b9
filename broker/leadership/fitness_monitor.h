// FitnessMonitor: which brokers are unfit and why, for leadership, placement, the balancer and
// health. It samples this broker's symptoms for its judge (fitness.h), and keeps the peers'
// reports.
//
// On the main loop.
// 1. A broker with symptoms exchanges reports with each peer once a second. Others send nothing.
// 2. A report expires. A peer without one is fit, unless its frames say that its disk is short.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/scope.h"
#include "broker/leadership/brokers_view.h"
#include "broker/leadership/fitness.h"
#include "raft/group_manager.h"

namespace kronika::broker {

struct UnfitBroker {
  BrokerId broker;
  UnfitReason reason;
  std::string text;  // cause and next command
};

class FitnessMonitor {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    raft::GroupManager& groups;  // for the peers and their calls
    BrokerId self;
    std::function<raft::DiskRoom()> own_room;  // the worst of all shards
  };
  // `test_bucket`: a peer has a problem with the bucket, and wants to know whether it works here.
  using Observe = std::function<Symptoms(bool test_bucket)>;

  explicit FitnessMonitor(Environment environment) : environment_(std::move(environment)) {}

  void Start(Observe observe);
  // What comes back may be another process.
  void OnPeerLost(BrokerId peer) { peers_.erase(peer); }

  UnfitReasons Of(BrokerId broker) const;
  UnfitReasons own() const { return Of(environment_.self); }
  const std::optional<DiskShortage>& shortage() const { return judge_.report().shortage; }
  void AddReportsTo(BrokersView& view) const;
  // Empty unless the broker's writes hang.
  std::string WhyHanging(BrokerId broker) const;
  // Of this broker and its connected peers, by id.
  std::vector<UnfitBroker> Unfit() const;

 private:
  const FitnessReport& ReportOf(BrokerId broker) const;
  void Sample();
  void LogChanges(UnfitReasons before);
  void ExchangeReports();
  Slice EncodeReport() const;
  void TakeReport(BrokerId peer, const Slice& payload);

  const Environment environment_;
  Observe observe_;
  FitnessJudge judge_;
  const FitnessReport no_report_;
  FitnessReports peers_;
  std::map<BrokerId, Duration> report_ages_;
  Instant exchange_at_;
  Instant exchange_until_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
