// Which changes of topics reach which groups, and which names a pattern is tried on.
#include "broker/coordinator/group/topic_changes.h"

#include <gtest/gtest.h>

#include "metadata/image/delta.h"
#include "tests/unit/broker/coordinator/group/group_rig.h"

namespace kronika::broker::topic_changes_test {
namespace {

class ChangedTopics : public testing::Test, public GroupRig {
 protected:
  void Subscribe(const std::string& pattern) {
    member.next.topics = SubscribedNames{};
    member.next.pattern = pattern;
    Settle({&member});
  }
  // Whether the group has a step to take because of the topic's new form.
  bool IsWokenBy(const metadata::Topic& topic) {
    const metadata::Image before = image;
    image.topics.Set(topic.id, std::make_shared<metadata::Topic>(topic));
    image.topic_names.Set(topic.name, topic.id);
    coordinator->OnImage(std::make_shared<metadata::Image>(image),
                         TopicChangesOf(metadata::Diff(before, image)), now);
    return coordinator->NextDeadline() <= now.steady_ms;
  }
  metadata::Topic Grown(std::string_view name) const {
    metadata::Topic out = *image.FindTopic(name);
    out.partitions.push_back(out.partitions.back());
    return out;
  }

  Member member{Joining("a")};
};

TEST_F(ChangedTopics, OnlyThoseThatAreNamedWakeAGroup) {
  Settle({&member});
  EXPECT_FALSE(IsWokenBy({.name = "other", .id = Uuid{{99}}}));
  EXPECT_TRUE(IsWokenBy(Grown("t")));
}

TEST_F(ChangedTopics, NeitherConfigsNorOtherTopicsPartitionsWakeAPattern) {
  SetTopic("other", 1);
  Subscribe("t.*");
  metadata::Topic configured = *image.FindTopic("t");
  configured.configs.push_back({"retention.ms", "1"});
  EXPECT_FALSE(IsWokenBy(configured));
  EXPECT_FALSE(IsWokenBy(Grown("other")));
  EXPECT_TRUE(IsWokenBy(Grown("t")));
}

TEST_F(ChangedTopics, APatternIsTriedOnTheNewNamesAlone) {
  Subscribe("log-.*");
  // No delta tells of this name, so only a search of all topics would find it.
  image.topic_names.Set("log-untold", Uuid{{99}});
  SetTopic("log-1", 1);
  SetTopic("log-2", 1);  // while the job for the first one runs
  Finish();
  EXPECT_EQ(stored()->MatchesOf("log-.*"), (SubscribedNames{"log-1", "log-2"}));
  SetTopic("log-1", 0);
  Finish();
  EXPECT_EQ(stored()->MatchesOf("log-.*"), SubscribedNames{"log-2"});
}

TEST_F(ChangedTopics, ATopicThatGoesWhileItIsMatchedDoesNotStay) {
  Subscribe("log-.*");
  SetTopic("log-1", 1);
  ASSERT_EQ(jobs.size(), 1U);
  SetTopic("log-1", 0);
  Finish();
  EXPECT_EQ(stored()->MatchesOf("log-.*"), SubscribedNames{});
}

TEST_F(ChangedTopics, AMatchWhoseRecordWasRefusedIsMadeAgain) {
  Subscribe("log-.*");
  SetTopic("log-1", 1);
  RunJob();
  Refuse();
  Finish();
  Pass(options.retry_ms);
  Finish();
  EXPECT_EQ(stored()->MatchesOf("log-.*"), SubscribedNames{"log-1"});
}

TEST_F(ChangedTopics, ANewTopicIsMatchedOnlyIfItsSubscribersMayDescribeIt) {
  image.rights = metadata::RightsMode::kEnforce;
  image.acls.Add(
      {.name = "log-1", .principal = "User:bob", .operation = metadata::Operation::kRead});
  PublishImage();
  member.next.caller = {"User:bob"};
  Subscribe("log-.*");
  SetTopic("log-1", 1);
  SetTopic("log-2", 1);
  Finish();
  EXPECT_EQ(stored()->MatchesOf("log-.*"), SubscribedNames{"log-1"});
}

TEST_F(ChangedTopics, OnlyTheTopicAclsOfItsSubscribersHaveAPatternMatchedAgain) {
  image.rights = metadata::RightsMode::kEnforce;
  PublishImage();
  member.next.caller = {"User:bob"};
  Subscribe("t.*");
  const auto matches_again = [this](const metadata::Acl& acl) {
    image.acls.Add(acl);
    PublishImage();
    const bool any = !jobs.empty();
    Finish();
    return any;
  };
  EXPECT_FALSE(matches_again({.name = "t", .principal = "User:alice"}));
  EXPECT_FALSE(matches_again(
      {.type = metadata::ResourceType::kGroup, .name = "t", .principal = "User:bob"}));
  EXPECT_TRUE(matches_again({.name = "t", .principal = "User:bob"}));
  EXPECT_EQ(stored()->MatchesOf("t.*"), SubscribedNames{"t"});
  EXPECT_TRUE(matches_again(
      {.name = "t", .principal = "User:*", .permission = metadata::Permission::kDeny}));
  EXPECT_EQ(stored()->MatchesOf("t.*"), SubscribedNames{});
}

TEST_F(ChangedTopics, ManyGroupsHearOfAllImagesInSteps) {
  // They come before "g".
  for (std::size_t i = 0; i < Coordinator::kToldAtOnceMax; ++i) {
    ConsumerHeartbeatCall call = Joining("m");
    call.group = "early-" + std::to_string(i);
    Ask(call);
  }
  Subscribe("log-.*");
  SetTopic("log-1", 1);
  EXPECT_TRUE(jobs.empty());
  SetTopic("log-2", 1);
  for (int tick = 0; tick < 3; ++tick) {
    Pass(1);
    Finish();
  }
  EXPECT_EQ(stored()->MatchesOf("log-.*"), (SubscribedNames{"log-1", "log-2"}));
  EXPECT_GT(coordinator->NextDeadline(), now.steady_ms + 1);
}

TEST(TopicChangesOfADelta, AHiddenTopicHasGoneButKeepsItsOffsets) {
  const auto seen = std::make_shared<metadata::Topic>(metadata::Topic{.name = "t"});
  const auto hidden =
      std::make_shared<metadata::Topic>(metadata::Topic{.name = "t", .hidden = metadata::Grace{}});
  const auto went = TopicChangesOf({.topics = {{seen, hidden}}});
  EXPECT_TRUE(went->names.contains("t") && !went->some_came && went->deleted.empty());
  const auto came = TopicChangesOf({.topics = {{hidden, seen}}});
  EXPECT_TRUE(came->names.contains("t") && came->some_came);
  const auto ended = TopicChangesOf({.topics = {{hidden, nullptr}}});
  EXPECT_TRUE(ended->names.empty() && ended->deleted.size() == 1);
}

}  // namespace
}  // namespace kronika::broker::topic_changes_test
