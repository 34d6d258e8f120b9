// See console_answers.h.
#include "broker/console/console_answers.h"

#include <fmt/format.h>

#include "base/steps.h"
#include "broker/model/audit_log.h"
#include "broker/node/broker.h"
#include "broker/node/server.h"
#include "metadata/image/rights.h"

namespace kronika::broker {
namespace {

using metadata::Caller;
using metadata::ResourceType;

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
      return InSteps(ReplicaBounds(query.names, caller), std::move(done));
    case kTopicSummaries:
      return InSteps(TopicSummaries(query.names, caller), std::move(done));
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
      KRONIKA_TRY(RequireDescribe(caller, {ResourceType::kTopic, topic}));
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
      const auto found = offsets.find(topic);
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

ConsoleAnswers::Gather ConsoleAnswers::TopicSummaries(const std::vector<std::string>& topics,
                                                      const Caller& caller) const {
  return [this, left = topics, caller, next = std::size_t{0}](ConsoleRows& out) mutable {
    for (std::size_t lookups = 0; !left.empty(); left.pop_back(), next = 0) {
      const auto topic = broker_.Image()->FindTopic(left.back());
      if (!topic || !MayDescribe(caller, {ResourceType::kTopic, topic->name})) continue;
      if (out.empty() || out.back().name != topic->name)
        out.push_back({.name = topic->name, .values = std::vector<double>(kTopicSummaryValues)});
      if (IsAllowed(*broker_.Image(), caller, metadata::Operation::kDescribeConfigs,
                    {ResourceType::kTopic, topic->name}))
        out.back().values[kMayDescribeConfigs] = 1;
      for (; next < topic->partitions.size(); ++next) {
        if (++lookups > kLookupsPerStep) return false;
        const Partition* here = broker_.replicas().Find(topic->id, topic->partitions[next]->number);
        const PartitionStatus status = here != nullptr ? here->Status() : PartitionStatus{};
        if (!status.leads) continue;
        out.back().values[kPartitionsLed] += 1;
        out.back().values[kOffsetsInLogs] +=
            static_cast<double>(status.high_watermark - status.log_start_offset);
      }
    }
    return true;
  };
}

ConsoleAnswers::Gather ConsoleAnswers::ReplicaBounds(const std::vector<std::string>& ids,
                                                     const Caller& caller) const {
  return [this, left = ids, caller, next = std::size_t{0}](ConsoleRows& out) mutable {
    for (std::size_t lookups = 0; !left.empty(); left.pop_back(), next = 0) {
      const auto topic = broker_.Image()->FindTopic(Uuid::Parse(left.back()).value_or(Uuid{}));
      if (!topic || !MayDescribe(caller, {ResourceType::kTopic, topic->name})) continue;
      for (; next < topic->partitions.size(); ++next) {
        if (++lookups > kLookupsPerStep) return false;
        const std::int32_t number = topic->partitions[next]->number;
        const Partition* here = broker_.replicas().Find(topic->id, number);
        const PartitionStatus status = here != nullptr ? here->Status() : PartitionStatus{};
        if (!status.readable) continue;
        out.push_back(
            {.name = left.back(),
             .from = number,
             .values = {status.leads ? 1.0 : 0.0, static_cast<double>(status.leader_epoch),
                        static_cast<double>(status.log_start_offset),
                        static_cast<double>(status.high_watermark)}});
      }
    }
    return true;
  };
}

void ConsoleAnswers::InSteps(Gather gather, Callback<ConsoleRows> done) {
  auto step = [this, gather = std::move(gather), done = std::move(done),
               rows = ConsoleRows()]() mutable {
    const Result<bool> complete =
        server_.serving() ? gather(rows)
                          : Fail(ErrorCode::kUnavailable, "the broker is not serving clients");
    if (!complete) done(std::unexpected(complete.error()));
    if (complete && *complete) done(std::move(rows));
    return complete.value_or(true);
  };
  RunInSteps(scope_, "a console query", std::move(step));
}

}  // namespace kronika::broker
