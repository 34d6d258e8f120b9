// An older copy of one directory is let in, and makes a majority with brokers that were behind.
//
//   some fall behind ─▶ copy ─▶ the original and the witnesses go on ─▶ the copy and those behind
//   go on ─▶ all start in any order
//
// Each witness is held with its logs as they were, the others serve and name it (SAFETY A17, A18).
#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "broker/recovery/survivor.h"
#include "tests/sim/recovery/recovery_disasters.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// What of a group's log a broker had when it died: at least `durable`, at most `last`.
struct KeptLog {
  Index durable;
  Index last;
  raft::TermHistory terms;
};
using KeptLogs = std::map<GroupId, KeptLog>;
using KeptByBroker = std::map<BrokerId, KeptLogs>;
using Brokers = std::vector<SimBroker*>;

bool HasOtherHistory(SimBroker* broker) {
  return broker->running() && broker->broker().survivor().HasOtherHistory();
}

void Shuffle(std::vector<SimBroker*>& brokers, Rng& rng) {
  for (std::size_t i = brokers.size(); i > 1; --i) std::swap(brokers[i - 1], brokers[rng.Below(i)]);
}

KeptLogs LogsOf(SimBroker& broker) {
  KeptLogs out;
  broker.ForEachGroup([&](raft::Group& group) {
    const raft::NodeStatus status = group.node().status();
    if (group.active()) out[group.id()] = {status.durable, status.last, group.node().terms()};
  });
  return out;
}

// Empty: nothing was cut from them, and nothing added.
std::string WhatChanged(const KeptLogs& before, const KeptLogs& now) {
  for (const auto& [group, was] : before) {
    const auto found = now.find(group);
    if (found == now.end()) continue;  // it was moved away
    const KeptLog& is = found->second;
    if (is.last < was.durable || is.last > was.last ||
        FirstDifference(was.terms, is.terms, was.durable))
      return fmt::format("group {} ended at {} and ends at {}", group.value, was.last.value,
                         is.last.value);
  }
  return "";
}

// At the last durable entry of `one`, so that index and term are equal there.
bool UseOneTermTwice(const KeptLog& one, const KeptLog& other) {
  const auto last = one.terms.At(one.durable);
  const auto there =
      last && one.durable <= other.durable ? other.terms.At(one.durable) : std::nullopt;
  return there && there->term == last->term &&
         raft::IdentitiesDiffer(there->identity, last->identity);
}

// Some of those that run do not stop.
void StartInAnyOrder(RecoveryCluster& cluster, std::vector<SimBroker*> brokers) {
  for (SimBroker* broker : brokers) {
    if (cluster.rng().Chance(0.6)) broker->Crash({});
  }
  Shuffle(brokers, cluster.rng());
  for (SimBroker* broker : brokers) {
    if (!broker->alive()) broker->Start();
    cluster.Pass(milliseconds(1 + cluster.rng().Below(4000)));
  }
}

// The copy is the first of `majority`.
void MeetWitnesses(RecoveryCluster& cluster, const Brokers& witnesses, const Brokers& majority,
                   const KeptByBroker& kept) {
  Brokers all = witnesses;
  all.insert(all.end(), majority.begin(), majority.end());
  const auto all_serve = [&] { return std::ranges::all_of(majority, &SimBroker::ready); };
  StartInAnyOrder(cluster, all);
  const auto parted = [&] {
    return all_serve() && std::ranges::all_of(witnesses, [&](SimBroker* witness) {
             return HasOtherHistory(witness) &&
                    std::ranges::all_of(majority, [&](SimBroker* other) {
                      return other->broker().survivor().IsHeld(witness->id());
                    });
           });
  };
  if (!cluster.Await(parted, seconds(30)))
    return cluster.Violation("not exactly the witnesses are held, and named:" +
                             DescribeGroups(cluster.members()));
  for (SimBroker* witness : witnesses) {
    if (const std::string changed = WhatChanged(kept.at(witness->id()), LogsOf(*witness));
        !changed.empty())
      cluster.Violation(fmt::format("broker {} took entries before it was held: {}",
                                    witness->id().value, changed));
  }
  // The finding outlasts the hellos that brought it.
  cluster.Pass(milliseconds(100));
  for (SimBroker* broker : all) broker->Crash({});
  for (SimBroker* broker : majority) broker->Start();
  if (!cluster.Await(all_serve, seconds(20)))
    return cluster.Violation("the majority does not serve again");
  if (!majority.front()->broker().survivor().IsHeld(witnesses.front()->id()))
    cluster.Violation("a restart has forgotten which broker is held");
  for (SimBroker* witness : witnesses) witness->Start();
  if (!cluster.Await(parted, seconds(30))) cluster.Violation("the witnesses are held no more");
}

// Hellos name sixteen lives. Behind so many starts of the copy only the terms' identities are left
// to keep the histories apart, group by group.
void MeetUnawareOfTheCopy(RecoveryCluster& cluster, const Brokers& witnesses,
                          const Brokers& majority, KeptByBroker kept) {
  const KeptLogs others = LogsOf(*majority.front());
  for (int start = 0; start < 17; ++start) {
    cluster.Restart(*majority.front());
    if (!cluster.Await([&] { return majority.front()->ready(); }, seconds(20)))
      return cluster.Violation("the copy does not serve again");
  }
  for (SimBroker* witness : witnesses) witness->Start();
  cluster.Pass(seconds(5));
  for (SimBroker* witness : witnesses) {
    if (!witness->running())
      return cluster.Violation("a witness has ended: " + witness->end_reason());
    KeptLogs& logs = kept[witness->id()];
    std::erase_if(logs, [&](const auto& log) {
      const auto other = others.find(log.first);
      return other == others.end() || !UseOneTermTwice(log.second, other->second);
    });
    if (!logs.empty()) cluster.Count("terms used twice, unknown to hellos");
    if (const std::string changed = WhatChanged(logs, LogsOf(*witness)); !changed.empty())
      cluster.Violation(fmt::format("broker {} took entries of another history: {}",
                                    witness->id().value, changed));
  }
}

}  // namespace

void AdmitCopy(RecoveryCluster& cluster) {
  Brokers all;
  for (auto& member : cluster.members()) all.push_back(member.get());
  Shuffle(all, cluster.rng());
  const auto half = std::ssize(all) / 2;
  const Brokers witnesses(all.begin(), all.begin() + half), majority(all.begin() + half, all.end());
  SimBroker& copied = *majority.front();
  for (SimBroker* behind : majority | std::views::drop(1)) behind->Crash({});
  const bool while_it_runs = cluster.rng().Chance(0.6);
  if (!while_it_runs) copied.Kill();
  const SimBroker::Directory copy = copied.CopyDirectory();
  if (!while_it_runs) copied.Start();
  cluster.Pass(milliseconds(1000 + cluster.rng().Below(3000)));
  if (cluster.rng().Chance(0.3)) cluster.Restart(copied);
  if (!cluster.Await([&] { return copied.ready(); }, seconds(20)))
    return cluster.Violation("the original does not serve");
  cluster.Pass(milliseconds(1000 + cluster.rng().Below(2000)));
  KeptByBroker kept;
  for (SimBroker* witness : witnesses) kept[witness->id()] = LogsOf(*witness);
  for (SimBroker* broker : all) broker->Crash({});
  cluster.log().Info("DISASTER broker {} comes back from an older copy", copied.id().value);
  copied.PutDirectory(copy);
  cluster.oracle().Fork();
  for (SimBroker* broker : majority) broker->Start();
  const auto all_serve = [&] { return std::ranges::all_of(majority, &SimBroker::ready); };
  if (!cluster.Await(all_serve, seconds(20))) return cluster.Violation("the copy is not let in");
  cluster.Count(while_it_runs ? "copy of a running broker let in"
                              : "copy of a stopped broker let in");
  cluster.CreateTopic(1, 2);
  cluster.Pass(milliseconds(1000 + cluster.rng().Below(3000)));
  if (cluster.rng().Chance(0.3)) return MeetUnawareOfTheCopy(cluster, witnesses, majority, kept);
  MeetWitnesses(cluster, witnesses, majority, kept);
}

}  // namespace kronika::sim
