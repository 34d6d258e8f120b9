// FenceCheck on three brokers whose calls reach each other through one loop. Each check
// runs in a shard, behind a mailbox that takes time.
#include "broker/scrub/shard/fence_check.h"

#include <gtest/gtest.h>

#include <map>

#include "base/fake/sim_loop.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

constexpr GroupId kChecked{7};

class FenceCheckTest : public testing::Test {
 protected:
  FenceCheckTest() {
    for (const int id : {1, 2, 3}) {
      auto send = [this, id](BrokerId to, const std::optional<raft::Call>& call,
                             const std::optional<raft::CallAnswer>& answer) {
        if (silent.contains(to.value)) return true;
        loop.Post([this, id, to, call, answer] {
          if (call) calls.at(to.value).OnCall(BrokerId{id}, *call);
          if (answer) calls.at(to.value).OnAnswer(BrokerId{id}, *answer);
        });
        return true;
      };
      calls.try_emplace(id, loop, 1, send);
    }
  }

  void StartChecksOn(std::initializer_list<int> ids) {
    for (const int id : ids) {
      const auto& [main, shard] = mailboxes[id] =
          Mailbox::Connect(loop, loop, [id] { return std::chrono::milliseconds(id); });
      const auto is_open = [this, id](GroupId) { return !fenced.contains(id); };
      checks.try_emplace(id, loop, RemoteCalls(RemoteTo(*shard, calls.at(id))), is_open);
      const Remote<FenceCheck> check = RemoteTo(*main, checks.at(id));
      rpc::ConfirmVoter::Serve(calls.at(id), [check](BrokerId, GroupId group, auto done) {
        auto work = [group](FenceCheck& there, auto answer) { answer(there.ConfirmVoter(group)); };
        check.Ask<Nothing>(work, std::move(done));
      });
    }
  }

  // The ISR names all three throughout.
  std::set<int> FencedAfterChecks(std::initializer_list<int> damaged) {
    std::size_t ended = 0;
    for (const int id : damaged) {
      const FenceCheck::Peers peers{{BrokerId{id % 3 + 1}, BrokerId{(id + 1) % 3 + 1}}, 3};
      checks.at(id).Start(kChecked, peers, [&, id](bool may_fence) {
        if (may_fence) loop.Post([this, id] { fenced.insert(id); });
        ++ended;
      });
    }
    EXPECT_TRUE(
        scheduler.RunUntilTrue([&] { return ended == damaged.size(); }, std::chrono::minutes(1)));
    scheduler.RunFor(std::chrono::seconds(1));
    return fenced;
  }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  std::map<int, raft::Calls> calls;
  std::map<int, Mailbox::Ends> mailboxes;
  std::map<int, FenceCheck> checks;
  std::set<int> fenced;
  std::set<int> silent;
};

TEST_F(FenceCheckTest, AFencedPeerThatTheIsrStillNamesDoesNotCount) {
  StartChecksOn({1, 2, 3});
  EXPECT_EQ(FencedAfterChecks({1}), std::set{1});
  EXPECT_EQ(FencedAfterChecks({2}), std::set{1});
}

TEST_F(FenceCheckTest, TwoReplicasDoNotRelyOnEachOther) {
  StartChecksOn({1, 2, 3});
  EXPECT_TRUE(FencedAfterChecks({1, 2}).empty());
  EXPECT_EQ(FencedAfterChecks({2}), std::set{2});
}

TEST_F(FenceCheckTest, ASilentPeerDoesNotCount) {
  StartChecksOn({1, 2, 3});
  silent = {3};
  EXPECT_TRUE(FencedAfterChecks({1}).empty());
}

TEST_F(FenceCheckTest, APeerThatDoesNotServeTheCallDoesNotCount) {
  StartChecksOn({1, 2});
  EXPECT_TRUE(FencedAfterChecks({1}).empty());
}

TEST_F(FenceCheckTest, TheOnlyReplicaIsNotFenced) {
  StartChecksOn({1});
  std::optional<bool> answer;
  checks.at(1).Start(kChecked, {{}, 1}, [&](bool may_fence) { answer = may_fence; });
  EXPECT_EQ(answer, false);
}

}  // namespace
}  // namespace kronika::broker
