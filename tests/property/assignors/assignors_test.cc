// The promises of broker/coordinator/group/state/assignor.h, for any members, subscriptions and
// earlier assignments.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

#include "broker/coordinator/group/state/assignor.h"

namespace kronika::broker {
namespace {

using Assignments = std::vector<Assignment>;
constexpr int kTopics = 5;

int Draw(int from, int below) {
  return *rc::gen::resize(100, rc::gen::inRange(from, below));
}

Uuid Topic(int number) {
  Uuid out;
  out.bytes[0] = static_cast<std::uint8_t>(number + 1);
  return out;
}

// The last topic does not exist. Members held partitions unevenly, also some that do not exist.
AssignorInput DrawInput(bool same_subscription) {
  AssignorInput out;
  const int members = Draw(1, 9);
  for (int i = 0; i < members; ++i) out.members.push_back({.id = "m" + std::to_string(i)});
  for (int topic = 0; topic <= kTopics; ++topic) {
    const int count = Draw(1, 14);
    if (topic < kTopics) out.partition_counts[Topic(topic)] = count;
    for (auto& member : out.members) {
      if (same_subscription || Draw(0, 2) == 0) member.topics.insert(Topic(topic));
    }
    const int holders = Draw(1, members + 3);
    for (int number = -1; number <= count; ++number) {
      const auto holder = static_cast<std::size_t>(Draw(0, holders));
      if (holder < out.members.size()) out.members[holder].previous[Topic(topic)].insert(number);
    }
  }
  return out;
}

int Count(const Assignment& assignment) {
  int out = 0;
  for (const auto& [topic, numbers] : assignment) out += static_cast<int>(numbers.size());
  return out;
}

int CountShared(const Assignment& one, Assignment other) {
  int out = 0;
  for (const auto& [topic, numbers] : one) {
    for (const int number : numbers) out += other[topic].contains(number) ? 1 : 0;
  }
  return out;
}

Assignment Subscribed(const AssignorInput& input) {
  Assignment out;
  for (const auto& [topic, count] : input.partition_counts) {
    for (const auto& member : input.members) {
      for (int i = 0; i < count && member.topics.contains(topic); ++i) out[topic].insert(i);
    }
  }
  return out;
}

void CheckEachHasOneSubscriber(const AssignorInput& input, const Assignments& result) {
  Assignment all;
  for (std::size_t i = 0; i < input.members.size(); ++i) {
    for (const auto& [topic, numbers] : result.at(i)) {
      RC_ASSERT(input.members[i].topics.contains(topic) && !numbers.empty());
      for (const int number : numbers) RC_ASSERT(all[topic].insert(number).second);
    }
  }
  RC_ASSERT(all == Subscribed(input));
}

RC_GTEST_PROP(Assignors, EachPartitionGoesToOneSubscriber, ()) {
  AssignorInput input = DrawInput(false);
  input.members.back().previous = input.members.front().previous;  // as classic members may claim
  CheckEachHasOneSubscriber(input, AssignUniform(input));
  CheckEachHasOneSubscriber(input, AssignRange(input));
}

RC_GTEST_PROP(Assignors, UniformLeavesNoMoveThatWouldHelp, (bool same_subscription)) {
  AssignorInput input = DrawInput(same_subscription);
  const Assignments result = AssignUniform(input);
  for (const Assignment& holder : result) {
    for (const auto& [topic, numbers] : holder) {
      for (std::size_t i = 0; i < result.size(); ++i) {
        if (input.members[i].topics.contains(topic))
          RC_ASSERT(Count(holder) <= Count(result[i]) + 1);
      }
    }
  }
  for (std::size_t i = 0; i < result.size(); ++i) input.members[i].previous = result[i];
  RC_ASSERT(AssignUniform(input) == result);
}

RC_GTEST_PROP(Assignors, UniformKeepsAsManyAsBalanceAllows, ()) {
  const AssignorInput input = DrawInput(true);
  const Assignments result = AssignUniform(input);
  const Assignment all = Subscribed(input);
  const int members = static_cast<int>(result.size()), share = Count(all) / members;
  int kept = 0, within_share = 0, above_share = 0;
  for (std::size_t i = 0; i < result.size(); ++i) {
    const int had = CountShared(input.members[i].previous, all);
    kept += CountShared(input.members[i].previous, result[i]);
    within_share += std::min(had, share);
    above_share += had > share ? 1 : 0;
  }
  RC_ASSERT(kept == within_share + std::min(above_share, Count(all) % members));
}

RC_GTEST_PROP(Assignors, RangeCutsEqualTopicsAlikeAndFollowsInstanceIds, ()) {
  AssignorInput input = DrawInput(true);
  input.partition_counts[Topic(1)] = input.partition_counts[Topic(0)];
  for (auto& member : input.members) member.instance = member.id;
  Assignments result = AssignRange(input);
  for (auto& member : input.members) member.id = std::to_string(Draw(0, 1000));
  RC_ASSERT(AssignRange(input) == result);
  int next = 0;
  for (Assignment& each : result) {
    RC_ASSERT(each[Topic(0)] == each[Topic(1)]);
    RC_ASSERT(result[0][Topic(0)].size() - each[Topic(0)].size() <= 1U);
    for (const int number : each[Topic(0)]) RC_ASSERT(number == next++);
  }
}

TEST(Assignors, ANewMemberGetsAPartOfEachTopic) {
  const std::set<Uuid> both{Topic(0), Topic(1)};
  AssignorInput input{{{Topic(0), 4}, {Topic(1), 4}}, {{.id = "a", .topics = both}}};
  input.members[0].previous = AssignUniform(input)[0];
  input.members.push_back({.id = "b", .topics = both});
  EXPECT_EQ(AssignUniform(input)[1], (Assignment{{Topic(0), {2, 3}}, {Topic(1), {2, 3}}}));
}

TEST(Assignors, TheFirstOfEqualMembersGetsAFreePartition) {
  const AssignorInput input{{{Topic(0), 1}},
                            {{.id = "z", .topics = {Topic(0)}}, {.id = "a", .topics = {Topic(0)}}}};
  EXPECT_EQ(Count(AssignUniform(input)[0]), 1);
}

}  // namespace
}  // namespace kronika::broker
