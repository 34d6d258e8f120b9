// See deleted_records.h.
#include "services/mirror/control/deleted_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/text/parse_number.h"
#include "broker/mirror/streams_topics.h"
#include "client/admin/admin.h"
#include "client/admin/trim.h"
#include "metadata/configs/protection.h"
#include "services/mirror/control/topics.h"

namespace kronika::mirror::control {

namespace {

using TopicInfos = std::vector<const client::TopicInfo*>;

Result<Ends> ReadKnownOffsets(client::Cluster& cluster, const TopicInfos& topics,
                              const TimestampOf& timestamp_of, std::string_view place) {
  Ends out = ListOffsetsAt(cluster, topics, timestamp_of);
  const std::string unknown = NameUnknownPartitions(out);
  if (unknown.empty()) return out;
  return Fail(ErrorCode::kUnavailable,
              fmt::format("no leader {} reported the log start of {}; retry", place, unknown));
}

std::int64_t StartOfLog(const std::string&) {
  return client::kStartOfLog;
}

// -1: there is none.
std::int64_t RetentionLimit(const metadata::ConfigMap& configs, const char* name) {
  const auto policy = configs.find("cleanup.policy");
  const auto limit = configs.find(name);
  if (limit == configs.end() || (policy != configs.end() && !policy->second.contains("delete")))
    return -1;
  return ParseWhole<std::int64_t>(limit->second).value_or(-1);
}

// A size limit can delete records of any age, and so does Kafka Streams.
bool IsCleanedAtAnyAge(const std::string& topic, const metadata::ConfigMap& configs) {
  return RetentionLimit(configs, "retention.bytes") >= 0 || broker::NamesRepartitionTopic(topic);
}

// Sets `erased` where the copy has a record that the source's retention would have kept.
Status MarkErased(Session& session, const metadata::Image& image, const TopicInfos& copies,
                  std::vector<DeletedRecords>& deleted) {
  std::vector<metadata::TopicPtr> topics;
  for (const client::TopicInfo* copy : copies) topics.push_back(image.FindTopic(copy->name));
  KRONIKA_ASSIGN(auto configs, ReadTopicConfigs(session, topics));
  const std::int64_t now_ms = client::WallMilliseconds();
  const auto retained_since = [&](const std::string& topic) -> std::int64_t {
    const std::int64_t retention_ms = RetentionLimit(configs[topic], "retention.ms");
    return retention_ms < 0 ? 0 : std::max<std::int64_t>(now_ms - retention_ms, 0);
  };
  KRONIKA_ASSIGN(const auto first_retained,
                 ReadKnownOffsets(session.local, copies, retained_since, "here"));
  for (DeletedRecords& each : deleted) {
    const auto& [topic, partition] = each.where;
    each.erased = !IsCleanedAtAnyAge(topic, configs[topic]) &&
                  first_retained.at(topic).at(static_cast<std::size_t>(partition)) < each.to;
  }
  return {};
}

// Without the topics whose logs all begin at 0.
Result<Ends> ReadSourceStarts(Session& session, const client::ClusterInfo& source,
                              const std::vector<metadata::TopicPtr>& topics) {
  KRONIKA_ASSIGN(auto out, ReadKnownOffsets(session.source, FindOriginals(source, topics),
                                            &StartOfLog, "at the source"));
  std::erase_if(out, [](const auto& each) {
    return std::ranges::all_of(each.second, [](std::int64_t start) { return start == 0; });
  });
  return out;
}

}  // namespace

Result<std::vector<DeletedRecords>> FindDeletedRecords(
    Session& session, const client::ClusterInfo& source,
    const std::vector<metadata::TopicPtr>& topics) {
  std::vector<DeletedRecords> out;
  KRONIKA_ASSIGN(const auto theirs, ReadSourceStarts(session, source, topics));
  if (theirs.empty()) return out;
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  KRONIKA_ASSIGN(const auto local, session.local.Describe(std::nullopt));
  TopicInfos copies;
  for (const auto& [name, starts] : theirs) {
    copies.push_back(FindSourceTopic(local, name));
    if (copies.back() == nullptr || !image->FindTopic(name))
      return Fail(ErrorCode::kUnavailable, "topic " + name + " is unknown here; retry");
  }
  KRONIKA_ASSIGN(const auto ours, ReadKnownOffsets(session.local, copies, &StartOfLog, "here"));
  TopicInfos longer;
  for (const client::TopicInfo* copy : copies) {
    const std::vector<std::int64_t>& from = ours.at(copy->name);
    const std::vector<std::int64_t>& to = theirs.at(copy->name);
    const bool is_protected = metadata::IsProtected(*image->FindTopic(copy->name));
    const std::size_t before = out.size();
    for (std::size_t at = 0; at < std::min(from.size(), to.size()); ++at) {
      if (from[at] >= to[at]) continue;
      out.push_back({.where = {copy->name, static_cast<std::int32_t>(at)},
                     .from = from[at],
                     .to = to[at],
                     .is_protected = is_protected});
    }
    if (out.size() > before) longer.push_back(copy);
  }
  KRONIKA_TRY(MarkErased(session, *image, longer, out));
  return out;
}

Status DeleteCopies(Session& session, const std::vector<DeletedRecords>& deleted) {
  std::vector<std::pair<std::string, std::map<std::int32_t, std::int64_t>>> trims;
  for (const DeletedRecords& each : deleted) {
    if (each.is_protected) continue;
    if (trims.empty() || trims.back().first != each.where.topic)
      trims.emplace_back().first = each.where.topic;
    trims.back().second[each.where.partition] = each.to;
  }
  std::vector<Status> results(trims.size());
  WriteConcurrently(session.local, trims.size(), [&](client::Cluster& local, std::size_t at) {
    const auto& [topic, starts] = trims[at];
    for (const auto& [partition, trimmed] :
         client::TrimPartitions(local, topic, starts, local.RequestDeadline())) {
      if (trimmed.error.empty()) continue;
      results[at] = Fail(ErrorCode::kUnavailable,
                         fmt::format("cannot delete the records of {}-{} that the source has "
                                     "deleted ({}); retry, or pass --keep-deleted",
                                     topic, partition, trimmed.error));
    }
    return results[at].has_value();
  });
  for (const Status& each : results) {
    if (!each) return each;
  }
  return {};
}

void SkipDeleted(const std::vector<DeletedRecords>& deleted, GroupOffsets& groups) {
  std::map<client::TopicPartition, std::int64_t> starts;
  for (const DeletedRecords& each : deleted) {
    if (!each.is_protected) starts[each.where] = each.to;
  }
  for (auto& [group, offsets] : groups) {
    for (auto& [where, committed] : offsets) {
      if (const auto start = starts.find(where); start != starts.end())
        committed.offset = std::max(committed.offset, start->second);
    }
  }
}

}  // namespace kronika::mirror::control
