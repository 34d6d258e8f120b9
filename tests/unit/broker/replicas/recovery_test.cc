// Recovery: each row is what a disk may hold of one replica, and what becomes of it.
#include "broker/replicas/start/recovery.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <functional>

#include "raft/group/replica_record.h"

namespace kronika::broker::recovery_test {
namespace {

constexpr GroupId kGroup{1};

Uuid Directory(std::uint8_t number) {
  Uuid out;
  out.bytes.back() = number;
  return out;
}

raft::ReplicaId Life(std::uint64_t incarnation) {
  return {BrokerId{1}, Incarnation{incarnation}};
}

// Record 6 placed the group's replicas on brokers 1, 2 and 3.
metadata::ImagePtr ImageWithTopic() {
  const auto founded =
      metadata::FoundingImage(Directory(99), {{.broker = {1}, .directory = Directory(1)},
                                              {.broker = {2}, .directory = Directory(2)},
                                              {.broker = {3}, .directory = Directory(3)}});
  const raft::ReplicaId here[] = {{BrokerId{1}, metadata::kPlacedHere},
                                  {BrokerId{2}, metadata::kPlacedHere},
                                  {BrokerId{3}, metadata::kPlacedHere}};
  return *metadata::Apply(
      *founded, Index{6},
      {metadata::TopicCreated{.name = "t",
                              .topic = Directory(100),
                              .partitions = {{.group = kGroup, .replicas = {here, here + 3}}}}});
}

wal::Manifest Checkpoint(std::uint64_t incarnation, std::uint64_t applied) {
  const raft::ReplicaRecord record{.self = Life(incarnation),
                                   .hard_state = {.term = Term{3}},
                                   .start = {Index{applied}, Term{3}, {}}};
  return {.group = kGroup,
          .incarnation = Incarnation{incarnation},
          .directory = "t-0",
          .applied = Index{applied},
          .replica = raft::EncodeReplicaRecord(record)};
}

raft::RecoveredGroup Entries(std::uint64_t first, std::uint64_t last) {
  raft::RecoveredGroup out;
  for (std::uint64_t i = first; i <= last; ++i)
    out.entries.push_back({.index = Index{i}, .term = Term{3}});
  return out;
}

raft::RecoveredGroup Created(std::uint64_t incarnation) {
  return {.created = raft::Created{.self = Life(incarnation)}};
}

std::string Describe(const Recovery& recovery) {
  std::string out;
  for (const GroupId id : recovery.forget_fences) out += fmt::format("unfence {}; ", id.value);
  for (const auto& [id, folder] : recovery.forget) out += fmt::format("forget '{}'; ", folder);
  for (const auto& [id, restart] : recovery.restart) {
    const auto& recovered = restart.spec.recovered;
    out += fmt::format("restart life {} at {}{} with {} entries; ",
                       restart.spec.self.incarnation.value, recovered.start.index.value,
                       restart.install ? " of an install" : "", recovered.entries.size());
  }
  for (const auto& [id, self] : recovery.create)
    out += fmt::format("create life {}; ", self.incarnation.value);
  for (const auto& [id, fenced] : recovery.fence)
    out += fmt::format("fence life {}: {}; ", fenced.incarnation.value, fenced.why);
  for (const auto& [id, manifest] : recovery.awaits_files) {
    const raft::HardState kept = raft::DecodeReplicaRecord(manifest.replica).value().hard_state;
    out +=
        fmt::format("await files in term {} with commit {}; ", kept.term.value, kept.commit.value);
  }
  if (!out.empty()) out.resize(out.size() - 2);
  return out;
}

struct Row {
  const char* disk;  // what it holds
  std::function<void(RecoveredReplicas&)> hold;
  const char* outcome;
};

const Row kRows[] = {
    {"nothing, though the replica was made", [](auto&) {},
     "fence life 6: its data is missing from the data directory"},
    {"nothing, and the record that places it was not carried out",
     [](auto& disk) { disk.carried_out = Index{5}; }, "create life 6"},
    {"its removal", [](auto& disk) { disk.journal[kGroup].removed = true; }, ""},
    {"its removal, and its folder",
     [](auto& disk) {
       disk.journal[kGroup].removed = true;
       disk.folders = std::set<std::string>{"t-0"};
     },
     "forget 't-0'"},
    {"its removal, and the folder with a checkpoint of a newer topic",
     [](auto& disk) {
       disk.journal[kGroup].removed = true;
       disk.folders = std::set<std::string>{"t-0"};
       disk.manifests[GroupId{2}] = Checkpoint(9, 10);
     },
     "restart life 9 at 10 with 0 entries"},
    {"its removal, the folder, and a fenced replica of a newer topic",
     [](auto& disk) {
       disk.journal[kGroup].removed = true;
       disk.folders = std::set<std::string>{"t-0"};
       disk.fenced[GroupId{2}] = {Incarnation{9}, "damaged"};
     },
     "fence life 9: damaged"},
    {"its removal, and a checkpoint",
     [](auto& disk) {
       disk.journal[kGroup].removed = true;
       disk.manifests[kGroup] = Checkpoint(6, 10);
     },
     "forget 't-0'"},
    {"only a note of a removal that the image does not have yet",
     [](auto& disk) { disk.removal_notes.insert(RemovalNote{Index{7}, kGroup}); }, ""},
    {"such a note, and its folder",
     [](auto& disk) {
       disk.removal_notes.insert(RemovalNote{Index{7}, kGroup});
       disk.folders = std::set<std::string>{"t-0"};
     },
     "forget 't-0'"},
    {"such a note, and a checkpoint of a later life",
     [](auto& disk) {
       disk.removal_notes.insert(RemovalNote{Index{7}, kGroup});
       disk.manifests[kGroup] = Checkpoint(8, 10);
     },
     "restart life 8 at 10 with 0 entries"},
    {"only a note of a removal that the image has already",
     [](auto& disk) { disk.removal_notes.insert(RemovalNote{Index{6}, kGroup}); },
     "fence life 6: its data is missing from the data directory"},
    {"its removal, and that it was fenced",
     [](auto& disk) {
       disk.journal[kGroup].removed = true;
       disk.fenced[kGroup] = {Incarnation{6}, "damaged"};
     },
     "unfence 1"},
    {"that it was fenced, and a checkpoint",
     [](auto& disk) {
       disk.fenced[kGroup] = {Incarnation{6}, "damaged"};
       disk.manifests[kGroup] = Checkpoint(6, 10);
     },
     "fence life 6: damaged"},
    {"that an unknown life was fenced, and a checkpoint",
     [](auto& disk) {
       disk.fenced[kGroup] = {Incarnation{}, "damaged"};
       disk.manifests[kGroup] = Checkpoint(6, 10);
     },
     "fence life 0: damaged"},
    {"that an earlier life was fenced, and a checkpoint",
     [](auto& disk) {
       disk.fenced[kGroup] = {Incarnation{5}, "damaged"};
       disk.manifests[kGroup] = Checkpoint(6, 10);
     },
     "unfence 1; restart life 6 at 10 with 0 entries"},
    {"damage to its records",
     [](auto& disk) {
       disk.verdict.damages.push_back({.groups = {kGroup}, .what = "a wrong checksum"});
       disk.manifests[kGroup] = Checkpoint(6, 10);
     },
     "fence life 6: the journal lost records that this replica had acknowledged"},
    {"a reference that cannot be read, and a term that only the journal knows",
     [](auto& disk) {
       disk.verdict.damages.push_back(
           {.file = "t-0/0.log", .groups = {kGroup}, .what = "cut off", .in_segment = true});
       disk.manifests[kGroup] = Checkpoint(6, 10);
       disk.journal[kGroup].hard_state = raft::HardState{.term = Term{5}, .commit = Index{12}};
     },
     "fence life 6: t-0/0.log: cut off; await files in term 5 with commit 10"},
    {"such a reference, and damage to its records",
     [](auto& disk) {
       disk.verdict.damages.push_back({.groups = {kGroup}, .in_segment = true});
       disk.verdict.damages.push_back({.groups = {kGroup}});
       disk.manifests[kGroup] = Checkpoint(6, 10);
     },
     "fence life 6: the journal lost records that this replica had acknowledged"},
    {"entries above a checkpoint, and no folder",
     [](auto& disk) {
       disk.manifests[kGroup] = Checkpoint(6, 10);
       disk.manifests[kGroup].segments.emplace_back();
       disk.journal[kGroup] = Entries(11, 12);
       disk.folders.emplace();
     },
     "fence life 6: the partition directory t-0 is missing; await files in term 3 with commit 0"},
    {"a checkpoint that names no replica",
     [](auto& disk) {
       disk.manifests[kGroup] = Checkpoint(6, 10);
       disk.manifests[kGroup].replica = "?";
     },
     "fence life 6: *"},
    {"a checkpoint of a later life than the journal's",
     [](auto& disk) {
       disk.manifests[kGroup] = Checkpoint(6, 10);
       disk.journal[kGroup] = Created(5);
     },
     "fence life 6: the journal belongs to an earlier replica of this partition"},
    {"a checkpoint", [](auto& disk) { disk.manifests[kGroup] = Checkpoint(6, 10); },
     "restart life 6 at 10 with 0 entries"},
    {"a checkpoint, and entries from below it on",
     [](auto& disk) {
       disk.manifests[kGroup] = Checkpoint(6, 10);
       disk.journal[kGroup] = Entries(8, 13);
     },
     "restart life 6 at 10 with 3 entries"},
    {"a checkpoint, and an install beyond it",
     [](auto& disk) {
       disk.manifests[kGroup] = Checkpoint(6, 10);
       disk.journal[kGroup] = Entries(19, 22);
       disk.journal[kGroup].installed = raft::Installed{.start = {Index{20}, Term{3}, {}}};
     },
     "restart life 6 at 20 of an install with 2 entries"},
    {"a checkpoint that passed an install",
     [](auto& disk) {
       disk.manifests[kGroup] = Checkpoint(6, 30);
       disk.journal[kGroup].installed = raft::Installed{.start = {Index{20}, Term{3}, {}}};
     },
     "restart life 6 at 30 with 0 entries"},
    {"its creation and entries",
     [](auto& disk) {
       disk.journal[kGroup] = Entries(1, 4);
       disk.journal[kGroup].created = raft::Created{.self = Life(6)};
     },
     "restart life 6 at 0 with 4 entries"},
    {"entries of a replica that never existed",
     [](auto& disk) { disk.journal[kGroup] = Entries(1, 4); },
     "fence life 6: its data is missing from the data directory"},
    {"the creation of a later life, and a checkpoint whose deletion was lost",
     [](auto& disk) {
       disk.journal[kGroup] = Created(6);
       disk.manifests[kGroup] = Checkpoint(5, 10);
     },
     "forget ''; restart life 6 at 0 with 0 entries"},
    {"an earlier life than the one that is placed here",
     [](auto& disk) {
       disk.journal[kGroup] = Created(5);
       disk.carried_out = Index{5};
     },
     "restart life 5 at 0 with 0 entries; create life 6"},
    {"a life that the image does not know yet",
     [](auto& disk) { disk.journal[kGroup] = Created(7); }, "restart life 7 at 0 with 0 entries"},
};

TEST(Recovery, EachRow) {
  const auto image = ImageWithTopic();
  for (const Row& row : kRows) {
    SCOPED_TRACE(row.disk);
    RecoveredReplicas disk{.carried_out = Index{6}, .metadata_last = Index{6}};
    row.hold(disk);
    const std::string outcome = Describe(Recover(disk, *image, BrokerId{1}, Directory(1)));
    const std::string_view expected = row.outcome;
    if (expected.ends_with('*')) {
      EXPECT_TRUE(outcome.starts_with(expected.substr(0, expected.size() - 1))) << outcome;
    } else {
      EXPECT_EQ(outcome, expected);
    }
  }
}

TEST(Recovery, AFolderThatARecoveryHadNotRenamedYetIsNotLeftToTheSuccessor) {
  metadata::Image image = *ImageWithTopic();
  image.generation = {2};
  image.metadata_group.metadata_index = 5;
  const auto outcome = [&](const std::function<void(RecoveredReplicas&)>& hold) {
    RecoveredReplicas disk{.carried_out = Index{4}, .metadata_last = Index{6}};
    disk.journal[kGroup] = Created(6);
    disk.folders = std::set<std::string>{"t-0"};
    hold(disk);
    const Recovery recovery = Recover(disk, image, BrokerId{1}, Directory(1));
    EXPECT_TRUE(recovery.restart.contains(kGroup));
    return recovery.forget.contains(kGroup) ? recovery.forget.at(kGroup) : "";
  };
  EXPECT_EQ(outcome([](auto&) {}), "t-0");
  EXPECT_EQ(outcome([](auto& disk) { disk.manifests[kGroup] = Checkpoint(3, 10); }), "t-0");

  EXPECT_EQ(outcome([](auto& disk) { disk.folders->insert("t-0.1.2-salvage"); }), "");
  EXPECT_EQ(outcome([](auto& disk) { disk.manifests[kGroup] = Checkpoint(6, 10); }), "");
  EXPECT_EQ(outcome([](auto& disk) { disk.manifests[GroupId{2}] = Checkpoint(9, 10); }), "");
  EXPECT_EQ(outcome([](auto& disk) { disk.journal[kGroup] = Created(3); }), "");
  const raft::Installed installed{.start = {Index{20}, Term{3}, {}}};
  EXPECT_EQ(outcome([&](auto& disk) { disk.journal[kGroup].installed = installed; }), "");
  image.applied = {7};
  EXPECT_EQ(outcome([](auto&) {}), "");
}

// What a directory that took this one's place is to hold is not missing here.
TEST(Recovery, NothingIsMissingInAnotherDirectory) {
  RecoveredReplicas disk{.carried_out = Index{6}, .metadata_last = Index{6}};
  EXPECT_EQ(Describe(Recover(disk, *ImageWithTopic(), BrokerId{1}, Directory(11))), "");
}

}  // namespace
}  // namespace kronika::broker::recovery_test
