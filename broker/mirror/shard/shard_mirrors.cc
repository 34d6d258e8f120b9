// See shard_mirrors.h.
#include "broker/mirror/shard/shard_mirrors.h"

#include <algorithm>
#include <utility>

#include "base/steps.h"
#include "broker/mirror/broker_mirrors.h"
#include "broker/mirror/streams_topics.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::broker {
namespace {

constexpr int kMirrorVisitsPerTurn = 256;
constexpr int kMirrorReportsPerTurn = 512;
constexpr Duration kMirrorPassPause = std::chrono::milliseconds(100);
constexpr Duration kMirrorPassPausePerVisit = std::chrono::microseconds(50);
constexpr Duration kMirrorFailingAfter = std::chrono::seconds(30);

PartitionCopy::Environment EnvironmentOfCopies(const ShardMirrors::Environment& shard) {
  auto find_log = [&shard](const PartitionId& id) {
    Partition* partition = shard.partitions.Find(id.topic, id.number);
    return partition != nullptr ? partition->mirror() : nullptr;
  };
  auto retention_ms = [&shard](const Uuid& id) -> std::optional<std::int64_t> {
    const metadata::ImagePtr image = shard.image();
    const metadata::TopicPtr topic = image->FindTopic(id);
    if (!topic) return std::nullopt;
    const metadata::TopicSettings settings = metadata::ResolveSettings(
        *topic, metadata::TopicDefaultsInForce(*image, shard.self, shard.topic_defaults));
    return settings.compacts ? std::optional(settings.delete_retention_ms) : std::nullopt;
  };
  return {shard.loop, find_log, retention_ms};
}

MirrorPartitionReport ReportOfMirrorLog(const metadata::Topic& topic, const PartitionStatus& status,
                                        const MirrorPosition& position) {
  return {.leader_epoch = status.leader_epoch,
          .copied_end = std::min(position.copied_end, status.high_watermark),
          .stable_offset = status.last_stable_offset,
          .lost_records = IsPurgedOnlyByStreams(topic) ? 0 : position.lost_records,
          .ended = position.ended,
          .stop = position.stop,
          .problem = position.stop_text};
}

// After a failover the sequences of all producers may have gaps (safety rule M4).
std::vector<metadata::ProducerIdRange> ProducersToForget(const metadata::Image& image,
                                                         const metadata::TopicMirror& mirror) {
  if (mirror.state == metadata::MirrorState::kPromoted)
    return metadata::OwnProducerIdsBelow(image, mirror.shared_producer_ids_end);
  return {{.first = 0, .end = INT64_MAX}};
}

}  // namespace

ShardMirrors::ShardMirrors(Environment environment)
    : environment_(std::move(environment)), for_copies_(EnvironmentOfCopies(environment_)) {}

void ShardMirrors::Start() {
  environment_.image()->mirrored_topics.ForEach([this](const Uuid& id, const Uuid&) { Watch(id); });
}

void ShardMirrors::OnImage(const metadata::Delta& delta) {
  for (const auto& [before, after] : delta.topics) {
    if (const auto& topic = after ? after : before; topic->mirror) Watch(topic->id);
  }
  for (const auto& [before, after] : delta.groups) {
    if (after && after.topic->mirror) Watch(after.topic->id);
  }
}

void ShardMirrors::Watch(const Uuid& id) {
  const metadata::TopicPtr topic = environment_.image()->FindTopic(id);
  if (!topic || !topic->mirror) {
    watched_.erase(id);
    return;
  }
  Watched& watched = watched_[id];
  if (topic == watched.topic) return;
  if (!watched.topic || topic->mirror != watched.topic->mirror) watched.slots.clear();
  watched.topic = topic;
  watched.slots.resize(topic->partitions.size());
  watched.unfinished = true;
  SchedulePass(Duration(0));
}

void ShardMirrors::RetireCopies() {
  for (auto& [id, watched] : watched_) {
    for (Slot& slot : watched.slots) slot.copy.reset();
  }
}

const ShardMirrors::Slot* ShardMirrors::FindSlot(const PartitionId& id) const {
  const auto watched = watched_.find(id.topic);
  if (watched == watched_.end() || id.number >= std::ssize(watched->second.slots)) return nullptr;
  const Slot& slot = watched->second.slots[static_cast<std::size_t>(id.number)];
  return slot.copy ? &slot : nullptr;
}

// The main loop stops later than the shard, whose logs take nothing after the last checkpoint.
PartitionCopy* ShardMirrors::FindCopy(const CopyKey& key) {
  const Slot* slot = scope_.ended() ? nullptr : FindSlot(key.partition);
  if (slot == nullptr || slot->serial != key.serial) return nullptr;
  return slot->copy->phase() != PartitionCopy::Phase::kOver ? slot->copy.get() : nullptr;
}

void ShardMirrors::SchedulePass(Duration delay) {
  if (std::exchange(pass_scheduled_, true)) return;
  scope_.RunAfter(delay, [this] {
    next_visit_ = {};
    visits_ = 0;
    RunInSteps(scope_, "a pass over mirrored partitions", [this] {
      const bool ended = VisitSome();
      if (!new_copies_.empty()) {
        environment_.main.Send(
            [copies = std::exchange(new_copies_, {})](BrokerMirrors& main) mutable {
              main.AddCopies(std::move(copies));
            });
      }
      if (ended) EndPass();
      return ended;
    });
  });
}

bool ShardMirrors::VisitSome() {
  for (auto at = watched_.lower_bound(next_visit_.topic); at != watched_.end();) {
    Watched& watched = at->second;
    if (next_visit_.topic != at->first) next_visit_ = {.topic = at->first};
    if (next_visit_.number == 0) watched.unfinished = metadata::IsMirroring(*watched.topic);
    while (next_visit_.number < std::ssize(watched.slots)) {
      Visit(watched, next_visit_.number++);
      if (++visits_ % kMirrorVisitsPerTurn == 0) return false;
    }
    at = watched.unfinished ? std::next(at) : watched_.erase(at);
  }
  return true;
}

void ShardMirrors::EndPass() {
  MirrorPass pass = std::exchange(pass_, {});
  pass.is_last = watched_.empty();
  // A pass that outlives the last topic may have counted some of its partitions.
  if (pass.is_last) pass.totals.clear();
  pass_scheduled_ = false;
  if (!pass.is_last) SchedulePass(kMirrorPassPause + kMirrorPassPausePerVisit * visits_);
  environment_.main.Send([shard = environment_.shard, pass = std::move(pass)](
                             BrokerMirrors& main) mutable { main.OnPass(shard, std::move(pass)); });
}

void ShardMirrors::Visit(Watched& watched, std::int32_t number) {
  const metadata::Topic& topic = *watched.topic;
  const std::uint32_t period = topic.mirror->period;
  const auto position = static_cast<std::size_t>(number);
  if (map_.Of(topic, *topic.partitions[position]) != environment_.shard) return;
  Partition* partition = environment_.partitions.Find(topic.id, number);
  PartitionMirror* log = partition != nullptr ? partition->mirror() : nullptr;
  if (metadata::IsMirroring(topic)) {
    if (log == nullptr) return watched.slots[position].copy.reset();
    return Copy(watched, number, partition->Status(), log->Position(period));
  }
  // A follower, or a replica that is still being opened, may become the leader before the end.
  const bool finished =
      partition != nullptr
          ? partition->Status().ended_mirror_period >= period
          : !topic.partitions[position]->members.ReplicaOf(environment_.self).valid();
  if (finished) return;
  watched.unfinished = true;
  if (log != nullptr) log->End(period, ProducersToForget(*environment_.image(), *topic.mirror));
}

void ShardMirrors::Copy(Watched& watched, std::int32_t number, const PartitionStatus& status,
                        const MirrorPosition& position) {
  const metadata::Topic& topic = *watched.topic;
  const metadata::ImagePtr image = environment_.image();
  const auto* link = image->mirror_links.Find(topic.mirror->link);
  if (link == nullptr) return;
  auto& [copy, serial] = watched.slots[static_cast<std::size_t>(number)];
  if (!copy || copy->term() != position.term) {
    const PartitionId id{topic.id, number};
    copy =
        std::make_unique<PartitionCopy>(for_copies_, environment_.partitions, id, topic, position);
    serial = ++last_serial_;
    new_copies_.push_back(
        {environment_.shard, {id, serial}, topic.mirror->link, topic.name, copy->state()});
  }
  copy->RetryStop();
  MirrorPartitionReport report = ReportOfMirrorLog(topic, status, position);
  copy->AddTo(report);
  const bool keeps_failing = copy->HasFailedFor(kMirrorFailingAfter);
  CopyTotals& totals = pass_.totals[topic.mirror->link];
  totals.Add(topic.name, number, report, keeps_failing);
  if (copy->phase() == PartitionCopy::Phase::kOver) return;
  const bool is_subject_to_rate = !copy->credit().caught_up();
  if (is_subject_to_rate) totals.is_subject_to_rate = true;
  if (keeps_failing || (*link)->state == metadata::LinkState::kPaused) return;
  if (copy->InFirstCopy()) totals.first_copy = true;
  if (is_subject_to_rate) totals.yields = true;
}

void ShardMirrors::Report(std::vector<metadata::TopicPtr> topics,
                          Callback<std::vector<LedMirror>> done) {
  if (scope_.ended()) return done(Fail(ErrorCode::kShutdown, "the broker is stopping"));
  auto step = [this, topics = std::move(topics), number = 0, out = std::vector<LedMirror>(),
               done = std::move(done)]() mutable {
    for (int left = kMirrorReportsPerTurn; !topics.empty(); --left) {
      if (left == 0) return false;
      const metadata::Topic& topic = *topics.back();
      if (number >= std::ssize(topic.partitions)) {
        topics.pop_back();
        number = 0;
        continue;
      }
      if (auto report = ReportOne(topic, number))
        out.push_back({{topic.id, number}, topic.mirror->period, std::move(*report)});
      ++number;
    }
    done(std::move(out));
    return true;
  };
  RunInSteps(scope_, "a report of mirrors", std::move(step));
}

std::optional<MirrorPartitionReport> ShardMirrors::ReportOne(const metadata::Topic& topic,
                                                             std::int32_t number) {
  Partition* partition = environment_.partitions.Find(topic.id, number);
  const PartitionMirror* log = partition != nullptr ? partition->mirror() : nullptr;
  if (log == nullptr) return std::nullopt;
  auto out = ReportOfMirrorLog(topic, partition->Status(), log->Position(topic.mirror->period));
  out.leader = environment_.self.value;
  out.transactions = log->Transactions(topic.mirror->period);
  if (const Slot* slot = FindSlot({topic.id, number})) slot->copy->AddTo(out);
  return out;
}

}  // namespace kronika::broker
