// See broker_mirrors.h.
#include "broker/mirror/broker_mirrors.h"

#include <algorithm>
#include <utility>

#include "base/steps.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::broker {
namespace {

constexpr int kMirrorVisitsPerTurn = 256;
constexpr Duration kMirrorPassPause = std::chrono::milliseconds(100);
constexpr Duration kMirrorPassPausePerVisit = std::chrono::microseconds(50);
constexpr Duration kMirrorFailingAfter = std::chrono::seconds(30);
constexpr Duration kMirrorRateWindow = std::chrono::seconds(2);
constexpr std::string_view kFirstCopyRateMinConfig = "mirror.first.copy.min.bytes.per.second";

std::uint64_t FirstCopyRateMin(const BrokerMirrors::Environment& broker) {
  const auto set = broker.broker_defaults.find(kFirstCopyRateMinConfig);
  const std::int64_t node_file = metadata::ConfigAsInt(
      set != broker.broker_defaults.end()
          ? std::string_view(set->second)
          : metadata::FindConfig(metadata::BrokerConfigs(), kFirstCopyRateMinConfig)
                ->default_value);
  return static_cast<std::uint64_t>(
      metadata::NumberInForce(*broker.image(), broker.self, kFirstCopyRateMinConfig, node_file));
}

PartitionCopy::Environment EnvironmentOfCopies(const BrokerMirrors::Environment& broker) {
  auto find_log = [&broker](const PartitionId& id) {
    Partition* partition = broker.partitions.Find(id.topic, id.number);
    return partition != nullptr ? partition->mirror() : nullptr;
  };
  auto retention_ms = [&broker](const Uuid& id) -> std::optional<std::int64_t> {
    const metadata::ImagePtr image = broker.image();
    const metadata::TopicPtr topic = image->FindTopic(id);
    if (!topic) return std::nullopt;
    const metadata::TopicSettings settings = metadata::ResolveSettings(
        *topic, metadata::TopicDefaultsInForce(*image, broker.self, broker.topic_defaults));
    return settings.compacts ? std::optional(settings.delete_retention_ms) : std::nullopt;
  };
  return {broker.loop, find_log, retention_ms};
}

void RetireCopy(PartitionCopyPtr& copy) {
  if (copy) copy->Retire();
  copy.reset();
}

MirrorPartitionReport ReportOfMirrorLog(const PartitionStatus& status,
                                        const MirrorPosition& position) {
  return {.leader_epoch = status.leader_epoch,
          .copied_end = std::min(position.copied_end, status.high_watermark),
          .stable_offset = status.last_stable_offset,
          .lost_records = position.lost_records,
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

BrokerMirrors::BrokerMirrors(Environment environment)
    : environment_(std::move(environment)),
      for_copies_(EnvironmentOfCopies(environment_)),
      gatherer_({environment_.loop, environment_.calls, environment_.self, environment_.image,
                 [this] { return Summaries(); }, std::bind_front(&BrokerMirrors::Report, this)}) {
  UpdateLinks();
  environment_.image()->mirrored_topics.ForEach([this](const Uuid& id, const Uuid&) { Watch(id); });
}

void BrokerMirrors::OnImage(const metadata::Delta& delta) {
  UpdateLinks();
  for (const auto& [before, after] : delta.topics) {
    if (const auto& topic = after ? after : before; topic->mirror) Watch(topic->id);
  }
  for (const auto& [before, after] : delta.groups) {
    if (after && after.topic->mirror) Watch(after.topic->id);
  }
}

void BrokerMirrors::UpdateLinks() {
  const metadata::ImagePtr image = environment_.image();
  std::erase_if(links_, [&](const auto& each) {
    if (image->mirror_links.Find(each.first) != nullptr) return false;
    if (source_ != nullptr) source_->Release(each.first);
    return true;
  });
  const bool is_controller = !links_.empty() && environment_.is_controller();
  image->mirror_links.ForEach([&](const Uuid& id, const auto& settings) {
    Link& link = links_[id];
    link.summary.name = settings->name;
    link.summary.paused = settings->state == metadata::LinkState::kPaused;
    if (!is_controller) link.summary.progress.reset();
    if (source_ == nullptr) return;
    if (!link.puller) link.puller = std::make_unique<LinkPuller>(environment_.loop, *source_);
    link.puller->Configure(settings, environment_.memory_bytes / image->mirror_links.size());
  });
}

void BrokerMirrors::Watch(const Uuid& id) {
  const metadata::TopicPtr topic = environment_.image()->FindTopic(id);
  Watched& watched = watched_[id];
  if (topic && topic == watched.topic) return;
  if (!topic || !watched.topic || topic->mirror != watched.topic->mirror)
    std::ranges::for_each(watched.copies, RetireCopy);
  if (!topic || !topic->mirror) {
    watched_.erase(id);
    return;
  }
  watched.topic = topic;
  watched.copies.resize(topic->partitions.size());
  watched.unfinished = true;
  SchedulePass(Duration(0));
}

void BrokerMirrors::SetSource(MirrorSource* source) {
  if (std::exchange(source_, source) == source) return;
  for (auto& [id, watched] : watched_) std::ranges::for_each(watched.copies, RetireCopy);
  links_.clear();
  UpdateLinks();
}

void BrokerMirrors::SchedulePass(Duration delay) {
  if (std::exchange(pass_scheduled_, true)) return;
  scope_.RunAfter(delay, [this] {
    next_visit_ = {};
    visits_ = 0;
    RunInSteps(scope_, "a pass over mirrored partitions", [this] { return ContinuePass(); });
  });
}

void BrokerMirrors::ThrottleFirstCopies() {
  std::uint64_t copied_bytes = 0;
  std::uint64_t throttled_links = 0;
  for (const auto& [id, link] : links_) {
    copied_bytes += link.summary.copied_bytes;
    if (link.summary.totals.yields) ++throttled_links;
  }
  throttle_.Update(scope_.Now(), environment_.local_load(), copied_bytes,
                   FirstCopyRateMin(environment_));
  std::optional<std::uint64_t> share = throttle_.rate();
  if (share) *share /= std::max<std::uint64_t>(throttled_links, 1);
  for (auto& [id, link] : links_) {
    if (!link.puller) continue;
    link.puller->SetFirstCopyRate(link.summary.totals.is_subject_to_rate ? share : std::nullopt);
    link.summary.throttled = link.summary.totals.yields && link.puller->ThrottlesFirstCopy();
  }
}

bool BrokerMirrors::ContinuePass() {
  for (auto at = watched_.lower_bound(next_visit_.topic); at != watched_.end();) {
    Watched& watched = at->second;
    if (next_visit_.topic != at->first) next_visit_ = {.topic = at->first};
    if (next_visit_.number == 0) watched.unfinished = metadata::IsMirroring(*watched.topic);
    while (next_visit_.number < std::ssize(watched.copies)) {
      Visit(watched, next_visit_.number++);
      if (++visits_ % kMirrorVisitsPerTurn == 0) return false;
    }
    at = watched.unfinished ? std::next(at) : watched_.erase(at);
  }
  for (auto& [id, link] : links_) Summarize(link);
  ThrottleFirstCopies();
  pass_scheduled_ = false;
  if (!watched_.empty()) SchedulePass(kMirrorPassPause + kMirrorPassPausePerVisit * visits_);
  return true;
}

void BrokerMirrors::Visit(Watched& watched, std::int32_t number) {
  const metadata::Topic& topic = *watched.topic;
  const std::uint32_t period = topic.mirror->period;
  const auto position = static_cast<std::size_t>(number);
  Partition* partition = environment_.partitions.Find(topic.id, number);
  PartitionMirror* log = partition != nullptr ? partition->mirror() : nullptr;
  if (metadata::IsMirroring(topic)) {
    if (log == nullptr) return RetireCopy(watched.copies[position]);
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

void BrokerMirrors::Copy(Watched& watched, std::int32_t number, const PartitionStatus& status,
                         const MirrorPosition& position) {
  const metadata::Topic& topic = *watched.topic;
  const auto found = links_.find(topic.mirror->link);
  if (found == links_.end()) return;
  Link& link = found->second;
  PartitionCopyPtr& copy = watched.copies[static_cast<std::size_t>(number)];
  if (!copy || copy->term() != position.term) {
    RetireCopy(copy);
    copy = std::make_shared<PartitionCopy>(for_copies_, environment_.partitions,
                                           PartitionId{topic.id, number}, topic, position);
    if (link.puller) link.puller->Add(copy);
  }
  copy->RetryStop();
  MirrorPartitionReport report = ReportOfMirrorLog(status, position);
  copy->AddTo(report);
  const bool keeps_failing = copy->HasFailedFor(kMirrorFailingAfter);
  link.counting.Add(topic.name, number, report, keeps_failing);
  if (copy->phase() == PartitionCopy::Phase::kOver) return;
  const bool is_subject_to_rate = !copy->credit().caught_up();
  if (is_subject_to_rate) link.counting.is_subject_to_rate = true;
  if (keeps_failing || link.summary.paused) return;
  if (copy->InFirstCopy()) link.counting.first_copy = true;
  if (is_subject_to_rate) link.counting.yields = true;
}

void BrokerMirrors::Summarize(Link& link) {
  LinkSummary& summary = link.summary;
  // A pass that outlives the last topic may have counted some of its partitions.
  if (watched_.empty()) link.counting = {};
  const CopyTotals before = std::exchange(summary.totals, std::exchange(link.counting, {}));
  const auto log_if_new = [&](CopyTotals::Finding CopyTotals::* finding, MirrorWarning kind) {
    if ((before.*finding).count > 0 || (summary.totals.*finding).count == 0) return;
    environment_.log.Warn("{}", DescribeMirrorWarnings({summary}, kind).front());
  };
  log_if_new(&CopyTotals::stopped, MirrorWarning::kStopped);
  log_if_new(&CopyTotals::failing, MirrorWarning::kFailing);
  log_if_new(&CopyTotals::lost, MirrorWarning::kLostRecords);
  if (link.puller) {
    summary.copied_bytes = link.puller->copied().bytes;
    summary.copied_records = link.puller->copied().records;
  }
  const std::int64_t lag = summary.totals.lag_records;
  if (const Duration window = scope_.Now() - link.sampled_at; window >= kMirrorRateWindow) {
    const double seconds = std::chrono::duration<double>(window).count();
    const auto bytes = static_cast<double>(summary.copied_bytes - link.sampled_bytes);
    const double gained_per_ms = static_cast<double>(link.sampled_lag - lag) / seconds / 1000;
    summary.bytes_per_second = static_cast<std::int64_t>(bytes / seconds);
    summary.time_left_ms = static_cast<std::int64_t>(
        gained_per_ms > 0 ? std::min(static_cast<double>(lag) / gained_per_ms, 1e15) : -1);
    link.sampled_at = scope_.Now();
    link.sampled_bytes = summary.copied_bytes;
    link.sampled_lag = lag;
  }
  if (lag == 0 || summary.time_left_ms == 0) summary.time_left_ms = lag == 0 ? 0 : -1;
  if (watched_.empty()) summary.bytes_per_second = 0;
}

std::optional<MirrorPartitionReport> BrokerMirrors::Report(const metadata::Topic& topic,
                                                           std::int32_t number) {
  Partition* partition = environment_.partitions.Find(topic.id, number);
  const PartitionMirror* log = partition != nullptr ? partition->mirror() : nullptr;
  if (log == nullptr) return std::nullopt;
  auto out = ReportOfMirrorLog(partition->Status(), log->Position(topic.mirror->period));
  out.leader = environment_.self.value;
  out.transactions = log->Transactions(topic.mirror->period);
  const auto watched = watched_.find(topic.id);
  if (watched == watched_.end() || number >= std::ssize(watched->second.copies)) return out;
  if (const auto& copy = watched->second.copies[static_cast<std::size_t>(number)]) copy->AddTo(out);
  return out;
}

void BrokerMirrors::Gather(std::string link, Callback<MirrorReport> done) {
  gatherer_.Gather(link, std::move(done));
}

void BrokerMirrors::SetProgress(const Uuid& link, LinkProgress progress) {
  if (const auto found = links_.find(link); found != links_.end())
    found->second.summary.progress = std::move(progress);
}

bool BrokerMirrors::InFirstCopy() const {
  return std::ranges::any_of(
      links_, [](const auto& each) { return each.second.summary.totals.first_copy; });
}

std::vector<LinkSummary> BrokerMirrors::Summaries() const {
  std::vector<LinkSummary> out;
  for (const auto& [id, link] : links_) {
    out.push_back(link.summary);
    if (!environment_.is_controller()) out.back().progress.reset();
  }
  return out;
}

}  // namespace kronika::broker
