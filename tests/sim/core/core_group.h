// CoreGroup: the replicas of one simulated Raft group, with their time, network and disks.
//
// One thread, one queue ordered by (time, sequence). Every step is checked (Invariants, promises
// against the disk, reads against what was committed before they were asked).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/core/core_replica.h"
#include "tests/sim/seeds/run_seeds.h"

namespace kronika::sim {

class CoreGroup {
 public:
  using Id = raft::ReplicaId;
  using Link = std::pair<Id, Id>;

  struct Host {
    std::unique_ptr<CoreReplica> replica;
    std::uint64_t life = 0;  // counts crashes; an event of an earlier life is void
    std::int64_t paused_until = 0;
    std::int64_t disk_slow_until = 0;
    std::int64_t refuse_until = 0;
    bool disk_busy = false;
    bool apply_busy = false;
    bool read_busy = false;
    int ticks = 0;
    Index committed;                  // checked so far, while it leads
    std::optional<Term> leads_up_to;  // of one that stands aside: the term that it led then, or 0
  };
  // How bad the weather is; drawn from the seed.
  struct Weather {
    double loss = 0;
    double repeat = 0;
    int delay_ms_max = 5;
    double straggle = 0;  // chance of a delay of up to two seconds
    int disk_ms_max = 5;
    int apply_ms_max = 5;
    int read_ms_max = 0;  // of the log store, for followers that are behind
    int fault_ms_max = 1500;
  };

  CoreGroup(std::uint64_t seed, SeedArguments::Log log);

  Rng& rng() { return rng_; }
  const raft::Options& options() const { return options_; }
  const Weather& weather() const { return weather_; }
  std::int64_t now_ms() const { return now_ms_; }
  // An event of a host waits while that is paused, and is void after its crash.
  void After(std::int64_t delay_ms, const char* kind, Id host, std::function<void()> run);
  void RunUntil(std::int64_t at);

  const std::map<Id, Host>& hosts() const { return hosts_; }
  Host& At(Id id) { return hosts_.at(id); }
  raft::Node* NodeOf(Id id);  // null: it is not alive
  Id AnyHost();
  Id AnyLeader();  // !valid(): there is none
  void AddReplica(Id id, raft::Membership founding);
  // After any step of a replica: what came out goes its way.
  void Settle(Id id);
  void Read(Id id);
  bool ReadsAnswered();

  void Crash(Id id, std::size_t reached_disk);
  // With everything written; it starts again soon.
  void Stop(Id id);
  void Restart(Id id);
  void Cut(const Link& link) { cuts_.insert(link); }
  void HealLink(const Link& link) { cuts_.erase(link); }
  void HealLinks() { cuts_.clear(); }
  // Waits for pauses to end. Links and disks are well then, and every replica runs.
  void HealFaults();

  void Fail(std::string text);
  bool Failed() const { return !report_.violation.empty(); }
  void Count(const std::string& what) { ++report_.counts[what]; }
  void Note(const std::string& text, bool full);
  const SeedReport& report() const { return report_; }

 private:
  struct Event {
    std::int64_t at = 0;
    std::uint64_t sequence = 0;
    const char* kind = "";
    Id host;  // !valid(): the group's own
    std::uint64_t life = 0;
    std::function<void()> run;
    bool operator<(const Event& other) const {
      return at != other.at ? at > other.at : sequence > other.sequence;
    }
  };

  void DrawWeather();
  void Fire(Event& event);
  void Send(raft::Message message);
  void Arrive(const raft::Message& message);
  // Unless the host is `busy` with such work already, `finish` runs after a random delay.
  void StartWork(Id id, const char* kind, bool Host::* busy, int delay_ms_max,
                 const std::function<void(CoreReplica&)>& finish);
  void StartPendingWork(Id id);
  void StartInstall(Id from, Id to);
  void FinishInstalls(Id id, const std::vector<Index>& indexes);
  void CheckCommitted(Id id);
  void CheckStandsAside(Id id);
  void CheckReads(Id id, const std::vector<raft::ReadGrant>& reads);
  void Tick(Id id);
  void SendDriverBeats(Id id);
  bool IsCut(Id from, Id to) const;

  const SeedArguments::Log log_;
  SeededRng rng_;
  raft::Options options_;
  Weather weather_;
  raft::Invariants invariants_;
  std::map<Id, Host> hosts_;
  std::set<Link> cuts_;
  std::priority_queue<Event> queue_;
  std::uint64_t sequence_ = 0;
  std::int64_t now_ms_ = 0;
  std::uint64_t next_read_ = 0;
  struct Asked {
    Index committed;
    bool answered = false;
  };
  std::map<std::uint64_t, Asked> reads_;
  SeedReport report_;
};

}  // namespace kronika::sim
