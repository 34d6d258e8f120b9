// ClusterWorld: three simulated brokers, clients and faults of one seed, in one thread. In some
// seeds two more join, in others a fourth leaves.
//
//   start ─▶ topic ─▶ load under faults (kill, power loss, pause, cuts, loss, failed syncs) ─▶ heal
//   ─▶ must converge ─▶ check
//
// Two runs of one seed have equal hashes over everything that was delivered.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/kronika_sim/brokers/cluster_broker.h"
#include "cmd/kronika_sim/brokers/cluster_wire.h"
#include "cmd/kronika_sim/clients/cluster_load.h"
#include "cmd/kronika_sim/oracles/cluster_oracle.h"
#include "cmd/kronika_sim/seeds/run_seeds.h"
#include "metadata/controller/broker_states.h"

namespace kronika::sim {

class SimLog;
struct TransactionalLog;

// Transactions come with the consumer groups of KIP-848, and with less of the plain load.
enum class Workload { kPlain, kTransactions };

class ClusterWorld {
 public:
  ClusterWorld(std::uint64_t seed, SeedArguments::Log log, Workload workload);
  ~ClusterWorld();
  SeedReport Run();

 private:
  void MakePlan();
  void PlanTransactions(std::uint64_t seed);
  bool StartAndCreateTopics();
  void Load();
  // cluster_faults.cc
  // One class, by the seed; its name is counted when it really happened.
  struct FaultClass {
    const char* name;
    bool (ClusterWorld::*inject)(SimBroker& victim);
  };
  static const std::vector<FaultClass>& FaultClasses();
  static std::vector<std::string> FaultNames();
  void Fault();
  void HealFaults();
  void Lose(SimBroker& broker);
  bool KillOne(SimBroker& victim);
  bool KillDuringStart(SimBroker& victim);
  bool ComeBackElsewhere(SimBroker& victim);
  bool PowerLossOfOne(SimBroker& victim);
  bool PowerLossOfTwo(SimBroker& victim);
  bool PowerLossOfAll(SimBroker& victim);
  bool PowerLossBehindSlowDisks(SimBroker& late);
  bool LongAbsence(SimBroker& victim);
  bool CrashInCheckpoint(SimBroker& victim);
  bool PowerLossBehindSlowStore(SimBroker& victim);
  bool CrashInInstall(SimBroker& victim);
  bool PauseOne(SimBroker& victim);
  bool CutOneWay(SimBroker& victim);
  bool Isolate(SimBroker& victim);
  bool LoseFrames(SimBroker& victim);
  bool AlterFrames(SimBroker& victim);
  bool SlowLinks(SimBroker& victim);
  bool CutClients(SimBroker& victim);
  bool BreakConnections(SimBroker& victim);
  bool FailSync(SimBroker& victim);
  bool FailSegmentWrite(SimBroker& victim);
  bool SlowDisk(SimBroker& victim);
  bool JumpClock(SimBroker& victim);
  bool RepeatFrames(SimBroker& victim);
  bool DelayLane(SimBroker& victim);
  bool ResetAndCutOff(SimBroker& victim);
  // cluster_schedules.cc
  struct Roles;
  std::optional<Roles> PickRoles();
  bool LosePowerWithOneBehind(SimBroker& victim);
  bool OverwriteInFlight(SimBroker& victim);
  SimBroker* AwaitWishForVote(GroupId group, SimBroker& one, SimBroker& other, SimBroker& third);
  bool AskTheDeposed(SimBroker& victim);
  bool LeadAgain(SimBroker& victim);
  void LeaveClientsOnly(SimBroker& broker);
  void AskDirectly(SimBroker& broker);
  // cluster_stops.cc
  struct Offices;
  bool StopOne(SimBroker& victim);
  bool StopWhileSound(SimBroker& victim);
  bool Stop(SimBroker& victim);
  bool Sound();
  Offices OfficesOf(SimBroker& broker);
  void CheckOffices(const Offices& offices);
  // cluster_disks.cc
  static void LeaveRoom(SimBroker& broker, std::uint64_t bytes);
  bool ShortenDisk(SimBroker& victim);
  bool ShortenDiskWhileSound(SimBroker& victim);
  bool TrimOverFullDisks(SimBroker& victim);
  // cluster_damage.cc
  bool FlipBit(SimBroker& victim);
  // What `kronika cluster check` finds, repairs aside, a line each.
  std::string RunCheck(Duration patience = std::chrono::seconds(60));
  void AwaitRepair(SimBroker& victim);
  void CheckScrubber(SimBroker& broker);
  // cluster_leaving.cc
  bool Command(BrokerId broker, metadata::StateChange change);
  bool Drain(SimBroker& victim);
  bool DrainWhileSound(SimBroker& victim);
  void TakeBackDrained();
  SimBroker* Leaver();  // null: there is none, or it has left
  bool LeaverIsGone();
  void PursueLeaving();
  void EndLeaving();
  void LetGo();
  // cluster_copies.cc
  enum class Others;
  bool RestoreCopy(SimBroker& victim);
  void StartCopy(SimBroker& victim, Others others);
  // cluster_replace.cc
  void LoseDisk();
  bool NothingMoves();
  void CheckImages();
  bool AskToReplace(BrokerId lost, const Uuid& directory);
  void Heal();
  // cluster_growth.cc
  void PursueGrowth();
  void EndGrowth();
  void StartStranger();
  bool AskToAdd(const SimBroker& stranger);
  void TakeIn();
  bool Grown();
  SimPort* PortOf(BrokerId id);
  // transaction_schedules.cc
  struct Stage;
  static const std::vector<FaultClass>& TransactionFaultClasses();
  std::optional<Stage> SetStage(bool second_version);
  bool PlaceLog(Stage& stage, SimBroker& broker);
  bool Write(Stage& stage, TransactionalLog& log);
  void MoveCoordinators(SimBroker& to);
  bool LoseDecision(SimBroker& victim);
  bool CutOffMarkers(SimBroker& victim);
  bool OvertakeConfirmation(SimBroker& victim);
  bool RepeatMarker(SimBroker& victim);
  bool EndWithOlderMetadata(SimBroker& victim);
  bool EndOnLowDisks(SimBroker& victim);
  bool CrowdOpenTransaction(SimBroker& victim);
  bool RestartUnderTransaction(SimBroker& victim);
  // transaction_check.cc
  std::string TransactionsUnrest();  // what keeps their logs from rest; empty: nothing
  void CheckCommitted(SimBroker& broker, const TransactionalLog& log);
  void CheckTransactions();
  // cluster_check.cc
  bool Converged();
  bool LogConverged(const LogId& log);
  std::string DescribeBrokers();
  std::optional<std::vector<OracleRecord>> ReadReplica(SimBroker& broker, const LogId& log);
  void CheckLog(const LogId& log);
  std::string CheckKeyed(SimBroker& broker);
  void CheckEverything();
  void CheckFolders();
  void CheckRunning();
  void CheckPeers(SimBroker& broker);
  void Violation(const std::string& what);
  bool Failed() const { return !report_.violation.empty(); }
  void Count(const std::string& name) { ++report_.counts[name]; }

  SimBroker& BrokerOf(BrokerId id) { return *brokers_[static_cast<std::size_t>(id.value - 1)]; }

  static constexpr std::size_t kBrokersThatStay = 3;
  static constexpr std::int32_t kCoordinatorPartitions = 2;  // of groups, and of transactions

  SeededRng rng_;
  SeededRng network_rng_;
  SeededRng clients_rng_;
  SeededRng scheduler_rng_;
  SimScheduler scheduler_;
  const bool keyed_;             // two seeds of five have a compacted topic
  const bool expires_;           // one of five has topics with retention, and clocks that jump
  const std::size_t newcomers_;  // that join in this seed
  const std::size_t founders_;   // a fourth one leaves
  const BrokerId mover_;
  std::unique_ptr<SimLog> log_;
  ClusterPlan plan_;
  std::unique_ptr<raft::SimNetwork> network_;
  std::vector<std::unique_ptr<SimBroker>> brokers_;
  std::unique_ptr<SimBroker> stranger_;  // runs, and was not let in yet, as far as was heard
  bool asked_for_stranger_ = false;
  std::unique_ptr<SimLoop> clients_;
  Oracle oracle_;
  SeedReport report_;
  std::unique_ptr<SimWires> wires_;
  std::unique_ptr<ClusterLoad> load_;
  const FaultClass* first_fault_ = nullptr;  // if it is not drawn, and has not happened yet
  int disks_lost_ = 0;
  std::set<BrokerId> restart_at_heal_;
  std::map<BrokerId, std::uint64_t> flipped_;  // with their new copies by the time it was repaired
  std::optional<BrokerId> drained_;
  bool leaves_ = false;  // the fourth one was told to
};

}  // namespace kronika::sim
