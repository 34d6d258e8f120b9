// See gathering.h.
#include "services/surveyor/gathering.h"

#include <algorithm>

#include "broker/console/console_query.h"
#include "client/share_groups.h"
#include "proto/kafka/list_groups.h"

namespace kronika::surveyor {
namespace {

using backup::StoredSurvey;
using client::Cluster;

constexpr auto kGroupsTopic = "__consumer_offsets";
constexpr int kFailuresPerBrokerMax = 3;
// An answer shares a stream with replication.
constexpr std::size_t kPartitionsPerQuery = 5000;

// False: some may be missing.
bool ReadGroupsAt(Cluster& cluster, std::int32_t broker, backup::Contents& out) {
  const auto listed = cluster.CallAt(broker, kafka::ListGroupsRequest{});
  if (!listed || listed->error_code != kafka::KafkaError::kNone) return false;
  bool all_led = true;
  const auto is_awaited = [&](const client::TopicPartition&) {
    all_led = false;
    return false;
  };
  int failures = 0;
  for (const auto& each : listed->groups) {
    const client::ListedGroup group{.group = each.group_id, .type = each.group_type};
    client::Coordinator coordinator(cluster, group.group);
    auto offsets =
        FetchGroupOffsets(coordinator, group.kind(), cluster.RequestDeadline(), is_awaited);
    if (!offsets && ++failures == kFailuresPerBrokerMax) break;
    if (!offsets) continue;
    for (auto& [where, committed] : *offsets) {
      if (committed.offset >= 0)
        out.GroupsOf(group.kind())[group.group][where] = std::move(committed);
    }
  }
  return all_led && failures == 0;
}

// The groups of a partition that is between two leaders are missing without a word.
bool ReadAllGroups(Cluster& cluster, backup::Contents& out) {
  const auto before = cluster.DescribeTopic(kGroupsTopic);
  if (!before) return false;
  std::set<std::int32_t> coordinators;
  for (const auto& partition : before->partitions) coordinators.insert(partition.leader);
  bool all = true;
  for (const std::int32_t broker : coordinators) all = ReadGroupsAt(cluster, broker, out) && all;
  const auto after = cluster.DescribeTopic(kGroupsTopic);
  const auto leader = [](const auto& each) { return std::pair(each.leader, each.leader_epoch); };
  return all && after &&
         std::ranges::equal(before->partitions, after->partitions, {}, leader, leader);
}

// What the voters of one partition say. Its leader is believed if a majority knows no later one:
// nobody else can have committed anything before they were asked (safety rule C1).
struct Testimony {
  std::size_t voters = 0;
  double highest_epoch = -1;
  double leader_epoch = -2;
  std::int64_t start = 0;
  std::int64_t end = 0;

  void Add(const std::vector<double>& values) {
    ++voters;
    const double epoch = values[broker::kReplicaEpoch];
    highest_epoch = std::max(highest_epoch, epoch);
    if (values[broker::kReplicaLeads] == 0 || epoch < leader_epoch) return;
    leader_epoch = epoch;
    start = static_cast<std::int64_t>(values[broker::kReplicaLogStart]);
    end = std::max(start, static_cast<std::int64_t>(values[broker::kReplicaHighWatermark]));
  }
  bool Holds(const metadata::GroupMembers& members) const {
    return leader_epoch == highest_epoch && 2 * voters > members.voters.size();
  }
};
using Testimonies = std::map<std::string, std::vector<Testimony>>;  // by topic id and partition

Status AskForBounds(const Cluster& cluster, const HostPort& address, Testimonies& out) {
  for (auto next = out.begin(); next != out.end();) {
    broker::ConsoleQuery query{.kind = broker::ConsoleQuery::Kind::kReplicaBounds};
    for (std::size_t partitions = 0; next != out.end() && partitions < kPartitionsPerQuery;
         ++next) {
      query.names.push_back(next->first);
      partitions += next->second.size();
    }
    KRONIKA_ASSIGN(const auto answer, cluster.options().relay(address, {EncodeConsoleQuery(query)},
                                                              cluster.RequestDeadline()));
    KRONIKA_ASSIGN(const auto rows, broker::DecodeConsoleRows(answer));
    for (const broker::ConsoleRow& row : rows) {
      const auto topic = out.find(row.name);
      const auto at = static_cast<std::size_t>(row.from);
      if (topic != out.end() && at < topic->second.size() &&
          row.values.size() >= broker::kReplicaBoundsValues)
        topic->second[at].Add(row.values);
    }
  }
  return {};
}

}  // namespace

void ReadGroups(Cluster& cluster, const metadata::Image& image, const StoredSurvey& before,
                StoredSurvey& out) {
  out.has_stale_groups = image.FindTopic(kGroupsTopic) && !ReadAllGroups(cluster, out.contents);
  if (out.has_stale_groups) CarryOffsets(before, out);
}

void CarryOffsets(const StoredSurvey& from, StoredSurvey& out) {
  for (const client::GroupKind kind : backup::kGroupKinds) {
    const auto& others =
        kind == client::GroupKind::kShare ? out.contents.groups : out.contents.share_groups;
    for (const auto& [group, offsets] : from.contents.GroupsOf(kind)) {
      if (others.contains(group)) continue;  // the id has gone to a group of the other kind
      for (const auto& [where, offset] : offsets) {
        if (out.contents.Has(where) &&
            from.Find(where.topic, out.topics.at(where.topic).id) != nullptr)
          out.contents.GroupsOf(kind)[group].emplace(where, offset);
      }
    }
  }
}

void ReadBounds(Cluster& cluster, const metadata::Image& image, const StoredSurvey& before,
                StoredSurvey& out) {
  Testimonies told;
  for (const backup::StoredTopic& topic : out.contents.topics)
    told[out.topics.at(topic.name).id.ToString()].resize(topic.partitions.size());
  const auto info = cluster.DescribeBrokers().value_or(client::ClusterInfo{});
  for (const client::BrokerInfo& each : info.brokers)
    IgnoreError(AskForBounds(cluster, each.address, told), "what it leads is marked as stale");
  for (backup::StoredTopic& topic : out.contents.topics) {
    backup::SurveyedTopic& surveyed = out.topics.at(topic.name);
    const backup::StoredTopic* earlier = before.Find(topic.name, surveyed.id);
    const std::vector<Testimony>& testimonies = told.at(surveyed.id.ToString());
    const metadata::TopicPtr known = image.FindTopic(surveyed.id);
    for (std::size_t at = 0; at < testimonies.size(); ++at) {
      if (testimonies[at].Holds(known->partitions[at]->members)) {
        topic.partitions[at] = {.start = testimonies[at].start, .end = testimonies[at].end};
        continue;
      }
      surveyed.stale.insert(static_cast<std::int32_t>(at));
      if (earlier != nullptr && at < earlier->partitions.size())
        topic.partitions[at] = earlier->partitions[at];
    }
  }
}

}  // namespace kronika::surveyor
