// See cut.h.
#include "services/backup/cut.h"

#include <algorithm>
#include <utility>

#include "client/admin/admin.h"
#include "client/paused_commits.h"
#include "client/share_groups.h"
#include "proto/kafka/constants.h"
#include "proto/kafka/list_offsets.h"
#include "services/backup/leaders.h"
#include "services/backup/parallel.h"

namespace kronika::backup {
namespace {

using PartitionOffsets = std::map<client::TopicPartition, std::int64_t>;

// A pause ends as soon as the cut is read. It lasts so long only if this process dies.
constexpr client::Milliseconds kFirstPause{3000};
constexpr client::Milliseconds kLaterPause{10'000};
constexpr int kCutAttemptsMin = 4;

// Commits are paused meanwhile, so more groups are worth the further connections.
constexpr std::size_t kGroupsInTurnMax = 64;

// Each broker lists the groups that it coordinates. Those of a partition that is between two
// leaders would be missing without a word.
Result<std::vector<client::ListedGroup>> ListAllGroups(client::Cluster& cluster) {
  const std::string topic = "__consumer_offsets";
  const client::Moment deadline = client::Now() + PatienceOf(cluster);
  const auto first = cluster.DescribeTopic(topic);
  if (client::IsDenied(first) || (!first && first.error().code == ErrorCode::kNotFound))
    return client::ListGroups(cluster, {});
  const auto leader = [](const auto& each) { return std::pair(each.leader, each.leader_epoch); };
  do {
    KRONIKA_ASSIGN(const auto before, cluster.AwaitLeaders(topic, deadline));
    auto groups = client::ListGroups(cluster, {});
    const auto after = cluster.DescribeTopic(topic);
    if (!groups ||
        (after && std::ranges::equal(before.partitions, after->partitions, {}, leader, leader)))
      return groups;
  } while (client::Now() < deadline);
  return Fail(ErrorCode::kTimedOut,
              "its partition leaders keep changing; retry when they are stable", "topic " + topic);
}

Result<client::CommittedOffsets> ReadPositionsOf(client::Cluster& cluster,
                                                 const client::ListedGroup& listed,
                                                 const Contents& contents) {
  const auto is_saved = [&](const client::TopicPartition& where) { return contents.Has(where); };
  client::Coordinator coordinator(cluster, listed.group);
  KRONIKA_ASSIGN(auto offsets,
                 client::FetchGroupOffsets(coordinator, listed.kind(),
                                           client::Now() + PatienceOf(cluster), is_saved));
  std::erase_if(offsets,
                [&](const auto& each) { return each.second.offset < 0 || !is_saved(each.first); });
  for (auto& [where, committed] : offsets) committed.leader_epoch = -1;
  return offsets;
}

// Replaces the committed offsets and the share groups' start offsets of `contents`.
Status ReadGroupPositions(client::Cluster& cluster, Contents& contents, Watcher& watcher) {
  KRONIKA_ASSIGN(const auto groups, ListAllGroups(cluster));
  std::vector<client::CommittedOffsets> offsets(groups.size());
  const auto read = [&](client::Cluster& through, std::size_t at) -> Status {
    KRONIKA_ASSIGN(offsets[at], ReadPositionsOf(through, groups[at], contents));
    return {};
  };
  if (groups.size() <= kGroupsInTurnMax) {
    for (std::size_t at = 0; at < groups.size(); ++at) {
      KRONIKA_TRY(watcher.Passed(0, 0));
      KRONIKA_TRY(read(cluster, at));
    }
  } else {
    client::ClientOptions options = cluster.options();
    options.waits = nullptr;
    KRONIKA_TRY(InParallel(groups.size(), watcher, [&](SharedWork& work) -> Status {
      client::Cluster own(options);
      while (const auto at = work.Next()) KRONIKA_TRY(read(own, *at));
      return {};
    }));
  }
  for (const client::GroupKind kind : kGroupKinds) contents.GroupsOf(kind).clear();
  for (std::size_t at = 0; at < groups.size(); ++at) {
    if (!offsets[at].empty())
      contents.GroupsOf(groups[at].kind())[groups[at].group] = std::move(offsets[at]);
  }
  contents.AddUnreadPartitions();
  return {};
}

class CutReader {
 public:
  CutReader(client::Cluster& cluster, const SurveyScope& scope, Survey& survey, Watcher& watcher)
      : cluster_(cluster), scope_(scope), survey_(survey), watcher_(watcher) {}

  Status Run() {
    // This also wakes idle partitions, so that the pause need not wait for them.
    KRONIKA_ASSIGN(starts_, ReadOffsets(client::kStartOfLog));
    if (!scope_.pauses_commits) return ReadUnpaused();
    const client::Moment deadline = client::Now() + PatienceOf(cluster_);
    for (int attempt = 1;; ++attempt) {
      Status read = ReadPaused(attempt == 1 ? kFirstPause : kLaterPause);
      if (read) return read;
      const ErrorCode code = read.error().code;
      // An export needs no right on the cluster.
      if (code == ErrorCode::kUnsupported || (code == ErrorCode::kDenied && !scope_.settings))
        return ReadUnpaused();
      if (code != ErrorCode::kUnavailable && code != ErrorCode::kIo) return read;
      if (attempt >= kCutAttemptsMin && client::Now() >= deadline) {
        read.error().text.insert(0, "no point was found at which every transaction is whole: ");
        return read;
      }
      KRONIKA_TRY(watcher_.Passed(0, 0));
      cluster_.PauseAfter(read.error());
    }
  }

 private:
  Status ReadPaused(client::Milliseconds length) {
    const auto is_copied = [this](const std::string& topic) {
      return survey_.contents.Has({topic, 0}) || (scope_.groups && topic == kafka::kOffsetsTopic);
    };
    client::PausedCommits pause(cluster_, [this] { return watcher_.Passed(0, 0); });
    KRONIKA_TRY(pause.Begin(length, is_copied));
    KRONIKA_TRY(ReadGroupsAndEnds());
    KRONIKA_TRY(pause.End());
    survey_.cut = {.is_paused = true, .mirrored_topics = pause.mirrored_topics()};
    return {};
  }

  Status ReadUnpaused() {
    survey_.cut = {};
    KRONIKA_ASSIGN(survey_.cut.earlier_ends, ReadOffsets(client::kEndOfLog));
    return ReadGroupsAndEnds();
  }

  Status ReadGroupsAndEnds() {
    KRONIKA_TRY(FollowTopics());
    if (scope_.groups) KRONIKA_TRY(ReadGroupPositions(cluster_, survey_.contents, watcher_));
    KRONIKA_ASSIGN(auto ends, ReadOffsets(client::kEndOfLog));
    for (StoredTopic& topic : survey_.contents.topics) {
      for (std::int32_t number = 0; StoredLog& log : topic.partitions) {
        const client::TopicPartition where{topic.name, number++};
        log.start = starts_[where];
        log.end = std::max(log.start, ends[where]);
      }
    }
    return {};
  }

  // A transaction may have written to a partition that was added since the survey.
  Status FollowTopics() {
    const bool all = scope_.topics.empty();
    KRONIKA_ASSIGN(auto now, cluster_.Describe(all ? std::nullopt : std::optional(scope_.topics)));
    for (std::size_t at = survey_.infos.size(); at-- > 0;) {
      client::TopicInfo& info = survey_.infos[at];
      const auto found =
          std::ranges::lower_bound(now.topics, info.name, {}, &client::TopicInfo::name);
      if (found == now.topics.end() || found->name != info.name || found->partitions.empty())
        continue;  // ReadOffsets() finds out why
      if (found->id != info.id) {
        KRONIKA_TRY(LeaveOut(at));
      } else if (found->partitions.size() >= info.partitions.size()) {
        info = *found;
        survey_.contents.topics[at].partitions.resize(info.partitions.size());
      }
    }
    return {};
  }

  Status LeaveOut(std::size_t at) {
    if (!scope_.topics.empty()) {
      return Fail(ErrorCode::kNotFound, "the topic was deleted during the operation",
                  "topic " + survey_.infos[at].name);
    }
    survey_.LeaveOut(at, watcher_);
    return {};
  }

  // One request to each leader. What fails is left out.
  PartitionOffsets AskAllLeaders(std::int64_t timestamp) {
    std::map<std::int32_t, kafka::ListOffsetsRequest> by_leader;
    for (const client::TopicInfo& topic : survey_.infos) {
      for (const client::PartitionInfo& each : topic.partitions) {
        auto& topics = by_leader[each.leader].topics;
        if (topics.empty() || topics.back().name != topic.name)
          topics.emplace_back().name = topic.name;
        auto& asked = topics.back().partitions.emplace_back();
        asked.partition_index = each.index;
        asked.timestamp = timestamp;
      }
    }
    PartitionOffsets out;
    for (auto& [leader, request] : by_leader) {
      request.replica_id = -1;
      request.timeout_ms = client::PatienceOfBroker(cluster_);
      const auto answer = cluster_.CallAt(leader, request);
      if (!answer) continue;
      for (const auto& topic : answer->topics) {
        for (const auto& each : topic.partitions) {
          if (each.error_code == kafka::KafkaError::kNone)
            out[{std::string(topic.name), each.partition_index}] = each.offset;
        }
      }
    }
    return out;
  }

  // Of every partition that stays in the survey.
  Result<PartitionOffsets> ReadOffsets(std::int64_t timestamp) {
    PartitionOffsets out = AskAllLeaders(timestamp);
    for (std::size_t at = survey_.infos.size(); at-- > 0;) {
      const client::TopicInfo& topic = survey_.infos[at];
      const auto is_complete = [&] {
        return std::ranges::all_of(topic.partitions, [&](const client::PartitionInfo& each) {
          return out.contains({topic.name, each.index});
        });
      };
      if (is_complete()) continue;
      KRONIKA_TRY(watcher_.Passed(0, 0));
      const auto offsets = client::ListOffsets(cluster_, topic.name, timestamp,
                                               client::Now() + PatienceOf(cluster_));
      if (!offsets && offsets.error().code != ErrorCode::kNotFound)
        return std::unexpected(offsets.error());
      if (offsets) {
        for (const auto& [number, offset] : *offsets) out[{topic.name, number}] = offset;
      }
      if (!is_complete()) KRONIKA_TRY(LeaveOut(at));
    }
    return out;
  }

  client::Cluster& cluster_;
  const SurveyScope& scope_;
  Survey& survey_;
  Watcher& watcher_;
  PartitionOffsets starts_;
};

}  // namespace

Status TakeCut(client::Cluster& cluster, const SurveyScope& scope, Survey& survey,
               Watcher& watcher) {
  return CutReader(cluster, scope, survey, watcher).Run();
}

}  // namespace kronika::backup
