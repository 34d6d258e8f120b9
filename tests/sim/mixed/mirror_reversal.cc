// See mirror_reversal.h.
#include "tests/sim/mixed/mirror_reversal.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/mirror/changes.h"
#include "broker/mirror/mirrors.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::sim {

constexpr const char* kReverseLinkName = "back";

void MirrorReversal::Run() {
  if (!ReadLocalLogs()) return;
  cluster_.log().Info("mirror: {} is to be reversed", topic_);
  TakeOverAtTheSource();
  Step();
  const auto power_fails_at = world_.rng.Below(30);
  for (std::uint64_t round = 0; round < 30; ++round) {
    for (SourceLog& log : source_.TopicNamed(topic_).partitions)
      log.Write(world_.loop.WallNowMs(), /*with_transactions=*/false);
    cluster_.RunFor(std::chrono::milliseconds(50));
    if (round != power_fails_at) continue;
    SimBroker& victim = cluster_.AnyBroker();
    cluster_.LosePower(victim);
    victim.Start();
  }
  constexpr std::chrono::seconds kPatience(60);
  if (!mixed_.Expect("the reversed mirror catches up", kPatience, [this] { return HasCaughtUp(); }))
    return;
  ends_ = true;
  const auto has_ended = [this] {
    return std::ranges::all_of(report_->partitions, &broker::MirrorPartitionReport::ended) &&
           cluster_.NothingMoves() && EveryReplicaLevel(cluster_.brokers());
  };
  if (!mixed_.Expect("the reversed mirror ends", kPatience, has_ended)) return;
  for (const auto& each : cluster_.brokers()) {
    for (std::int32_t i = 0; i < std::ssize(before_); ++i) CheckReplica(*each, i);
  }
  cluster_.Count(has_local_tail_ ? "mirror stops: local_tail" : "mirrors reversed");
}

bool MirrorReversal::ReadLocalLogs() {
  // The mirror may have ended before the source added a partition.
  before_.resize(FindNewestImage(cluster_)->FindTopic(topic_)->partitions.size());
  for (std::int32_t i = 0; i < std::ssize(before_); ++i) {
    for (const auto& each : cluster_.brokers()) {
      if (auto copy = before_[i].empty() ? read_(*each, i) : MirrorCopy();
          copy && !copy->records.empty())
        before_[i] = std::move(copy->records);
    }
    if (before_[i].empty()) cluster_.Violation(fmt::format("{}-{} cannot be read", topic_, i));
  }
  return !cluster_.Failed();
}

void MirrorReversal::TakeOverAtTheSource() {
  std::int32_t epoch = 0;
  for (const LoggedRecords& records : before_) {
    mirror_.begins_at.push_back(records.rbegin()->first + 1);
    epoch = std::max(epoch, records.rbegin()->second.batch.leader_epoch);
  }
  if (has_local_tail_) --mirror_.begins_at[0];
  epoch += static_cast<std::int32_t>(metadata::kMirrorEpochDistance);
  mirror_.source_topic = source_.TakeOver(topic_, mirror_.begins_at, epoch);
  mirror_.epoch_floor = Term{static_cast<std::uint64_t>(epoch) + metadata::kMirrorEpochDistance};
  source_.outage = SourceCluster::Outage::kNone;
}

void MirrorReversal::Step() {
  world_.After(100, 300, lifetime_.Guard([this] { Step(); }));
  SimBroker& asked = *cluster_.brokers()[world_.rng.Below(cluster_.brokers().size())];
  if (!asked.ready()) return;
  const auto change = [&](const metadata::Record& record) {
    broker::ChangeMirrors(asked.broker().admin(), metadata::TheCluster(), {record},
                          world_.loop.Now() + std::chrono::seconds(1), [](const Status&) {});
  };
  const metadata::ImagePtr image = asked.broker().Image();
  const metadata::MirrorLink* link = metadata::FindMirrorLink(*image, kReverseLinkName);
  if (!link) {
    return change(metadata::MirrorLinkCreated{
        {.name = kReverseLinkName, .bootstrap = {"site:9092"}, .source_cluster = "the-site"}});
  }
  mirror_.link = link->id;
  if (ends_) {
    change(metadata::MirrorEnded{link->id, metadata::MirrorState::kPromoted});
  } else {
    change(metadata::MirrorBegun{image->FindTopic(topic_)->id, mirror_});
  }
  const auto gathered = [this](Result<broker::MirrorReport> report) {
    if (report && !report->links.at(0).topics.empty()) report_ = report->links[0].topics[0];
  };
  asked.broker().mirrors()->Gather(kReverseLinkName, lifetime_.Guard(gathered));
}

bool MirrorReversal::HasCaughtUp() const {
  if (!report_) return false;
  const std::vector<SourceLog>& logs = source_.TopicNamed(topic_).partitions;
  for (std::size_t i = 0; i < logs.size(); ++i) {
    const broker::MirrorPartitionReport& copy = report_->partitions.at(i);
    const bool has_to_stop = has_local_tail_ && i == 0;
    if (has_to_stop ? copy.stop != broker::MirrorStop::kLocalTail
                    : copy.stop != broker::MirrorStop::kNone || copy.copied_end != logs[i].end())
      return false;
  }
  return true;
}

void MirrorReversal::CheckReplica(SimBroker& broker, std::int32_t partition) {
  const auto violation = [&](std::string_view what) {
    cluster_.Violation(fmt::format("the reversed mirror {}-{} on broker {}: {}", topic_, partition,
                                   broker.id().value, what));
  };
  LoggedRecords expected = before_[partition];
  const LoggedRecords& at_site = source_.TopicNamed(topic_).partitions[partition].history();
  if (!has_local_tail_ || partition > 0) expected.insert(at_site.begin(), at_site.end());
  const auto is_complete = [&] {
    const broker::Partition* replica = broker.FindReplica(topic_, partition);
    return !replica || (replica->Status().readable &&
                        replica->Status().high_watermark > expected.rbegin()->first);
  };
  if (!cluster_.RunUntilTrue(is_complete, std::chrono::seconds(30)))
    return violation("it lacks records");
  const auto copy = read_(broker, partition);
  if (!copy && copy.error().code == ErrorCode::kNotFound) return;
  if (!copy) return violation(copy.error().Describe());
  const auto is_same = [](const auto& one, const auto& other) {
    return one.first == other.first && one.second.batch.crc == other.second.batch.crc;
  };
  if (!std::ranges::equal(copy->records, expected, is_same))
    violation("it is not the former log followed by the source's new records");
}

}  // namespace kronika::sim
