// Founding from a list of voters, under crashes, emptied disks, and lost or late answers.
#include "metadata/identity/bootstrap.h"

#include <gtest/gtest.h>

#include <set>

#include "raft/wire/founding_nonce.h"

namespace kronika::metadata {
namespace {

// Brokers 0 to `voters` - 1 vote; one more does not.
struct BootstrapWorld {
  struct Host {
    std::string record;
    std::optional<Identity> identity;
    std::optional<Bootstrap> process;
    std::map<int, raft::PeerHello> in_flight;  // at most one answer from each voter
    bool listens = false;
  };

  BootstrapWorld(int count, std::uint64_t seed) : voters(count), rng(seed), hosts(count + 1) {
    for (int id = 0; id < voters; ++id)
      plan.voters.push_back({{id}, {.host = "h" + std::to_string(id), .port = 9093}});
    for (int id = 0; id <= voters; ++id) Restart(id);
  }

  void Restart(int id) {
    plan.self = {id};
    hosts[id].process.emplace(plan, BootstrapRecord::Decode(hosts[id].record), rng);
    hosts[id].in_flight.clear();
    hosts[id].listens = false;
  }

  void Wipe(int id) {
    hosts[id].record.clear();
    hosts[id].identity.reset();
    Restart(id);
  }

  void Ask(int id, int voter) {
    hosts[id].in_flight.erase(voter);
    if (const auto& identity = hosts[voter].identity) {
      hosts[id].in_flight[voter] = {.cluster_id = identity->cluster.ToString(),
                                    .broker = {voter},
                                    .uuid = identity->directory,
                                    .registered = has_quorum};
    } else if (hosts[voter].listens) {
      hosts[id].in_flight[voter] = hosts[voter].process->Hello();
    }
  }

  void Deliver(int id, int voter) {
    if (auto answer = hosts[id].in_flight.extract(voter))
      hosts[id].process->OnAnswer(answer.mapped());
  }

  void Step(int id) {
    Host& host = hosts[id];
    if (host.identity) return;
    const BootstrapStep step = host.process->NextStep();
    if (const auto* record = std::get_if<BootstrapRecord>(&step)) {
      host.record = record->Encode();
      host.process->OnStored(*record);
      host.listens = true;
      if (!record->nonces.empty()) recorded_by[record->nonces.back()].insert(id);
    } else if (const auto* identity = std::get_if<Identity>(&step)) {
      CheckFormat(*identity);
      host.identity = *identity;
    }
  }

  void CheckFormat(const Identity& identity) {
    EXPECT_TRUE(directories.insert(identity.directory).second) << "an identity was used twice";
    EXPECT_EQ(std::ssize(recorded_by[raft::FoundingNonceOf(identity.directory)]), voters);
    EXPECT_EQ(identity.cluster, plan.cluster);
    if (identity.broker.value == voters) return;
    for (int id = 0; id < voters; ++id) {
      const auto& other = hosts[id].identity;
      if (!other) continue;
      EXPECT_FALSE(raft::OfDifferentFoundings(other->directory, identity.directory));
      EXPECT_TRUE(!other->founds() || !identity.founds() || other->voters == identity.voters);
    }
  }

  // Runs the first `running` brokers without faults.
  void Settle(int running) {
    for (int turn = 0; turn < 5 * running; ++turn) {
      for (int voter = 0; voter < running; ++voter) {
        Ask(turn % running, voter);
        Deliver(turn % running, voter);
      }
      Step(turn % running);
    }
  }

  std::string Reason(int id) {
    return std::get<BootstrapWait>(hosts[id].process->NextStep()).reason;
  }

  int voters;
  SeededRng rng;
  std::vector<Host> hosts;
  BootstrapPlan plan{.cluster = ClusterIdFromText("MkU3OEVBNTcwNTJENDM2Qg")};
  bool has_quorum = true;
  std::map<std::uint64_t, std::set<int>> recorded_by;
  std::set<Uuid> directories;
};

TEST(BootstrapVoters, NeverHoldTwoFoundingsAndFinishOnceFaultsEnd) {
  for (int seed = 0; seed < 400 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    BootstrapWorld world(seed % 25 == 0 ? 6 : 2 + seed % 3, seed);
    const bool wipes = seed % 4 != 0;
    for (auto events = world.rng.Below(600); events > 0; --events) {
      const auto id = static_cast<int>(world.rng.Below(world.voters + 1));
      const auto voter = static_cast<int>(world.rng.Below(world.voters));
      world.has_quorum = world.rng.Chance(0.1);
      if (world.rng.Chance(0.5)) world.Ask(id, voter);  // loses the answer in flight
      if (world.rng.Chance(0.5)) world.Deliver(id, voter);
      if (world.rng.Chance(0.5)) world.Step(id);
      if (world.rng.Chance(0.03)) world.Restart(id);
      if (wipes && world.rng.Chance(0.02)) world.Wipe(id);
    }
    world.has_quorum = true;
    world.Settle(world.voters + 1);
    for (int id = 0; id <= world.voters; ++id) {
      const auto& identity = world.hosts[id].identity;
      ASSERT_TRUE(identity);
      const bool founder = id < std::min<int>(world.voters, kMetadataVotersMax);
      EXPECT_TRUE(wipes || identity->founds() == founder);
    }
  }
}

TEST(BootstrapVoters, TwoEmptiedOfThreeOnlyJoin) {
  BootstrapWorld world(3, 1);
  world.Settle(3);
  world.Wipe(0);
  world.Wipe(1);
  world.Settle(2);
  EXPECT_TRUE(world.Reason(0).contains("waiting for voter 2 to answer"));
  world.has_quorum = false;
  world.Settle(3);
  EXPECT_TRUE(world.Reason(0).contains("kronika cluster recover"));
  world.has_quorum = true;
  world.Settle(3);
  EXPECT_FALSE(world.hosts[0].identity.value().founds());
}

TEST(BootstrapVoters, NeedTheSameClusterId) {
  BootstrapWorld world(2, 1);
  world.plan.cluster = ClusterIdFromText("another");
  world.Restart(1);
  world.Settle(2);
  EXPECT_TRUE(world.Reason(0).contains("the same settings"));
  world.Restart(0);
  world.Settle(3);
  EXPECT_TRUE(world.hosts[0].identity);
  EXPECT_TRUE(std::holds_alternative<Error>(world.hosts[2].process->NextStep()));
}

TEST(BootstrapVoters, ASingleOneFoundsAtOnceWithAFreshNonce) {
  BootstrapWorld world(1, 1);
  const auto first = std::get<Identity>(world.hosts[0].process->NextStep());
  world.Wipe(0);
  const auto second = std::get<Identity>(world.hosts[0].process->NextStep());
  EXPECT_EQ(second.cluster.ToString(), "MkU3OEVBNTcwNTJENDM2Qg");
  EXPECT_TRUE(raft::OfDifferentFoundings(first.directory, second.directory));
  const Identity added = JoinerIdentity({.voters = first.voters}, {7}, DrawUuid(world.rng));
  EXPECT_EQ(raft::FoundingNonceOf(added.directory), raft::FoundingNonceOf(first.directory));
}

// Voters of different releases or architectures must derive the same UUIDs.
TEST(BootstrapVoters, DeriveFixedUuids) {
  BootstrapWorld world(2, 1);
  world.Settle(2);
  EXPECT_EQ(world.hosts[1].identity.value().directory.ToString(), "JyG8SPUegEt3CO0hMjukeA");
  EXPECT_EQ(ClusterIdFromText("another").ToString(), "7MDDS5EJQxqHxCisbgTcDg");
}

TEST(BootstrapVoters, RefuseADamagedRecord) {
  const std::string text = BootstrapRecord{"settings", 12, {34, 56}}.Encode();
  EXPECT_TRUE(BootstrapRecord::Decode(text));
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string damaged = text;
    damaged[at] ^= 1;
    EXPECT_FALSE(BootstrapRecord::Decode(damaged));
    EXPECT_FALSE(BootstrapRecord::Decode(text.substr(0, at)));
  }
}

}  // namespace
}  // namespace kronika::metadata
