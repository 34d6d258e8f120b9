// See console_answers.h.
#include "broker/console/console_answers.h"

#include <fmt/format.h>

#include <memory>
#include <ranges>

#include "base/steps.h"
#include "broker/coordinator/group/state/displaced_offsets.h"
#include "broker/model/audit_log.h"
#include "broker/node/broker.h"
#include "broker/node/server.h"
#include "metadata/image/rights.h"

namespace kronika::broker {
namespace {

using metadata::Caller;
using metadata::ResourceType;

constexpr std::string_view kQueryTurnName = "a console query";
constexpr std::size_t kLookupsPerStep = 1'000;
// The answer shares a stream with replication.
constexpr std::size_t kGroupListBytesMax = 4 << 20;

template <class Values>
ConsoleRows RowsOf(const TimeSeries<Values>& series) {
  ConsoleRows out;
  for (const auto& [from, values] : series.points())
    out.push_back({.from = from, .values = {values.begin(), values.end()}});
  return out;
}

}  // namespace

ConsoleAnswers::ConsoleAnswers(Broker& broker, Server& server)
    : broker_(broker), server_(server), sampler_(broker, server), scope_(broker.loop()) {}

void ConsoleAnswers::Answer(const ConsoleQuery& query, const Caller& caller,
                            Callback<ConsoleRows> done) {
  using enum ConsoleQuery::Kind;
  const std::string name = query.names.empty() ? "" : query.names.front();
  switch (query.kind) {
    case kTraffic:
    case kLatency:
      return done(OfBroker(query.kind, caller));
    case kTopicTraffic:
      return done(OfTopic(name, caller));
    case kLag:
      return done(OfGroup(name, caller));
    case kGroupsOfTopic:
      return InSteps(GroupsOfTopic(name, caller), std::move(done));
    case kReplicaBounds:
      return ReplicaBounds(query.names, caller, std::move(done));
    case kTopicSummaries:
      return TopicSummaries(query.names, caller, std::move(done));
  }
  done(Fail(ErrorCode::kUnsupported, "this broker does not support the console query: upgrade it"));
}

bool ConsoleAnswers::MayDescribe(const Caller& caller, metadata::Resource resource) const {
  return IsAllowed(*broker_.Image(), caller, metadata::Operation::kDescribe, resource);
}

Status ConsoleAnswers::RequireDescribe(const Caller& caller, metadata::Resource resource) const {
  if (MayDescribe(caller, resource)) return {};
  broker_.audit().Write(AuditEvent::kDenied, {{"principal", caller.principal},
                                              {"address", caller.address},
                                              {"api", "console"},
                                              {"operation", NameOf(metadata::Operation::kDescribe)},
                                              {"resource_type", NameOf(resource.type)},
                                              {"resource", resource.name}});
  return Fail(ErrorCode::kDenied,
              fmt::format("{} has no DESCRIBE permission on a {} in this view; the broker's log "
                          "names the resource, and `kronika acl add` grants access",
                          caller.principal, NameOf(resource.type)));
}

Result<ConsoleRows> ConsoleAnswers::OfBroker(ConsoleQuery::Kind kind, const Caller& caller) const {
  KRONIKA_TRY(RequireDescribe(caller, metadata::kClusterResource));
  if (kind == ConsoleQuery::Kind::kLatency) return RowsOf(sampler_.traffic().latencies());
  return RowsOf(sampler_.traffic().total());
}

Result<ConsoleRows> ConsoleAnswers::OfTopic(const std::string& name, const Caller& caller) const {
  KRONIKA_TRY(RequireDescribe(caller, {ResourceType::kTopic, name}));
  const auto topic = broker_.Image()->FindTopic(name);
  if (!topic) return ConsoleRows{};
  if (const auto* series = sampler_.traffic().OfTopic(topic->id)) return RowsOf(*series);
  return Fail(
      ErrorCode::kNotFound,
      fmt::format(
          "the broker keeps charts only for the first {} topics that had traffic since it started",
          TopicTraffic::kTopicsMax));
}

Result<ConsoleRows> ConsoleAnswers::OfGroup(const std::string& name, const Caller& caller) const {
  KRONIKA_TRY(RequireDescribe(caller, {ResourceType::kGroup, name}));
  // The lag is a sum over topics, which only the present coordinator knows. Who may describe the
  // cluster has that sum from /metrics anyway.
  bool allowed = MayDescribe(caller, metadata::kClusterResource);
  for (const Coordinated& each : broker_.CoordinatedHere()) {
    if (allowed) break;
    for (const auto& [topic, partitions] : each.map->OffsetsOf(name)) {
      KRONIKA_TRY(RequireDescribe(caller, {ResourceType::kTopic, TopicNameOfKey(topic)}));
      allowed = true;
    }
  }
  ConsoleRows out;
  const auto* series = sampler_.lag().Find(name);
  if (!allowed || series == nullptr) return out;
  for (const auto& [from, lag] : series->points()) {
    out.push_back({.from = from});
    if (lag.records >= 0)
      out.back().values = {static_cast<double>(lag.records), static_cast<double>(lag.seconds)};
  }
  return out;
}

ConsoleAnswers::Gather ConsoleAnswers::GroupsOfTopic(const std::string& topic,
                                                     const Caller& caller) const {
  return [this, topic, caller, walk = OffsetsWalk(),
          bytes = std::size_t{0}](ConsoleRows& out) mutable -> Result<bool> {
    KRONIKA_TRY(RequireDescribe(caller, {ResourceType::kTopic, topic}));
    const auto live = broker_.Image()->FindTopic(topic);
    if (!live) return true;
    std::size_t lookups = 0;
    const auto visit = [&](const std::string& group, const GroupMap::Offsets& offsets) {
      if (++lookups > kLookupsPerStep || bytes > kGroupListBytesMax) return false;
      auto found = offsets.find(DisplacedName(topic, live->id));
      if (found == offsets.end()) found = offsets.find(topic);
      if (found == offsets.end() || !MayDescribe(caller, {ResourceType::kGroup, group}))
        return true;
      // Offsets of a deleted topic of this name are kept for its return.
      const auto counts = [&](const auto& each) {
        ++lookups;
        return each.second.topic == live->id || each.second.topic.IsZero();
      };
      if (std::ranges::none_of(found->second, counts)) return true;
      out.push_back({.name = group});
      bytes += sizeof(ConsoleRow) + group.size();
      return true;
    };
    if (bytes <= kGroupListBytesMax) return walk.Step(broker_.CoordinatedHere(), visit);
    return Fail(ErrorCode::kNotFound,
                "too many groups consume this topic to list them here; see Consumer groups");
  };
}

void ConsoleAnswers::TopicSummaries(const std::vector<std::string>& names, const Caller& caller,
                                    Callback<ConsoleRows> done) {
  const metadata::ImagePtr image = broker_.Image();
  std::vector<Uuid> topics;
  for (const std::string& name : names | std::views::reverse) {
    if (const auto topic = image->FindTopic(name)) topics.push_back(topic->id);
  }
  const auto add = [this, caller](const TopicPart& part, ConsoleRows& out) {
    const std::string& name = part.topic->name;
    if (out.empty() || out.back().name != name)
      out.push_back({.name = name, .values = std::vector<double>(kTopicSummaryValues)});
    std::vector<double>& values = out.back().values;
    if (IsAllowed(*broker_.Image(), caller, metadata::Operation::kDescribeConfigs,
                  {ResourceType::kTopic, name}))
      values[kMayDescribeConfigs] = 1;
    for (const Result<LocalReplica>& here : part.replicas) {
      const PartitionStatus& status = here->status;
      if (!status.leads) continue;
      values[kPartitionsLed] += 1;
      values[kOffsetsInLogs] +=
          static_cast<double>(status.high_watermark - status.log_start_offset);
    }
  };
  WalkTopics(std::move(topics), caller, add, std::move(done));
}

void ConsoleAnswers::ReplicaBounds(const std::vector<std::string>& ids, const Caller& caller,
                                   Callback<ConsoleRows> done) {
  std::vector<Uuid> topics;
  for (const std::string& text : ids | std::views::reverse) {
    if (const Result<Uuid> id = Uuid::Parse(text)) topics.push_back(*id);
  }
  const auto add = [](const TopicPart& part, ConsoleRows& out) {
    const std::string id = part.topic->id.ToString();
    for (std::size_t i = 0; i < part.partitions.size(); ++i) {
      const PartitionStatus& status = part.replicas[i]->status;
      if (!status.readable) continue;
      out.push_back({.name = id,
                     .from = part.partitions[i]->number,
                     .values = {status.leads ? 1.0 : 0.0, static_cast<double>(status.leader_epoch),
                                static_cast<double>(status.log_start_offset),
                                static_cast<double>(status.high_watermark)}});
    }
  };
  WalkTopics(std::move(topics), caller, add, std::move(done));
}

Status ConsoleAnswers::RequireServing() const {
  if (server_.serving()) return {};
  return Fail(ErrorCode::kUnavailable, "the broker is not serving clients");
}

void ConsoleAnswers::WalkTopics(std::vector<Uuid> topics, const Caller& caller, AddTopicRows add,
                                Callback<ConsoleRows> done) {
  if (Status serving = RequireServing(); !serving) return done(std::unexpected(serving.error()));
  const auto rows = std::make_shared<ConsoleRows>();
  auto visit = [this, caller, rows,
                add = std::move(add)](std::span<const TopicPart> parts) -> Status {
    KRONIKA_TRY(RequireServing());
    for (const TopicPart& part : parts) {
      if (!MayDescribe(caller, {ResourceType::kTopic, part.topic->name})) continue;
      for (const Result<LocalReplica>& here : part.replicas) {
        if (!here) return std::unexpected(here.error());
      }
      add(part, *rows);
    }
    return {};
  };
  WalkLocalReplicas({scope_, scope_.watch(), kQueryTurnName},
                    {broker_.shards().partitions(), [this] { return broker_.Image(); },
                     PartitionWalk(std::move(topics)), std::move(visit)},
                    [rows, done = std::move(done)](const Status& walked) mutable {
                      walked ? done(std::move(*rows)) : done(std::unexpected(walked.error()));
                    });
}

void ConsoleAnswers::InSteps(Gather gather, Callback<ConsoleRows> done) {
  auto step = [this, gather = std::move(gather), done = std::move(done),
               rows = ConsoleRows()]() mutable {
    const Status serving = RequireServing();
    const Result<bool> complete = serving ? gather(rows) : std::unexpected(serving.error());
    if (!complete) done(std::unexpected(complete.error()));
    if (complete && *complete) done(std::move(rows));
    return complete.value_or(true);
  };
  RunInSteps(scope_, kQueryTurnName, std::move(step));
}

}  // namespace kronika::broker
