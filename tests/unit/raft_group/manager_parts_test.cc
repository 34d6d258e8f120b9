// The parts of a GroupManager, each without the manager.
#include <gtest/gtest.h>

#include "raft/message_router.h"
#include "raft/quiescence.h"
#include "tests/unit/raft_group/manager_world.h"

namespace kronika::raft {
namespace {

class ManagerPartsTest : public testing::Test, public TurnScheduler, public GroupHost {
 public:
  void ScheduleTurnEnd() override { ++turns_; }
  void MarkDirty(Group&) override {}
  void Send(Group&, Message) override {}
  void InstallWanted(Group&, ReplicaId) override {}
  void StatusChanged(Group&) override {}
  void LeadershipGained(const Group&) override {}
  std::int64_t AgreedWallMs() const override { return 0; }
  bool IsFirstLive(const Group&) const override { return false; }
  void StoreFailed(const Error&) override {}

 protected:
  static constexpr BrokerId kHere{1}, kPeer{2};

  PeerLink& AddPeer() {
    peers_.Add(kPeer);
    return *peers_.Link(kPeer);
  }
  Group& AddGroup(GroupId id) {
    GroupSpec spec{.id = id, .self = {kHere, {}}};
    spec.recovered.start.membership.voters = {{kHere, {}}, {kPeer, {}}};
    groups_.Add(std::make_shared<Group>(
        GroupEnvironment{loop_, store_, admission_, *this, rng_, {}}, std::move(spec),
        std::make_unique<KeepingMachine>(applied_, chunks_)));
    return *groups_.Find(id);
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimNetwork network_{scheduler_, rng_};
  SimLoop loop_{scheduler_};
  FakeLogDisk disk_;
  FakeLogStore store_{loop_, disk_};
  std::unique_ptr<Transport> transport_ = network_.Attach(kHere, loop_, 1);
  Errors errors_;
  ManagerEnvironment environment_{loop_, *transport_, store_, rng_, errors_};
  ManagerHooks hooks_;
  WriteAdmission admission_{store_, SIZE_MAX};
  ManagerOptions options_;
  PeerTable peers_{environment_, kHere, options_, hooks_, [](PeerLink&, const SuperFrame&) {}};
  PeerLink& link_ = AddPeer();
  std::vector<std::string> applied_;
  int chunks_ = 0;
  int turns_ = 0;
  GroupsById groups_;
};

TEST_F(ManagerPartsTest, APeerIsHeardOnItsLivenessLaneAlone) {
  EXPECT_FALSE(peers_.Add(kHere));
  link_.SetUp(Lane::kLiveness, true);
  EXPECT_TRUE(peers_.IsLive(kPeer));
  EXPECT_FALSE(peers_.TakesCalls(kPeer));
  const Frame frame = Encode({.metadata_index = 1, .leaders_wanted = true});
  ASSERT_TRUE(peers_.Receive(link_, Lane::kData, frame).has_value());
  EXPECT_FALSE(peers_.HeardWithin(kPeer, seconds(1)));
  ASSERT_TRUE(peers_.Receive(link_, Lane::kLiveness, frame).has_value());
  EXPECT_TRUE(peers_.HeardWithin(kPeer, seconds(1)));
}

TEST_F(ManagerPartsTest, AFollowerThatIsNotAtRestRefusesToQuiesce) {
  const ManagerOptions options;
  Quiescence quiescence(options, rng_, groups_, peers_, *this);
  quiescence.Add(AddGroup(kGroup));
  link_.sleep_in.Begin(77);
  quiescence.OnFrame(
      link_, {.sleep = SleepBeat{.session = 77, .sequence = 1, .fallen = {{.group = kGroup}}}});
  EXPECT_EQ(quiescence.asleep(), 0U);
  EXPECT_EQ(link_.sleep_in.Seal().value().woken, std::vector<GroupId>{kGroup});
}

TEST_F(ManagerPartsTest, AMessageForAnAbsentReplicaIsEarlyStaleOrMisdirected) {
  SnapshotRouter snapshots(environment_, groups_, peers_, admission_, *this);
  MessageRouter messages(environment_, hooks_, groups_, peers_, snapshots);
  SuperFrame frame;
  frame.messages.push_back({.group = kGroup, .message = {.to = {kHere, Incarnation{5}}}});
  messages.OnFrame(link_, frame);
  EXPECT_EQ(link_.Open(Lane::kData).not_yet.size(), 1U);
  peers_.SetMetadataIndex(5);
  messages.OnFrame(link_, frame);
  EXPECT_EQ(link_.counters.stale, 1U);
  hooks_.placed_here = [](GroupId, Incarnation) { return true; };
  hooks_.display_name = [](GroupId) { return "orders-3"; };
  messages.OnFrame(link_, frame);
  EXPECT_EQ(link_.counters.misdirected, 1U);
  ASSERT_EQ(errors_.lines.size(), 1U);
  EXPECT_TRUE(errors_.lines[0].starts_with("orders-3: ")) << errors_.lines[0];
}

TEST_F(ManagerPartsTest, ASnapshotForAnAbsentReplicaIsRefusedInTheSameTurn) {
  SnapshotRouter snapshots(environment_, groups_, peers_, admission_, *this);
  SuperFrame frame;
  frame.install_chunks.push_back({.group = kGroup});
  snapshots.OnFrame(link_, frame);
  ASSERT_EQ(link_.Open(Lane::kCatchUp).install_answers.size(), 1U);
  EXPECT_FALSE(link_.Open(Lane::kCatchUp).install_answers[0].ok);
  EXPECT_EQ(turns_, 1);
}

}  // namespace
}  // namespace kronika::raft
