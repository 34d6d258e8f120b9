// The views of consumer groups and share groups, their lag and their members; see views.h.
#include "broker/model/consumer_lag.h"
#include "client/admin/admin.h"
#include "client/share_groups.h"
#include "proto/kafka/constants.h"
#include "proto/kafka/describe_share_group_offsets.h"
#include "proto/kafka/list_groups.h"
#include "services/console/views.h"

namespace kronika::web {
namespace {

struct Group {
  client::GroupInfo info;
  ByPartition committed;   // of a share group its start offsets
  ByPartition unfinished;  // of a share group
  std::map<TopicPartition, client::ShareLagParts> lag_parts;
  // Assigned or with an offset; with the places in info.members of the members that read it.
  std::map<TopicPartition, std::vector<std::size_t>> partitions;

  bool is_share() const { return info.kind == client::GroupKind::kShare; }
};

Status ReadCommitted(Inquiry& inquiry, client::Coordinator& coordinator, Group& out) {
  KRONIKA_ASSIGN(const auto committed,
                 client::FetchCommitted(coordinator, {}, inquiry.CallDeadline()));
  for (const auto& [where, each] : committed) {
    out.committed[where] = each.offset;
    out.partitions.try_emplace(where);
  }
  return {};
}

Status ReadPositions(Inquiry& inquiry, client::Coordinator& coordinator, client::LagDetail detail,
                     Group& out) {
  KRONIKA_ASSIGN(const auto positions,
                 client::DescribeShareOffsets(coordinator, inquiry.CallDeadline(), detail));
  for (const auto& [where, each] : positions) {
    if (each.error != kafka::KafkaError::kNone)
      inquiry.Note(Sentence(client::FromKafka(each.error, where.Describe())));
    if (each.start_offset >= 0) out.committed[where] = each.start_offset;
    if (each.lag >= 0) out.unfinished[where] = each.lag;
    if (each.parts.available) out.lag_parts[where] = each.parts;
    out.partitions.try_emplace(where);
  }
  return {};
}

Result<Group> ReadGroup(Inquiry& inquiry, const std::string& id,
                        client::LagDetail detail = client::LagDetail::kTotal) {
  client::Coordinator coordinator(inquiry.cluster(), id);
  const auto silent = [](const Error& why) {
    if (why.code == ErrorCode::kDenied) return std::unexpected(why);
    return Fail(why.code, "The group's coordinator did not describe it (" + Sentence(why) +
                              "). The Cluster view shows whether brokers are down.");
  };
  auto info = client::DescribeGroup(coordinator, inquiry.CallDeadline());
  if (!info) return silent(info.error());
  Group out{.info = std::move(*info)};
  const Status read = out.is_share() ? ReadPositions(inquiry, coordinator, detail, out)
                                     : ReadCommitted(inquiry, coordinator, out);
  if (!read) return silent(read.error());
  for (std::size_t i = 0; i < out.info.members.size(); ++i) {
    for (const auto& where : out.info.members[i].assigned) out.partitions[where].push_back(i);
  }
  return out;
}

Status DescribeCoordinators(Inquiry& inquiry) {
  std::vector<std::string> topics;
  if (inquiry.visitor().sees_offsets_topic) topics.emplace_back(kafka::kOffsetsTopic);
  return inquiry.Describe(topics);
}

// Unlike client::ListGroups, this goes on without the brokers that do not answer.
std::vector<std::string> GroupIds(Inquiry& inquiry, const Filter& filter) {
  for (const auto& topic : inquiry.info().topics) {
    if (std::ranges::count(topic.partitions, -1, &client::PartitionInfo::leader) > 0)
      inquiry.Note(
          "Some partitions of __consumer_offsets have no leader. Their groups are omitted.");
  }
  std::set<std::string> ids;
  for (const auto& broker : inquiry.info().brokers) {
    const auto answer = inquiry.Ask(broker.id, kafka::ListGroupsRequest{});
    if (!answer) continue;
    if (answer->error_code != kafka::KafkaError::kNone)
      inquiry.Note(Sentence(client::FromKafka(answer->error_code, broker.address.Describe())));
    for (const auto& each : answer->groups) {
      if (filter.Matches(each.group_id)) ids.emplace(each.group_id);
    }
  }
  return {ids.begin(), ids.end()};
}

Result<Group> FindGroup(Inquiry& inquiry, const std::string& id,
                        client::LagDetail detail = client::LagDetail::kTotal) {
  const auto missing = Fail(ErrorCode::kNotFound, "there is no such consumer group");
  // Asking for a coordinator would make the offsets topic, and a view changes nothing.
  if (!inquiry.visitor().sees_offsets_topic) {
    KRONIKA_TRY(DescribeCoordinators(inquiry));
    if (std::ranges::count(GroupIds(inquiry, Filter(id)), id) == 0) {
      if (!inquiry.notes().empty()) return Fail(ErrorCode::kUnavailable, inquiry.notes().front());
      return Fail(ErrorCode::kNotFound, "there is no such consumer group that you may describe");
    }
  } else if (const Status described = inquiry.DescribeTopic(std::string(kafka::kOffsetsTopic));
             !described) {
    return described.error().code == ErrorCode::kNotFound ? missing
                                                          : std::unexpected(described.error());
  }
  auto group = ReadGroup(inquiry, id, detail);
  if (group && group->info.state == "Dead" && group->committed.empty()) return missing;
  return group;
}

ByPartition EndsOf(Inquiry& inquiry, std::span<const Group> groups) {
  std::set<TopicPartition> partitions;
  std::set<std::string> topics;
  for (const auto& group : groups) {
    for (const auto& [where, member] : group.partitions) {
      partitions.insert(where);
      topics.insert(where.topic);
    }
  }
  Status described = inquiry.Describe(std::vector(topics.begin(), topics.end()));
  if (client::IsDenied(described)) {
    // Members may read topics that the visitor may not describe; their lag stays unknown.
    described = inquiry.Describe(std::nullopt);
    std::erase_if(partitions, [&](const auto& each) { return inquiry.LeaderOf(each) < 0; });
  }
  if (described) return inquiry.Offsets(partitions, client::kEndOfLog);
  inquiry.Note(Sentence(described.error()));
  return {};
}

struct LogBounds {
  ByPartition ends;
  ByPartition starts = {};  // only of the partitions in which a group is behind
};

LogBounds BoundsOf(Inquiry& inquiry, std::span<const Group> groups) {
  LogBounds out{.ends = EndsOf(inquiry, groups)};
  std::set<TopicPartition> behind;
  for (const auto& group : groups) {
    if (group.is_share()) continue;
    for (const auto& [where, committed] : group.committed) {
      if (ValueAt(out.ends, where) > committed) behind.insert(where);
    }
  }
  if (!behind.empty()) out.starts = inquiry.Offsets(behind, client::kStartOfLog);
  return out;
}

std::optional<std::int64_t> LagOf(const Group& group, const TopicPartition& where,
                                  const LogBounds& logs) {
  if (group.is_share()) return ValueAt(group.unfinished, where);
  const auto committed = ValueAt(group.committed, where);
  const auto end = ValueAt(logs.ends, where);
  if (!committed || !end) return std::nullopt;
  const broker::ConsumerPosition position{.committed = *committed,
                                          .log_start = ValueAt(logs.starts, where).value_or(0),
                                          .high_watermark = *end};
  return position.lag();
}

void SortByLag(std::vector<Group>& groups, const LogBounds& logs) {
  std::map<std::string, std::int64_t> lags;
  for (const Group& group : groups) {
    for (const auto& [where, members] : group.partitions)
      lags[group.info.group] += LagOf(group, where, logs).value_or(0);
  }
  std::ranges::sort(groups, {}, [&](const Group& group) {
    return std::pair(-lags[group.info.group], std::string_view(group.info.group));
  });
}

void AddSummary(const Group& group, const LogBounds& logs, Json& out) {
  out.Set("group", group.info.group);
  if (group.info.state.empty()) return;  // its coordinator did not answer
  out.Set("state", group.info.state);
  out.Set("type", group.info.type());
  out.Set("epoch", group.info.epoch);
  out.Set("protocol", group.info.protocol);
  out.Set("coordinator", group.info.coordinator);
  out.Set("member_count", group.info.members.size());
  out.Set("partition_count", group.partitions.size());
  std::int64_t sum = 0;
  std::size_t known = 0;
  for (const auto& [where, member] : group.partitions) {
    const auto lag = LagOf(group, where, logs);
    sum += lag.value_or(0);
    if (lag || ValueAt(logs.ends, where) == 0)
      ++known;  // clients commit nothing in an empty partition
  }
  if (known > 0) out.Set("lag", sum);
  out.Set("lag_is_partial", known < group.partitions.size());
}

// Those that `broker` coordinates and that have begun the topic. Its first partition speaks for
// all: members begin every partition, and asking for each would multiply the work.
std::set<std::string> ShareGroupsOfTopic(Inquiry& inquiry, std::int32_t broker, const Form& form) {
  const auto listed = inquiry.Ask(broker, kafka::ListGroupsRequest{.types_filter = {"share"}});
  if (!listed) return {};
  const Filter filter(form.filter);
  kafka::DescribeShareGroupOffsetsRequest request;
  for (const auto& each : listed->groups) {
    if (!filter.Matches(each.group_id)) continue;
    request.groups.emplace_back().group_id = each.group_id;
    request.groups.back().topics.emplace().push_back({.topic_name = form.topic, .partitions = {0}});
  }
  const auto answer = request.groups.empty() ? std::nullopt : inquiry.Ask(broker, request);
  if (!answer) return {};
  std::set<std::string> out;
  for (const auto& group : answer->groups) {
    if (group.topics.empty() || group.topics.front().partitions.empty()) continue;
    const auto& first = group.topics.front().partitions.front();
    if (first.error_code != kafka::KafkaError::kNone) {
      inquiry.Note("Share groups are omitted while the topic's first partition does not respond.");
    } else if (first.start_offset >= 0) {
      out.emplace(group.group_id);
    }
  }
  return out;
}

Result<std::vector<std::string>> GroupIdsOfTopic(Inquiry& inquiry, const Form& form) {
  KRONIKA_TRY(inquiry.DescribeTopic(form.topic));
  KRONIKA_ASSIGN(const auto answers, inquiry.Query({QueryKind::kGroupsOfTopic, {form.topic}}));
  const Filter filter(form.filter);
  std::set<std::string> ids;
  for (const auto& [id, rows] : answers) {
    for (const auto& row : rows) {
      if (filter.Matches(row.name)) ids.insert(row.name);
    }
    ids.merge(ShareGroupsOfTopic(inquiry, id, form));
  }
  return std::vector(ids.begin(), ids.end());
}

}  // namespace

Status ShowGroups(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_TRY(DescribeCoordinators(inquiry));
  const std::string& topic = question.form.topic;
  KRONIKA_ASSIGN(const auto ids, topic.empty() ? GroupIds(inquiry, Filter(question.form.filter))
                                               : GroupIdsOfTopic(inquiry, question.form));
  std::vector<Group> groups;
  const bool by_lag = question.form.sort == "lag" && inquiry.MaySort(ids.size());
  for (const auto& id : by_lag ? std::span(ids) : out.Page(ids, question.form.page)) {
    groups.push_back({.info = {.group = id}});
    if (inquiry.OutOfTime()) continue;
    if (auto group = ReadGroup(inquiry, id); group) {
      if (!topic.empty())
        std::erase_if(group->partitions,
                      [&](const auto& each) { return each.first.topic != topic; });
      groups.back() = std::move(*group);
    } else {
      inquiry.Note(Sentence(group.error()));
    }
  }
  const LogBounds logs = BoundsOf(inquiry, groups);
  if (by_lag) SortByLag(groups, logs);
  const auto page = by_lag ? out.Page(groups, question.form.page) : std::span<const Group>(groups);
  out.Objects("groups", page, [&](const Group& group) { AddSummary(group, logs, out); });
  return {};
}

Status ShowGroup(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_ASSIGN(const auto group,
                 FindGroup(inquiry, question.form.group, client::LagDetail::kParts));
  const LogBounds logs = BoundsOf(inquiry, {&group, 1});
  AddSummary(group, logs, out);
  std::vector<TopicPartition> rows;
  for (const auto& [where, member] : group.partitions) {
    if (!question.form.only_problems || LagOf(group, where, logs) > 0) rows.push_back(where);
  }
  out.Objects("partitions", out.Page(rows, question.form.page), [&](const TopicPartition& where) {
    out.Set("topic", where.topic);
    out.Set("partition", where.partition);
    out.Set("committed", ValueAt(group.committed, where));
    out.Set("end", ValueAt(logs.ends, where));
    out.Set("lag", LagOf(group, where, logs));
    if (const auto found = group.lag_parts.find(where); found != group.lag_parts.end()) {
      const client::ShareLagParts& parts = found->second;
      out.Set("available", parts.available);
      out.Set("locked", parts.locked);
      out.Set("delayed", parts.delayed);
      out.Set("dead_letters_pending", parts.dead_letters_due);
      out.Set("oldest_age_ms", parts.oldest_age_ms);
    }
    const auto& readers = group.partitions.at(where);
    if (group.is_share()) {
      out.Set("member_count", readers.size());
    } else if (!readers.empty()) {
      out.Set("member", group.info.members[readers.back()].member_id);
    }
  });
  return {};
}

Status ShowMembers(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_ASSIGN(const auto group, FindGroup(inquiry, question.form.group));
  out.Objects("members", out.Page(group.info.members, question.form.page), [&](const auto& each) {
    out.Set("member", each.member_id);
    out.Set("instance", each.instance_id);
    out.Set("client", each.client_id);
    out.Set("host", each.host);
    out.Set("partition_count", each.assigned.size());
    out.Set("assigned", FirstNames(each.assigned));
    if (!each.epoch) return;
    out.Set("epoch", each.epoch);
    if (group.is_share()) return;
    if (group.info.is_streams()) {
      out.Set("endpoint", each.endpoint);
      out.Set("active_tasks", each.active_tasks.size());
      out.Set("standby_tasks", each.standby_tasks.size());
    }
    out.Set("classic", !each.upgraded.value_or(true));
    out.Set("target_count", each.target.size());
    out.Set("target", FirstNames(each.target));
  });
  return {};
}

}  // namespace kronika::web
