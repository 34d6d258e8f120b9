// What `kronika mirror reverse` needs of the old source's topics; see inspect_jobs.h.
#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/admin/topic_changes.h"
#include "services/mirror/control/late_records.h"
#include "services/mirror/inspect_jobs.h"

namespace kronika::mirror::inspect {
namespace {

// Asks each leader once. A topic that this leaves incomplete is then read by itself, which waits
// for an election and names an error.
Result<control::Ends> ReadLocalEnds(client::Cluster& local, const std::vector<std::string>& names,
                                    bool stable) {
  const client::ClusterInfo info = local.Describe(names).value_or(client::ClusterInfo());
  std::vector<const client::TopicInfo*> topics;
  for (const client::TopicInfo& each : info.topics) topics.push_back(&each);
  control::Ends out = control::ListEnds(local, topics, stable);
  for (const std::string& name : names) {
    std::vector<std::int64_t>& ends = out[name];
    if (!ends.empty() && std::ranges::min(ends) >= 0) continue;
    KRONIKA_ASSIGN(const auto offsets, client::ListOffsets(local, name, client::EndOfLog(stable),
                                                           local.RequestDeadline()));
    ends.clear();
    for (const auto& [partition, end] : offsets) ends.push_back(end);
  }
  return out;
}

std::vector<SwitchTime> SwitchTimesOf(const metadata::Image& image, const Uuid& link) {
  std::vector<SwitchTime> out;
  for (const metadata::TopicPtr& topic : metadata::TopicsOfLink(image, link)) {
    if (!IsMirroring(*topic) && topic->mirror->switched_at_ms >= 0)
      out.push_back({topic->id, topic->mirror->switched_at_ms});
  }
  return out;
}

}  // namespace

Result<EndsRequest::Response> RunJob(const JobContext& context, const EndsRequest& request) {
  client::Cluster local(context.local);
  std::vector<std::string> names = request.topics;
  std::erase_if(names, [&](const std::string& name) { return !context.image->FindTopic(name); });
  KRONIKA_ASSIGN(const auto ends, ReadLocalEnds(local, names, /*stable=*/false));
  // Read second, so that new records do not look like an open transaction.
  KRONIKA_ASSIGN(const auto stable, ReadLocalEnds(local, names, /*stable=*/true));
  std::vector<LocalTopic> out;
  for (const std::string& name : names) {
    out.push_back({.name = name, .id = context.image->FindTopic(name)->id, .ends = ends.at(name)});
    const auto first_open =
        std::ranges::mismatch(ends.at(name), stable.at(name), std::less_equal());
    out.back().open_transaction = first_open.in1 != ends.at(name).end();
  }
  return out;
}

Result<MarkersRequest::Response> RunJob(const JobContext& context, const MarkersRequest& request) {
  client::Cluster local(context.own);
  MarkersResponse out;
  if (request.link) out.switches = SwitchTimesOf(*context.image, *request.link);
  KRONIKA_ASSIGN(out.now_ms, context.target->AgreedWallMs());
  client::TopicInfo topic;
  for (const broker::LateRecords& tail : request.tails) {
    const metadata::TopicPtr stored = context.image->FindTopic(tail.topic);
    if (!stored) continue;
    if (topic.name != tail.topic) {
      KRONIKA_ASSIGN(topic, local.DescribeTopic(tail.topic));
    }
    const control::AbortMarkers markers = control::ReadAbortMarkers(local, topic, tail);
    if (markers.end >= tail.to) {
      out.ranges.push_back({tail.topic, tail.partition, markers.written_at_ms});
      const auto settings = metadata::ResolveSettings(*stored, context.topic_defaults);
      if (settings.compacts) out.ranges.back().delete_retention_ms = settings.delete_retention_ms;
    } else if (!markers.ends_in_other) {
      // Retention may have deleted the range, which then proves nothing.
      KRONIKA_ASSIGN(auto starts, client::ListOffsets(local, tail.topic, client::kStartOfLog,
                                                      local.RequestDeadline()));
      if (starts[tail.partition] <= markers.end)
        return Fail(ErrorCode::kUnavailable, "cannot read the end of topic " + tail.topic);
    }
  }
  return out;
}

Result<bool> RunJob(const JobContext& context, const KeepRequest& request) {
  const metadata::TopicPtr topic = context.image->FindTopic(request.topic);
  if (!topic) return Fail(ErrorCode::kNotFound, "the topic was deleted; run the command again");
  if (topic->name == request.new_name) return false;
  client::Cluster local(context.local);
  client::Cluster own(context.own);
  const auto owner = client::ConfigOwner::Topic(topic->name);
  const std::vector<client::ConfigEdit> keep_all = {
      {"retention.ms", "-1"}, {"retention.bytes", "-1"}, {"cleanup.policy", "delete"}};
  // The caller needs the permission, but topic policies only report the cluster's own changes.
  const Status allowed = client::AlterConfigs(local, owner, keep_all, /*dry_run=*/true);
  if (!allowed && !client::ViolatesTopicPolicy(allowed.error()))
    return std::unexpected(allowed.error());
  // The configs come first, because a repeated command does not look at a renamed topic.
  KRONIKA_TRY(client::AlterConfigs(allowed ? local : own, owner, keep_all, /*dry_run=*/false));
  KRONIKA_TRY(client::RenameTopic(local, {.name = topic->name, .id = topic->id}, request.new_name));
  return true;
}

}  // namespace kronika::mirror::inspect
