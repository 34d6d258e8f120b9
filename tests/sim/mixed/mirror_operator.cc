// See mirror_operator.h.
#include "tests/sim/mixed/mirror_operator.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/mirror/changes.h"
#include "broker/mirror/mirrors.h"
#include "metadata/image/mirror_lookup.h"
#include "proto/kafka/delete_topics.h"
#include "tests/sim/cluster/tier_check.h"

namespace kronika::sim {
namespace {

using broker::MirrorStop;
using metadata::MirrorState;

constexpr const char* kSimLinkName = "old";
constexpr Duration kMirrorRequestTimeout = std::chrono::seconds(1);

bool HasReachedFloor(const SourceLog& log, const metadata::TopicMirror& mirror) {
  return std::cmp_greater_equal(log.leader().epoch, mirror.epoch_floor.value);
}

}  // namespace

void MirrorOperator::Step() {
  world_.After(200, 500, [this] { Step(); });
  const SimBrokers& brokers = mixed_.cluster.brokers();
  SimBroker& asked = *brokers[world_.rng.Below(brokers.size())];
  if (mode_ == Mode::kAway || asked.paused() || !asked.ready()) return;
  const metadata::ImagePtr image = asked.broker().Image();
  const metadata::MirrorLink* link = metadata::FindMirrorLink(*image, kSimLinkName);
  if (!link) {
    return Change(asked, metadata::MirrorLinkCreated{{.name = kSimLinkName,
                                                      .bootstrap = {"source:9092"},
                                                      .source_cluster = "the-source",
                                                      .bytes_per_second = bytes_per_second_,
                                                      .replication_factor = 3}});
  }
  for (const auto& topic : metadata::TopicsOfLink(*image, link->id)) CheckAdoption(*topic);
  paused_ = mode_ == Mode::kRandom && world_.rng.Chance(paused_ ? 0.8 : 0.015);
  if (link_end_) {
    Change(asked, metadata::MirrorEnded{link->id, *link_end_});
  } else if (paused_ != (link->state == metadata::LinkState::kPaused)) {
    Change(asked, metadata::MirrorLinkPaused{link->id, paused_});
  } else {
    Follow(asked, *link);
  }
  if (report_) {
    for (const broker::MirrorTopicReport& topic : report_->topics) {
      if (mode_ == Mode::kRandom) DrawWishes(topic);
      PursueWishes(asked, topic);
    }
  }
  const auto gathered = [this](Result<broker::MirrorReport> report) {
    if (!report) return;
    report_ = std::move(report->links.at(0));
    for (const broker::MirrorTopicReport& topic : report_->topics) CheckStops(topic);
  };
  asked.broker().mirrors()->Gather(kSimLinkName, lifetime_.Guard(gathered));
}

void MirrorOperator::Change(SimBroker& asked, const metadata::Record& record) {
  broker::ChangeMirrors(asked.broker().admin(), metadata::TheCluster(), {record},
                        world_.loop.Now() + kMirrorRequestTimeout,
                        lifetime_.Guard([this](const Status& changed) {
                          if (!changed) world_.log->Info("mirror: {}", changed.error().Describe());
                        }));
}

metadata::ConfigValues MirrorOperator::ConfigsOf(const std::string& topic) const {
  if (topic != kSourceKeys)
    return {{"retention.ms", Expires(topic) ? "3000" : "-1"}, {"segment.ms", "1000"}};
  // No clock is wrong by a year.
  const std::chrono::milliseconds tombstones =
      has_short_tombstones_ ? kShortTombstoneRetention : std::chrono::days(365);
  return {{"cleanup.policy", "compact"},
          {"delete.retention.ms", std::to_string(tombstones.count())},
          {"min.cleanable.dirty.ratio", "0.1"},
          {"segment.ms", "1000"}};
}

void MirrorOperator::Follow(SimBroker& asked, const metadata::MirrorLink& link) {
  std::vector<broker::FollowedTopic> topics;
  for (const char* name : kSourceTopics) {
    const SourceTopic& topic = source_.TopicNamed(name);
    const metadata::TopicPtr known = asked.broker().Image()->FindTopic(topic.name);
    if (known && known->partitions.size() == topic.partitions.size() && world_.rng.Chance(0.97))
      continue;
    topics.push_back({.name = name, .source_topic = topic.id, .configs = ConfigsOf(name)});
    for (const SourceLog& log : topic.partitions) {
      ++topics.back().partitions;
      topics.back().source_epoch = std::max(topics.back().source_epoch, log.leader().epoch);
    }
  }
  if (topics.empty()) return;
  const auto answered = [this](const Result<std::vector<std::string>>& refusals) {
    for (const std::string& text : refusals ? *refusals : std::vector{refusals.error().text}) {
      if (!text.empty()) world_.log->Info("mirror: {}", text);
    }
  };
  broker::FollowTopics(asked.broker().admin(), link.id, topics,
                       world_.loop.Now() + kMirrorRequestTimeout, lifetime_.Guard(answered));
}

// Safety rule M8.
void MirrorOperator::CheckAdoption(const metadata::Topic& topic) {
  const GroupId group = topic.partitions[0]->group;
  const auto [first, is_new] = first_groups_.emplace(topic.id, group);
  if (first->second != group) world_.Violation("the id of " + topic.name + " is adopted twice");
  if (!is_new || topic.id == topic.mirror->source_topic) return;
  world_.Count("mirrors with a new topic id");
  if (!deleted_.contains(topic.mirror->source_topic))
    world_.Violation("the first copy of " + topic.name + " does not have the source's id");
}

void MirrorOperator::CheckStops(const broker::MirrorTopicReport& topic) {
  const SourceTopic& original = source_.TopicWithId(topic.mirror.source_topic);
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const MirrorStop stop = topic.partitions[i].stop;
    if (stop == MirrorStop::kNone) continue;
    if (stopped_.insert(topic.id).second)
      world_.Count(fmt::format("mirror stops: {}", NameOf(stop)));
    const SourceLog& log = original.partitions.at(i);
    if ((stop == MirrorStop::kDiverged && !log.former_histories().empty()) ||
        (stop == MirrorStop::kTopicRecreated && original.deleted) ||
        (stop == MirrorStop::kEpochTooHigh && HasReachedFloor(log, topic.mirror)) ||
        (stop == MirrorStop::kTombstonesMissed && topic.name == kSourceKeys &&
         has_short_tombstones_))
      continue;
    world_.Violation(fmt::format("the mirror of {}-{} stops without cause as {}: {}", topic.name, i,
                                 NameOf(stop), topic.partitions[i].problem));
  }
}

void MirrorOperator::DrawWishes(const broker::MirrorTopicReport& topic) {
  if (topic.name == kSourceTorn || topic.name == kSourceRemade) {
    if (stopped_.contains(topic.id) && world_.rng.Chance(0.03)) deleted_.insert(topic.id);
    return;
  }
  if (WantsEndOf(topic.name) || !world_.rng.Chance(topic.name == kSourceOrders ? 0.005 : 0.001))
    return;
  SourceTopic& original = source_.TopicNamed(topic.name);
  source_.Level(original, world_.loop.WallNowMs());
  original.frozen = world_.rng.Chance(0.5);
  ends_[topic.name] = original.frozen ? MirrorState::kPromoted : MirrorState::kFailedOver;
  world_.log->Info("mirror: {} is to be {}", topic.name, NameOf(ends_[topic.name]));
  world_.Count("mirrors ended between faults");
}

void MirrorOperator::PursueWishes(SimBroker& asked, const broker::MirrorTopicReport& topic) {
  if (deleted_.contains(topic.id)) {
    kafka::DeleteTopicsRequest request;
    request.timeout_ms = 1000;
    request.topics.push_back({.topic_id = topic.id});
    caller_.Send<kafka::DeleteTopicsRequest>({{}, request, 6}, [](Outcome, const auto&) {});
  }
  const auto end = ends_.find(topic.name);
  if (end == ends_.end() || topic.mirror.state != MirrorState::kMirroring) return;
  if (end->second == MirrorState::kFailedOver || CopyUnrest(topic).empty())
    Change(asked, metadata::MirrorEnded{topic.mirror.link, end->second, {topic.id}});
}

std::string MirrorOperator::CopyUnrest(const broker::MirrorTopicReport& topic) const {
  const SourceTopic& original = source_.TopicWithId(topic.mirror.source_topic);
  if (topic.partitions.size() != original.partitions.size()) return "a partition is missing";
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const broker::MirrorPartitionReport& copy = topic.partitions[i];
    const SourceLog& log = original.partitions[i];
    if (copy.stop != MirrorStop::kNone) continue;
    if (original.deleted || HasReachedFloor(log, topic.mirror)) return "it does not stop";
    if (copy.copied_end == log.end()) continue;
    return fmt::format("partition {} on broker {} ends at {}, and its source has {} to {}. {}", i,
                       copy.leader, copy.copied_end, log.start(), log.end(), copy.problem);
  }
  return "";
}

std::string MirrorOperator::Unrest() const {
  if (!report_) return "no broker reports the link";
  if (report_->link.state == metadata::LinkState::kPaused) return "the link is paused";
  if (report_->topics.size() != std::size(kSourceTopics)) return "a topic is missing";
  for (const broker::MirrorTopicReport& topic : report_->topics) {
    if (deleted_.contains(topic.id)) return topic.name + " is not deleted";
    if (!WantsEndOf(topic.name)) {
      if (const auto unrest = CopyUnrest(topic); !unrest.empty()) return topic.name + ": " + unrest;
    } else if (topic.mirror.state == MirrorState::kMirroring ||
               !std::ranges::all_of(topic.partitions, &broker::MirrorPartitionReport::ended)) {
      return topic.name + " does not end: " + CopyUnrest(topic);
    }
  }
  return "";
}

std::optional<broker::MirrorLinkReport> MirrorOperator::AwaitRest() {
  SimCluster& cluster = mixed_.cluster;
  report_.reset();
  if (!PollUntil(cluster, [this] { return Unrest().empty(); }, std::chrono::seconds(90)))
    cluster.Violation("the mirror does not come to rest: " + Unrest() +
                      DescribeGroups(cluster.brokers()));
  return cluster.Failed() ? std::nullopt : report_;
}

}  // namespace kronika::sim
