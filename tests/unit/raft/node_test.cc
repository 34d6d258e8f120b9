// The Ready contract of one Node: what comes out when, and what a report of durability releases.
#include "raft/core/node.h"

#include <gtest/gtest.h>

#include "base/crc32c.h"
#include "raft/core/membership.h"

namespace kronika::raft::node_test {
namespace {

ReplicaId Replica(int broker) {
  return {BrokerId{broker}, Incarnation{1}};
}

Membership Voters(std::vector<int> brokers) {
  Membership out;
  for (int broker : brokers) out.voters.push_back(Replica(broker));
  return out;
}

Recovered Founding(std::vector<int> brokers) {
  return {.hard_state = {}, .start = {.membership = Voters(std::move(brokers))}, .entries = {}};
}

// Takes one Ready and does at once what it asks, but keeps the messages.
Ready Serve(Node& node) {
  Ready ready = node.TakeReady();
  if (ready.write.id != 0) node.OnWritten(ready.write.id);
  if (!ready.committed.empty()) node.OnApplied(ready.committed.back().index);
  return ready;
}

// Delivers everything between `nodes` until nothing moves.
void Settle(std::vector<Node*> nodes) {
  bool moved = true;
  while (moved) {
    moved = false;
    for (Node* node : nodes) {
      while (node->HasReady()) {
        moved = true;
        for (Message& message : Serve(*node).messages) {
          for (Node* to : nodes) {
            if (to->status().self == message.to) to->Step(message);
          }
        }
      }
    }
  }
}

// Only a voter that lost what it had acknowledged can help such a leader into office.
TEST(Node, AFollowerStopsWhenItsLeaderNamesAnotherTermForACommittedEntry) {
  SeededRng rng(1);
  Node first(Replica(1), {}, Founding({1, 2, 3}), rng);
  Node second(Replica(2), {}, Founding({1, 2, 3}), rng);
  first.Campaign();
  Settle({&first, &second});
  ASSERT_EQ(first.status().commit, Index{1});
  Message append{.type = MessageType::kAppend,
                 .from = Replica(3),
                 .to = Replica(1),
                 .term = Term{3},
                 .log_index = Index{1},
                 .log_term = Term{1}};
  first.Step(append);
  append.log_term = Term{2};
  EXPECT_DEATH(first.Step(append), "Keep this data directory");
}

TEST(Node, ALeaderStopsRatherThanSendAgainWhatChangedInItsMemory) {
  SeededRng rng(1);
  Node leader(Replica(1), {}, Founding({1, 2, 3}), rng);
  Node follower(Replica(2), {}, Founding({1, 2, 3}), rng);
  leader.Campaign();
  Settle({&leader, &follower});
  Slice payload = Slice::CopyOf("record");
  const MutableBytes memory = payload.mutable_bytes();
  const std::uint32_t crc = crc32c::Value(payload.bytes());
  ASSERT_TRUE(leader.Propose(EntryType::kData, payload, 0, crc).has_value());
  const auto send_again = [&] {
    leader.ResetProgress(BrokerId{2});
    return Serve(leader).messages;
  };
  ASSERT_EQ(send_again().at(0).entries.size(), 1U);
  memory[0] ^= std::byte{1};
  EXPECT_DEATH(send_again(), "Test this machine's memory");
}

TEST(Node, AloneItLeadsAndCommitsOnlyWhatIsDurable) {
  SeededRng rng(1);
  Node node(Replica(1), {}, Founding({1}), rng);
  node.Campaign();
  Ready vote = node.TakeReady();
  ASSERT_TRUE(vote.write.hard_state.has_value());
  EXPECT_EQ(vote.write.hard_state->vote, Replica(1));
  EXPECT_EQ(node.status().role, Role::kCandidate) << "its own vote is not durable yet";
  node.OnWritten(vote.write.id);
  EXPECT_EQ(node.status().role, Role::kLeader);

  Ready no_op = node.TakeReady();
  ASSERT_EQ(no_op.write.entries.size(), 1u);
  EXPECT_TRUE(no_op.committed.empty());
  ASSERT_TRUE(node.Propose(EntryType::kData, Slice::CopyOf("x"), 5).has_value());
  node.OnWritten(no_op.write.id);
  Ready committed = node.TakeReady();
  ASSERT_EQ(committed.committed.size(), 1u) << "the proposal's write is not reported";
  node.OnWritten(committed.write.id);
  EXPECT_EQ(node.TakeReady().committed.at(0).payload.text(), "x");
}

TEST(Node, ThreeElectTheFirstThatCampaignsAndReplicate) {
  SeededRng rng(1);
  Node a(Replica(1), {}, Founding({1, 2, 3}), rng);
  Node b(Replica(2), {}, Founding({1, 2, 3}), rng);
  Node c(Replica(3), {}, Founding({1, 2, 3}), rng);
  a.Campaign();
  Settle({&a, &b, &c});
  ASSERT_EQ(a.status().role, Role::kLeader) << a.status().Describe();
  EXPECT_TRUE(a.status().serving);
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(a.Propose(EntryType::kData, Slice::CopyOf("record"), i).has_value());
  }
  Settle({&a, &b, &c});
  for (Node* node : {&a, &b, &c}) {
    EXPECT_EQ(node->status().leader, Replica(1));
    EXPECT_EQ(node->status().commit, Index{21}) << node->status().Describe();
    EXPECT_EQ(node->status().durable, Index{21});
  }
}

TEST(Node, AReplicaIsReplacedThroughAJointConfiguration) {
  SeededRng rng(1);
  Node a(Replica(1), {}, Founding({1, 2, 3}), rng);
  Node b(Replica(2), {}, Founding({1, 2, 3}), rng);
  Node c(Replica(3), {}, Founding({1, 2, 3}), rng);
  Node d(Replica(4), {}, {}, rng);
  const std::vector<Node*> all{&a, &b, &c, &d};
  a.Campaign();
  Settle(all);
  Membership target = Voters({1, 2, 4});
  target.metadata_index = 7;
  ASSERT_TRUE(a.ProposeMembership(target, 1).has_value());
  EXPECT_EQ(a.ProposeMembership(target, 1).error().code, ErrorCode::kBusy);
  Settle(all);
  EXPECT_EQ(a.status().membership, target) << a.status().Describe();
  EXPECT_EQ(d.status().membership, target);
  EXPECT_EQ(d.status().last, a.status().last);
  EXPECT_EQ(d.status().commit, a.status().commit);
}

// It must not take a tick: a tick without a Ready does not make the group read the status again.
TEST(Node, APausedLeaderServesAsSoonAsItIsTheOnlyVoter) {
  SeededRng rng(1);
  Node leader(Replica(1), {}, Founding({1, 2}), rng);
  Node leaving(Replica(2), {}, Founding({1, 2}), rng);
  leader.Campaign();
  Settle({&leader, &leaving});
  Membership target = Voters({1});
  target.metadata_index = 7;
  ASSERT_TRUE(leader.ProposeMembership(target, 1).has_value());
  while (leader.status().membership != target) {
    ASSERT_TRUE(leader.HasReady());
    leader.ResetLeases();
    ASSERT_FALSE(leader.status().serving);
    const Ready ready = Serve(leader);
    if (leader.status().membership == target) break;
    for (const Message& message : ready.messages) leaving.Step(message);
    while (leaving.HasReady()) {
      for (const Message& message : Serve(leaving).messages) leader.Step(message);
    }
  }
  EXPECT_TRUE(leader.status().serving);
}

TEST(Node, ATransferThatTimesOutMakesAReady) {
  SeededRng rng(1);
  Node leader(Replica(1), {.beats_by_driver = true}, Founding({1, 2}), rng);
  Node target(Replica(2), {}, Founding({1, 2}), rng);
  leader.Campaign();
  Settle({&leader, &target});
  ASSERT_TRUE(leader.TransferLeadership(Replica(2)).has_value());
  for (int tick = 0; tick < Options().election_timeout_ticks; ++tick) {
    Settle({&leader});  // its messages are lost
    leader.Tick();
  }
  ASSERT_EQ(leader.status().role, Role::kLeader);
  ASSERT_FALSE(leader.status().transfer_to.valid());
  EXPECT_TRUE(leader.HasReady());
}

TEST(Node, ReadsAreGrantedByAQuorumOnly) {
  SeededRng rng(1);
  Node a(Replica(1), {}, Founding({1, 2, 3}), rng);
  Node b(Replica(2), {}, Founding({1, 2, 3}), rng);
  a.Campaign();
  Settle({&a, &b});
  ASSERT_EQ(a.status().role, Role::kLeader);
  a.ReadIndex(42);
  Ready asked = a.TakeReady();
  EXPECT_TRUE(asked.reads.empty());
  for (Message& message : asked.messages) {
    if (message.to == Replica(2)) b.Step(message);
  }
  for (Message& message : Serve(b).messages) a.Step(message);
  Ready granted = a.TakeReady();
  ASSERT_EQ(granted.reads.size(), 1u);
  EXPECT_TRUE(granted.reads[0].granted);
  EXPECT_EQ(granted.reads[0].context, 42u);
  b.ReadIndex(43);
  EXPECT_FALSE(b.TakeReady().reads.at(0).granted);
}

TEST(Node, WithoutAQuorumALeaderStepsDownAndSaysSo) {
  SeededRng rng(1);
  Node a(Replica(1), {}, Founding({1, 2, 3}), rng);
  Node b(Replica(2), {}, Founding({1, 2, 3}), rng);
  a.Campaign();
  Settle({&a, &b});
  ASSERT_EQ(a.status().role, Role::kLeader);
  for (int tick = 0; tick < 24; ++tick) a.Tick();
  EXPECT_EQ(a.status().role, Role::kFollower);
  EXPECT_TRUE(a.status().lost_quorum);
  EXPECT_FALSE(a.status().leader.valid());
}

}  // namespace
}  // namespace kronika::raft::node_test
