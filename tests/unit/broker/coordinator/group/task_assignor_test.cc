// The rules of task_assignor.h.
#include "broker/coordinator/group/state/task_assignor.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/rng.h"

namespace kronika::broker {
namespace {

using TaskOwners = std::map<std::pair<Uuid, std::int32_t>, std::vector<std::size_t>>;

TaskOwners OwnersIn(const std::vector<Assignment>& targets, TaskRole role) {
  TaskOwners out;
  for (std::size_t member = 0; member < targets.size(); ++member) {
    for (const auto& [set, numbers] : targets[member]) {
      if (RoleOf(set) != role) continue;
      for (const std::int32_t number : numbers)
        out[{WithRole(set, TaskRole::kActive), number}].push_back(member);
    }
  }
  return out;
}

// The result also becomes the members' previous targets.
std::vector<Assignment> Reassign(TaskAssignorInput& input) {
  auto out = AssignTasks(input);
  for (std::size_t i = 0; i < out.size(); ++i) input.members[i].previous = out[i];
  return out;
}

void ExpectSoundTasks(const TaskAssignorInput& input, const std::vector<Assignment>& targets) {
  TaskOwners active = OwnersIn(targets, TaskRole::kActive);
  TaskOwners standby = OwnersIn(targets, TaskRole::kStandby);
  std::set<std::string> processes;
  for (const auto& member : input.members) processes.insert(member.process);
  const std::size_t replicas =
      std::min(static_cast<std::size_t>(input.standby_replicas), processes.size() - 1);
  std::vector<int> loads(targets.size());
  for (const auto& [set, tasks] : input.tasks) {
    for (std::int32_t number = 0; number < tasks.count; ++number) {
      std::vector<std::size_t> owners = standby[{set, number}];
      ASSERT_EQ(owners.size(), tasks.stateful ? replicas : 0);
      ASSERT_EQ((active[{set, number}].size()), 1u);
      owners.push_back(active[{set, number}][0]);
      ++loads[owners.back()];
      std::set<std::string> places;
      for (const std::size_t owner : owners) places.insert(input.members[owner].process);
      ASSERT_EQ(places.size(), owners.size());
    }
  }
  EXPECT_LE(std::ranges::max(loads) - std::ranges::min(loads), 1);
}

TEST(TaskAssignor, RandomGroupsAreBalancedAndActiveTasksStay) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    SeededRng rng(seed);
    TaskAssignorInput input{.standby_replicas = static_cast<std::int32_t>(rng.Below(3))};
    for (const char* id : {"0", "1", "2"})
      input.tasks[TaskSetOf(id)] = {static_cast<std::int32_t>(1 + rng.Below(9)), rng.Chance(0.6)};
    for (int change = 0; change < 12; ++change) {
      if (input.members.size() > 1 && rng.Chance(0.3)) {
        input.members.erase(input.members.begin());
      } else {
        input.members.push_back({.process = std::to_string(rng.Below(4))});
      }
      const auto targets = Reassign(input);
      ExpectSoundTasks(input, targets);
      ASSERT_EQ(OwnersIn(AssignTasks(input), TaskRole::kActive),
                OwnersIn(targets, TaskRole::kActive));
    }
  }
}

TEST(TaskAssignor, MostTasksOfALostMemberGoToTheirStandbysAndNoOthersMove) {
  TaskAssignorInput input{.tasks = {{TaskSetOf("0"), {2'000, true}}}, .standby_replicas = 1};
  for (int i = 0; i < 100; ++i) input.members.push_back({.process = std::to_string(i)});
  const auto before = Reassign(input);
  input.members.pop_back();
  const TaskOwners after = OwnersIn(Reassign(input), TaskRole::kActive);
  const TaskOwners standbys = OwnersIn(before, TaskRole::kStandby);
  int moved = 0, promoted = 0;
  for (const auto& [task, owner] : OwnersIn(before, TaskRole::kActive)) {
    if (after.at(task) != owner) ++moved;
    if (after.at(task) == standbys.at(task)) ++promoted;
  }
  EXPECT_EQ(moved, 20);
  EXPECT_GE(promoted, 15);
}

TEST(TaskAssignor, ATaskGoesToTheProcessWithTheNewestState) {
  const Uuid set = TaskSetOf("0");
  const auto state = [&](std::int64_t first, std::int64_t second) {
    return std::make_shared<const TaskOffsets>(TaskOffsets{{{set, 0}, first}, {{set, 1}, second}});
  };
  const TaskAssignorInput input{.tasks = {{set, {2, true}}},
                                .members = {{.process = "a", .offsets = state(5, 9)},
                                            {.process = "b", .offsets = state(8, 2)}}};
  EXPECT_EQ(AssignTasks(input)[0], (Assignment{{set, {1}}}));
}

TEST(TaskAssignor, FewTasksAreSpreadOverProcesses) {
  TaskAssignorInput input{.tasks = {{TaskSetOf("0"), {4, false}}}};
  for (const char* process : {"a", "b"}) {
    input.members.insert(input.members.end(), 4, {.process = process});
    Reassign(input);
  }
  EXPECT_EQ(std::ranges::count_if(
                input.members,
                [](const auto& each) { return each.process == "b" && !each.previous.empty(); }),
            2);
}

TEST(TaskAssignor, StandbysAreInAnotherZone) {
  TaskAssignorInput input{.tasks = {{TaskSetOf("0"), {12, true}}}, .standby_replicas = 1};
  for (int i = 0; i < 6; ++i) input.members.push_back({.process = std::to_string(i)});
  Reassign(input);
  for (std::size_t i = 0; i < 6; ++i) input.members[i].tags = {i < 4 ? "east" : "west"};
  const auto targets = Reassign(input);
  const TaskOwners active = OwnersIn(targets, TaskRole::kActive);
  for (const auto& [task, owners] : OwnersIn(targets, TaskRole::kStandby))
    EXPECT_NE(input.members[owners[0]].tags, input.members[active.at(task)[0]].tags);
}

}  // namespace
}  // namespace kronika::broker
