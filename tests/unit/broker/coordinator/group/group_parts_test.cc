// The parts of a coordinator, each without the Coordinator: queue, classic protocol, offsets,
// Group.
#include <gtest/gtest.h>

#include "tests/unit/broker/coordinator/group/group_rig.h"

namespace kronika::broker {
namespace {

class GroupParts : public ::testing::Test, public OffsetManager::Groups {
 public:
  const ClassicGroup* FindClassic(std::string_view) const override { return nullptr; }
  void Submit(Ticket, GroupCall call, GroupTime) override { submitted.push_back(std::move(call)); }

  // Gives the records of the newest proposal to the map, and returns its id.
  std::uint64_t Write() {
    const GroupProposal& proposal = effects.output.proposals.back();
    for (const auto& [key, value] : proposal.records)
      map.Apply(AsBytes(key), value ? std::optional(AsBytes(*value)) : std::nullopt);
    return proposal.id;
  }

  GroupTime now{1'000, 1'000};
  GroupMap map;
  GroupContext context{map, {.initial_rebalance_delay_ms = 0}, std::make_shared<metadata::Image>()};
  GroupEffects effects;
  GroupQueue queue{"g", effects};
  OffsetManager offsets{context, *this, now};
  std::vector<GroupCall> submitted;
};

TEST_F(GroupParts, AQueueIsBusyUntilItsLastProposalIsTaken) {
  queue.Propose({}, {});
  queue.Propose({}, {});
  EXPECT_EQ(queue.TakeInFlight(1).proposal, 1u);
  EXPECT_TRUE(queue.busy());
  EXPECT_EQ(queue.TakeInFlight(2).proposal, 2u);
  EXPECT_FALSE(queue.busy());
}

TEST_F(GroupParts, CommitsGoTogetherOnlyUpToAnotherRequest) {
  for (const GroupCall& call :
       std::vector<GroupCall>{CommitCall{}, CommitCall{}, MemberRef{}, CommitCall{}})
    queue.Push({1, call});
  EXPECT_EQ(queue.TakeCommits(context.options).size(), 2u);
  EXPECT_EQ(queue.waiting().size(), 2u);
}

TEST_F(GroupParts, AClassicMemberHearsOfItsGenerationWhenThatIsWritten) {
  ClassicGroup group(context, queue, {}, now.steady_ms);
  group.Join(7, ClassicJoining("a"), now);
  ASSERT_TRUE(queue.busy());
  EXPECT_TRUE(effects.output.answers.empty());
  InFlight done = queue.TakeInFlight(Write());
  group.OnApplied(done, now);
  EXPECT_EQ(std::get<JoinAnswer>(done.answers.at(0).what).generation, 1);
}

TEST_F(GroupParts, ASweepFindsTheOffsetsOfADeletedTopic) {
  ClassicGroup group(context, queue, {}, now.steady_ms);
  const CommitCall commit{.from = {"g"}, .offsets = {{"t", 0, {.topic = Uuid{{1}}}}}};
  offsets.Commit(queue, &group, Commits(1, {7, commit}), now);
  ASSERT_TRUE(queue.busy());
  Write();
  offsets.ForgetTopics({Uuid{{2}}}, now);
  EXPECT_TRUE(submitted.empty());
  offsets.ForgetTopics({Uuid{{1}}}, now);
  EXPECT_EQ(std::get<ForgetOffsetsCall>(submitted.at(0)).group, "g");
}

TEST_F(GroupParts, AGroupStaysClassicUntilItsUpgradeIsApplied) {
  Group group("g", context, effects, offsets, now.steady_ms);
  group.Submit({7, Joining("a")}, now);
  ASSERT_TRUE(group.queue().busy());
  EXPECT_NE(group.classic(), nullptr);
  group.OnApplied(Write(), now);
  EXPECT_EQ(group.classic(), nullptr);
  EXPECT_NE(group.reconciling(), nullptr);
}

TEST(ClassicStaticMember, AnUnwrittenSuccessorThatGoesLastEmptiesTheRecord) {
  GroupRig rig;
  JoinCall join = ClassicJoining("a");
  join.instance = "i";
  ASSERT_EQ(rig.Ask<JoinAnswer>(join).generation, 1);
  // An id that was handed out and is never used holds up the next generation.
  JoinCall other = ClassicJoining("b");
  other.id_required = true;
  ASSERT_EQ(rig.Ask<JoinAnswer>(other).error, KafkaError::kMemberIdRequired);
  join.new_member = "a2";
  rig.Send(join);
  ASSERT_TRUE(rig.proposals.empty());
  rig.Pass(GroupRig::kSessionMs);
  rig.Finish();
  EXPECT_TRUE(rig.map.FindGroup("g")->members.empty());
  EXPECT_EQ(rig.Ask<KafkaError>(DeleteGroupCall{"g"}), KafkaError::kNone);
}

}  // namespace
}  // namespace kronika::broker
