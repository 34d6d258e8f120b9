// See offsets.h.
#include "services/mirror/control/offsets.h"

#include <algorithm>
#include <set>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "broker/model/mirrored_commit.h"
#include "client/share_groups.h"
#include "metadata/controller/mirrors/mirror_changes.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_fetch.h"
#include "services/mirror/control/coordinator_batches.h"
#include "services/mirror/control/topic_relation.h"
#include "services/mirror/control/topics.h"

namespace kronika::mirror::control {

namespace {

using client::CommittedOffsets;
using kafka::KafkaError;

constexpr const char* kOffsetsTopicName = "__consumer_offsets";
constexpr std::size_t kCommitBytesMax = 128 << 10;
constexpr std::size_t kOffsetRecordOverhead = 96;
constexpr kafka::VersionRange kMirroredCommitVersions{8, 9};

// The groups of a partition that is between two leaders would be missing without an error.
Result<std::vector<client::ListedGroup>> ListEveryGroup(client::Cluster& cluster) {
  const auto before = cluster.DescribeTopic(kOffsetsTopicName);
  auto groups = client::ListGroups(cluster, {});
  if (!groups || !before) return groups;  // the topic is missing, or the link may not describe it
  KRONIKA_ASSIGN(const auto after, cluster.DescribeTopic(kOffsetsTopicName));
  const auto steady = [](const auto& one, const auto& other) {
    return one.leader >= 0 && one.leader == other.leader && one.leader_epoch == other.leader_epoch;
  };
  if (std::ranges::equal(before->partitions, after.partitions, steady)) return groups;
  return Fail(ErrorCode::kUnavailable, "some groups have no coordinator");
}

void AddFetchedGroups(const kafka::OffsetFetchResponse& response, GroupOffsets& out) {
  for (const auto& group : response.groups) {
    bool complete = group.error_code == KafkaError::kNone;
    CommittedOffsets offsets;
    for (const auto& topic : group.topics) {
      for (const auto& each : topic.partitions) {
        complete = complete && each.error_code == KafkaError::kNone;
        offsets[{std::string(topic.name), each.partition_index}] = {
            .offset = each.committed_offset, .metadata = std::string(each.metadata.value_or(""))};
      }
    }
    if (complete)
      out[{std::string(group.group_id), client::GroupKind::kConsumer}] = std::move(offsets);
  }
}

// Reads many consumer groups with each request. Those with any error are left out.
GroupOffsets FetchInBatches(client::Cluster& cluster, const KeysByCoordinator& by_coordinator) {
  constexpr std::size_t kGroupsPerFetch = 50;
  constexpr kafka::VersionRange kManyGroupsVersions{8, 9};
  GroupOffsets out;
  for (const auto& each : by_coordinator) {
    const auto fetch = [&](const std::vector<std::string>& names) -> Status {
      kafka::OffsetFetchRequest request;
      for (const std::string& name : names) {
        request.groups.emplace_back().group_id = name;
        request.groups.back().topics.reset();
      }
      KRONIKA_ASSIGN(const auto response, cluster.CallAt(each.first, request, kManyGroupsVersions));
      AddFetchedGroups(response, out);
      return {};
    };
    IgnoreError(InChunks(each.second, kGroupsPerFetch, fetch),
                "the caller asks for each missing group");
  }
  return out;
}

KafkaError FirstCommitError(const kafka::OffsetCommitResponse& response) {
  for (const auto& topic : response.topics) {
    for (const auto& each : topic.partitions) {
      if (each.error_code != KafkaError::kNone) return each.error_code;
    }
  }
  return KafkaError::kNone;
}

Status CommitAsMirror(client::Coordinator& coordinator, const CommittedOffsets& offsets) {
  for (auto next = offsets.begin(); next != offsets.end();) {
    kafka::OffsetCommitRequest request;
    request.group_id = coordinator.group();
    request.generation_id_or_member_epoch = -1;
    request.mirrored = true;
    for (std::size_t bytes = 0; next != offsets.end() && bytes < kCommitBytesMax; ++next) {
      const auto& [where, committed] = *next;
      if (request.topics.empty() || request.topics.back().name != where.topic)
        request.topics.emplace_back().name = where.topic;
      auto& partition = request.topics.back().partitions.emplace_back();
      partition.partition_index = where.partition;
      partition.committed_offset = committed.offset;
      partition.committed_metadata = committed.metadata;
      bytes += kOffsetRecordOverhead + coordinator.group().size() + where.topic.size() +
               committed.metadata.size();
    }
    KRONIKA_ASSIGN(const auto response,
                   coordinator.Call(request, coordinator.cluster().RequestDeadline(),
                                    &FirstCommitError, kMirroredCommitVersions));
    if (const KafkaError error = FirstCommitError(response); error != KafkaError::kNone)
      return std::unexpected(client::FromKafka(error, coordinator.Describe()));
  }
  return {};
}

CommittedOffsets WithoutWritten(CommittedOffsets changed, const CommittedOffsets& written) {
  std::erase_if(changed, [&](const auto& each) {
    const auto last = written.find(each.first);
    return last != written.end() && last->second.offset == each.second.offset &&
           last->second.metadata == each.second.metadata;
  });
  return changed;
}

bool IsInUseHere(const Error& refusal) {
  const KafkaError error = client::KafkaErrorOf(refusal);
  return error == KafkaError::kNonEmptyGroup || error == KafkaError::kGroupIdNotFound;
}

Status WriteChanges(Target& target, client::Cluster& local, const SourceGroup& group,
                    CommittedOffsets changed, CommittedOffsets& written) {
  KRONIKA_ASSIGN(const auto image, target.Image());
  std::erase_if(changed, [&](const auto& each) {
    const metadata::TopicPtr topic = image->FindTopic(each.first.topic);
    return !topic || !IsMirroring(*topic);
  });
  if (changed.empty()) return {};
  for (const auto& [where, offset] : changed)
    written.erase(where);  // a failure leaves them unknown
  client::Coordinator coordinator(local, group.first);
  if (group.second == client::GroupKind::kShare) {
    KRONIKA_ASSIGN(const auto refused,
                   SetGroupOffsets(coordinator, group.second, changed, local.RequestDeadline()));
    if (!refused.empty())
      return std::unexpected(
          client::FromKafka(refused.begin()->second, NameOfGroup(group.second, group.first)));
  } else {
    KRONIKA_TRY(CommitAsMirror(coordinator, changed));
  }
  written.merge(changed);
  return {};
}

bool HasMembers(const client::ListedGroup& group) {
  return !group.state.empty() && group.state != "Empty" && group.state != "Dead";
}

Result<ListedOffsets> ReadOffsetsOf(Session& session, client::Cluster& cluster, OnlyGroups only) {
  ListedOffsets out;
  if (!session.link.copies_offsets) return out;
  KRONIKA_ASSIGN(const auto selects, CompileMirrorFilter(session.link.groups));
  KRONIKA_ASSIGN(const auto selects_topic, CompileTopicSelection(session.link.topics));
  KRONIKA_ASSIGN(const auto listed, ListEveryGroup(cluster));
  std::vector<client::ListedGroup> groups;
  for (const client::ListedGroup& each : listed) {
    if (only != nullptr && !only->contains(each.group)) continue;
    selects(each.group) ? groups.push_back(each) : out.not_selected.push_back(each.group);
    if (HasMembers(each)) out.with_members.insert(each.group);
  }
  KeysByCoordinator by_coordinator;
  for (const client::ListedGroup& each : groups) {
    if (each.kind() != client::GroupKind::kShare)
      by_coordinator[each.coordinator].push_back(each.group);
  }
  GroupOffsets fetched = FetchInBatches(cluster, by_coordinator);
  const auto is_needed = [&](const client::TopicPartition& where) {
    return selects_topic(where.topic);
  };
  for (const client::ListedGroup& each : groups) {
    if (out.groups.insert(fetched.extract({each.group, each.kind()})).inserted) continue;
    client::Coordinator coordinator(cluster, each.group);
    auto offsets =
        FetchGroupOffsets(coordinator, each.kind(), cluster.RequestDeadline(), is_needed);
    if (offsets) {
      out.groups[{each.group, each.kind()}] = std::move(*offsets);
    } else if (client::IsDenied(offsets)) {
      session.NoteFailure("read group offsets at the source", std::unexpected(offsets.error()));
      out.denied.insert(each.group);
    } else if (client::KafkaErrorOf(offsets.error()) != KafkaError::kGroupIdNotFound) {
      return std::unexpected(offsets.error());
    }
  }
  return out;
}

// Takes a batch out of `left`. A listing hides the groups that the link may not describe, so each
// is asked for by name.
Result<GroupOffsets> ConfirmMissingAtSource(client::Cluster& source, GroupOffsets& left,
                                            client::Moment until) {
  constexpr std::size_t kGroupsPerBatch = 256;
  // Looking for a coordinator would create this topic.
  const auto offsets_topic = source.DescribeTopic(kOffsetsTopicName);
  const bool has_none = !offsets_topic && offsets_topic.error().code == ErrorCode::kNotFound;
  std::vector<std::string> names;
  for (auto at = left.begin(); !has_none && at != left.end() && names.size() < kGroupsPerBatch;
       ++at)
    names.push_back(at->first.first);
  const GroupOffsets fetched =
      FetchInBatches(source, FindCoordinators(source, names, client::CoordinatorOf::kGroup));
  GroupOffsets out;
  while (!left.empty() && out.size() < kGroupsPerBatch) {
    const auto known = fetched.find(left.begin()->first);
    if (known == fetched.end() && !out.empty() && client::Now() >= until) break;
    auto& [group, offsets] = *out.insert(left.extract(left.begin())).position;
    if (has_none) continue;
    client::Coordinator coordinator(source, group.first);
    const auto theirs = known != fetched.end()
                            ? Result<CommittedOffsets>(known->second)
                            : client::FetchCommitted(coordinator, {}, source.RequestDeadline());
    if (theirs) {
      std::erase_if(offsets, [&](const auto& each) {
        const auto found = theirs->find(each.first);
        return found != theirs->end() && found->second.offset >= 0;
      });
    } else if (client::IsDenied(theirs)) {
      offsets.clear();
    } else if (client::KafkaErrorOf(theirs.error()) != KafkaError::kGroupIdNotFound) {
      return std::unexpected(theirs.error());
    }
  }
  return out;
}

Status RemoveConfirmed(Session& session, const metadata::Image& image, const GroupOffsets& groups) {
  // The offsets of a deleted topic are gone at the source too, but its copy still needs them.
  KRONIKA_ASSIGN(const auto source, DescribeSource(session));
  std::vector<std::pair<SourceGroup, CommittedOffsets>> removals(groups.begin(), groups.end());
  for (auto& [group, offsets] : removals) {
    std::erase_if(offsets, [&](const auto& each) {
      const metadata::TopicPtr topic = image.FindTopic(each.first.topic);
      return !topic || FindOriginal(source, *topic) == nullptr;
    });
    for (auto& [where, offset] : offsets) offset = {.offset = broker::kRemoveCopiedOffset};
  }
  std::vector<Status> results(removals.size());
  WriteConcurrently(session.local, removals.size(), [&](client::Cluster& local, std::size_t at) {
    const auto& [group, offsets] = removals[at];
    CommittedOffsets removed;
    const Status done = WriteChanges(session.target, local, group, offsets, removed);
    if (!done && !IsInUseHere(done.error())) results[at] = done;
    return results[at].has_value();
  });
  for (const Status& each : results) {
    if (!each) return each;
  }
  return {};
}

}  // namespace

Result<ListedOffsets> ReadGroupOffsets(Session& session, OnlyGroups only) {
  return ReadOffsetsOf(session, session.source, only);
}

Result<ListedOffsets> ReadLocalOffsets(Session& session, OnlyGroups only) {
  return ReadOffsetsOf(session, session.local, only);
}

void KeepOffsetsOf(const Ends& ends, GroupOffsets& groups) {
  for (auto& [group, offsets] : groups) {
    std::erase_if(offsets, [&](const auto& each) {
      const auto topic = ends.find(each.first.topic);
      return each.second.offset < 0 || topic == ends.end() || each.first.partition < 0 ||
             each.first.partition >= std::ssize(topic->second);
    });
    if (group.second != client::GroupKind::kShare) continue;
    // A share group reads a partition that was added to its topic from the beginning.
    std::set<std::string> topics;
    for (const auto& [where, offset] : offsets) topics.insert(where.topic);
    for (const std::string& topic : topics) {
      for (std::size_t at = 0; at < ends.at(topic).size(); ++at)
        offsets.try_emplace({topic, static_cast<std::int32_t>(at)},
                            client::CommittedOffset{.offset = 0});
    }
  }
  std::erase_if(groups, [](const auto& each) { return each.second.empty(); });
}

void KeepOffsetsOfMirrors(const metadata::Image& image, const Uuid& link, GroupOffsets& groups) {
  Ends mirrored;
  for (const metadata::TopicPtr& topic : MirroringTopics(image, link))
    mirrored[topic->name].resize(topic->partitions.size());
  KeepOffsetsOf(mirrored, groups);
}

Result<std::set<SourceGroup>> ListGroupsWithMembers(Session& session) {
  KRONIKA_ASSIGN(const auto listed, client::ListGroups(session.local, {}));
  std::set<SourceGroup> out;
  for (const client::ListedGroup& each : listed) {
    if (HasMembers(each)) out.emplace(each.group, each.kind());
  }
  return out;
}

std::string NoteOfGroupsInUse(std::vector<std::string> names) {
  return "offsets are not copied to groups that have members or another type here: " +
         FirstNames(std::move(names)) +
         "; members that have moved count until their session times out";
}

void NoteRepeats(Session& session, const Ends& ends, const GroupOffsets& groups) {
  for (const auto& [group, offsets] : groups) {
    std::uint64_t records = 0;
    for (const auto& [where, committed] : offsets) {
      const std::int64_t end = ends.at(where.topic)[static_cast<std::size_t>(where.partition)];
      if (end > committed.offset) records += static_cast<std::uint64_t>(end - committed.offset);
    }
    if (records == 0) continue;
    session.notes.push_back(fmt::format(
        "{} resumes {} before the end, and repeats those that it has read but not committed",
        NameOfGroup(group.second, group.first), Plural(records, "record")));
  }
}

Result<std::int64_t> WriteGroupOffsets(Session& session, const GroupOffsets& groups,
                                       GroupOffsets& written) {
  std::erase_if(written, [&](const auto& each) { return !groups.contains(each.first); });
  std::vector<std::pair<SourceGroup, CommittedOffsets>> changes;
  for (const auto& [group, offsets] : groups) {
    CommittedOffsets changed = WithoutWritten(offsets, written[group]);
    if (!changed.empty()) changes.emplace_back(group, std::move(changed));
  }
  std::vector<Status> results(changes.size());
  WriteConcurrently(session.local, changes.size(), [&](client::Cluster& local, std::size_t at) {
    auto& [group, changed] = changes[at];
    Status& done = results[at];
    done = WriteChanges(session.target, local, group, std::move(changed), written.at(group));
    // One group's refusal does not hold up the others, but each would wait for a missing broker.
    return done || IsInUseHere(done.error()) || done.error().code == ErrorCode::kInvalidArgument;
  });
  std::vector<std::string> in_use;
  Status all;
  for (std::size_t at = 0; at < results.size(); ++at) {
    if (results[at]) continue;
    if (IsInUseHere(results[at].error())) {
      in_use.push_back(changes[at].first.first);
    } else {
      all = results[at];
    }
  }
  const std::string note = NoteOfGroupsInUse(in_use);
  if (!in_use.empty() && !std::ranges::contains(session.notes, note)) session.notes.push_back(note);
  if (!all) return std::unexpected(all.error());
  return std::ssize(groups) - std::ssize(in_use);
}

Status ReserveGroups(Session& session, GroupOffsets groups, GroupOffsets& written) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  KeepOffsetsOfMirrors(*image, session.link.id, groups);
  for (auto& [group, offsets] : groups) {
    if (group.second == client::GroupKind::kShare) offsets.clear();
    for (const auto& [where, offset] : written[group]) offsets.erase(where);
    for (auto& [where, offset] : offsets) offset = {.offset = broker::kReserveOffset};
  }
  KRONIKA_TRY(WriteGroupOffsets(session, groups, written));
  return {};
}

GroupOffsets KeepRemovable(GroupOffsets groups) {
  std::erase_if(groups,
                [](const auto& each) { return each.first.second == client::GroupKind::kShare; });
  return groups;
}

Result<GroupOffsets> RemoveCopiedOffsets(Session& session, const GroupOffsets& only_here,
                                         client::Moment until) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  GroupOffsets left = KeepRemovable(only_here);
  while (!left.empty()) {
    KRONIKA_ASSIGN(const auto confirmed, ConfirmMissingAtSource(session.source, left, until));
    KRONIKA_TRY(RemoveConfirmed(session, *image, confirmed));
    if (client::Now() >= until) break;
  }
  return left;
}

}  // namespace kronika::mirror::control
