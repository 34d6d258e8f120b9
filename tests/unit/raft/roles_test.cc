// Each role alone, over a NodeState and without a Node.
#include <gtest/gtest.h>

#include "raft/core/election.h"
#include "raft/core/follower.h"
#include "raft/core/leader.h"

namespace kronika::raft::roles_test {
namespace {

ReplicaId Replica(int broker) {
  return {BrokerId{broker}, Incarnation{1}};
}

// Replica 1 of three, in term 1, with an empty log.
class Roles : public testing::Test, public Transitions {
 protected:
  void SetTerm(Term term) override { state_.hard_state.term = term; }
  void BecomeFollower(Term, ReplicaId) override { state_.role = Role::kFollower; }
  void BecomeLeader(bool) override { state_.role = Role::kLeader; }

  void Sync() {
    const Write write = state_.writes.Take(state_.log, state_.hard_state);
    ASSERT_TRUE(state_.writes.OnWritten(write.id, state_.term()));
  }

  SeededRng rng_{1};
  NodeState state_{Replica(1),
                   {},
                   {.hard_state = {.term = Term{1}},
                    .start = {.membership = {.voters = {Replica(1), Replica(2), Replica(3)}}}},
                   rng_};
  const std::vector<Message>& sent_ = state_.out.messages;
};

TEST_F(Roles, AnElectionAsksForVotesOnceItsOwnIsDurable) {
  Election election(state_, *this);
  election.Campaign(false);
  EXPECT_TRUE(sent_.empty());
  Sync();
  election.ReleaseHeld();
  EXPECT_EQ(sent_.size(), 2u);
  EXPECT_EQ(state_.role, Role::kCandidate);
  election.HandleVoteAnswer(
      {.type = MessageType::kVoteResponse, .from = Replica(2), .term = Term{2}});
  EXPECT_EQ(state_.role, Role::kLeader);
}

TEST_F(Roles, AFollowerAcknowledgesOnceWhatIsDurable) {
  Follower follower(state_);
  state_.leader = Replica(2);
  Message append{.type = MessageType::kAppend, .from = Replica(2), .term = Term{1}};
  append.entries.push_back({.index = Index{1}, .term = Term{1}});
  follower.HandleAppend(std::move(append), false);
  follower.OnWritten();
  EXPECT_TRUE(sent_.empty());
  Sync();
  follower.OnWritten();
  follower.OnWritten();
  ASSERT_EQ(sent_.size(), 1u);
  EXPECT_EQ(sent_[0].log_index, Index{1});
}

TEST_F(Roles, ALeaderCommitsWithADurableMajority) {
  Leader leader(state_, kNoIdentity, false);
  leader.HandleAppendAnswer(
      {.type = MessageType::kAppendResponse, .from = Replica(2), .log_index = Index{1}});
  EXPECT_EQ(state_.log.commit(), Index{});
  Sync();
  leader.OnMatchRose();
  EXPECT_EQ(state_.log.commit(), Index{1});
}

TEST_F(Roles, ReplicationProbesOnceUntilTheStreamIsNew) {
  Replication replication(state_, kNoIdentity);
  replication.AlignPeers();
  replication.SendAppends();
  replication.SendAppends();
  EXPECT_EQ(sent_.size(), 2u);
  replication.ResetProgress(BrokerId{3});
  replication.SendAppends();
  ASSERT_EQ(sent_.size(), 3u);
  EXPECT_EQ(sent_[2].to, Replica(3));
}

}  // namespace
}  // namespace kronika::raft::roles_test
