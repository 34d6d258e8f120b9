// See fitness.h.
#include "broker/leadership/fitness.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>

namespace kronika::broker {
namespace {

constexpr Duration kSymptomLasts = std::chrono::seconds(5);
constexpr Duration kJournalOverdue = std::chrono::seconds(10);
constexpr Duration kJournalRecovered = std::chrono::seconds(2);

constexpr std::uint64_t kFullBelowBytes = 1 << 20;

constexpr std::size_t kWriteSamplesMax = 60;
constexpr Duration kWriteSampleLife = std::chrono::minutes(1);
constexpr Duration kLongWriteAge = std::chrono::milliseconds(100);
constexpr std::size_t kLongSamplesMin = 20;
constexpr std::size_t kWritesMin = 3;

constexpr Duration kBucketPatience = std::chrono::seconds(10);
// After an outage each broker finds the store again at its own next retry, and a request that
// got no answer is given up after 15 s. With the 5 s between the peers' probes it stays below 30 s.
constexpr Duration kBucketPatienceAfterOutage = std::chrono::seconds(20);
// A broker that leads nothing uploads nothing, and so cannot tell that its uploads would still
// fail. Without this time a bucket that refuses all uploads would send leaderships round in
// circles.
constexpr Duration kBucketDoubt = std::chrono::minutes(10);

std::string DescribeShortDisk(BrokerId broker, const std::optional<DiskShortage>& shortage) {
  const char* advice = "free some, or run `kronika topic alter TOPIC -c retention.bytes=N`";
  if (!shortage) return fmt::format("broker {} is low on disk space; {}", broker.value, advice);
  if (shortage->resource == DiskResource::kInodes)
    advice = "free inodes, for example with `kronika topic delete TOPIC --now`";
  if (shortage->resource == DiskResource::kQuota)
    advice = "raise the quota, or run `kronika topic alter TOPIC -c retention.bytes=N`";
  return fmt::format("broker {} is low on disk space: its disk {}; {}", broker.value,
                     shortage->Describe(), advice);
}

std::string DescribeHang(BrokerId broker, std::string_view what, const std::string& oldest_call) {
  return fmt::format(
      "broker {0} serves no clients because {1} hangs{2}; check its disk, and run `kronika broker "
      "can-stop {0}` against another broker before you restart it",
      broker.value, what, oldest_call.empty() ? "" : " (oldest open call: " + oldest_call + ")");
}

}  // namespace

std::string_view Name(DiskResource resource) {
  switch (resource) {
    case DiskResource::kBytes:
      return "bytes";
    case DiskResource::kInodes:
      return "inodes";
    case DiskResource::kQuota:
      return "quota";
  }
  std::unreachable();
}

std::string DiskShortage::Describe() const {
  switch (resource) {
    case DiskResource::kBytes:
      return "is full (" + refusal + ")";
    case DiskResource::kInodes:
      return "is out of inodes (" + refusal + ")";
    case DiskResource::kQuota:
      return "is over its quota (" + refusal + ")";
  }
  std::unreachable();
}

std::string_view Name(UnfitReason reason) {
  switch (reason) {
    case UnfitReason::kSlowDisk:
      return "slow_disk";
    case UnfitReason::kNoBucket:
      return "no_bucket";
    case UnfitReason::kShortDisk:
      return "short_disk";
    case UnfitReason::kSegmentsHang:
      return "hanging_segments";
    case UnfitReason::kJournalHangs:
      return "hanging_journal";
    case UnfitReason::kCheckpointHangs:
      return "hanging_checkpoint";
  }
  std::unreachable();
}

UnfitReasons UnfitReasons::WithShortDisk(bool is_short) const {
  UnfitReasons out = *this;
  // Frames call a disk short while a segment hangs, too.
  if (is_short && !Hangs()) out.Set(UnfitReason::kShortDisk, true);
  return out;
}

Impairment UnfitReasons::ImpairmentOf(bool tiered) const {
  if (Hangs()) return Impairment::kNoClients;
  if (Has(UnfitReason::kShortDisk)) return Impairment::kNoWrites;
  if (tiered && Has(UnfitReason::kNoBucket)) return Impairment::kNoBucket;
  return Has(UnfitReason::kSlowDisk) ? Impairment::kSlow : Impairment::kNone;
}

std::string DescribeUnfit(BrokerId broker, UnfitReason reason, const FitnessReport& report) {
  switch (reason) {
    case UnfitReason::kSlowDisk:
      return fmt::format(
          "broker {0} has a slow disk: its journal writes take about {1} ms, far longer than the "
          "other brokers'; check the disk, or run `kronika broker decommission {0}`",
          broker.value, report.write_time.value_or(Duration()) / std::chrono::milliseconds(1));
    case UnfitReason::kNoBucket:
      return fmt::format(
          "broker {} cannot use the bucket while other brokers can: {}; run `kronika storage "
          "status`",
          broker.value, report.bucket_problem);
    case UnfitReason::kShortDisk:
      return DescribeShortDisk(broker, report.shortage);
    case UnfitReason::kSegmentsHang:
      return DescribeHang(broker, "a write to a segment", report.oldest_call);
    case UnfitReason::kJournalHangs:
      return DescribeHang(broker, "a write to its journal", report.oldest_call);
    case UnfitReason::kCheckpointHangs:
      return DescribeHang(broker, "a checkpoint", report.oldest_call);
  }
  std::unreachable();
}

bool FitnessJudge::Debounced::Update(bool condition) {
  differs_for = condition == on ? Duration() : differs_for + kPeriod;
  if (differs_for >= kSymptomLasts) *this = {.on = condition};
  return on;
}

void FitnessJudge::AddSample(const Symptoms& own, const FitnessReports& peers, Instant now) {
  MeasureWrites(own, now);
  JudgeDisk(own, peers);
  JudgeBucket(own, peers, now);
}

bool FitnessJudge::HasSymptoms() const {
  return report_.reasons.any() || writes_are_long_ || !report_.bucket_problem.empty();
}

// Each journal is measured by itself. The oldest of several writes would make a broker with many
// shards seem slower than its peers.
void FitnessJudge::MeasureWrites(const Symptoms& own, Instant now) {
  journals_.resize(own.journals.size());
  if (journals_.empty()) return;
  for (std::size_t i = 0; i < journals_.size(); ++i)
    MeasureJournal(own.journals[i], journals_[i], now);
  // A journal with long writes stands for the disk, or else the busiest one.
  const auto typical = std::ranges::max_element(journals_, {}, [](const JournalWrites& each) {
    return std::pair(each.are_long, each.samples.size());
  });
  writes_are_long_ = typical->are_long;
  report_.write_time = typical->write_time;
}

void FitnessJudge::MeasureJournal(const JournalSample& latest, JournalWrites& writes,
                                  Instant now) const {
  const JournalSample last = std::exchange(writes.last, latest);
  std::deque<WriteSample>& samples = writes.samples;
  // A late sample would measure the processor, not the disk. A repeated one measures nothing.
  const bool on_time = latest.at > last.at && latest.at - last.at < 2 * kPeriod;
  if (on_time && (latest.writes != last.writes || latest.write_since))
    samples.push_back({now, latest.write_age(), latest.writes});
  // A hang says nothing of the speed afterwards, and would hide a slow peer.
  if (journal_hangs_.on) samples.clear();
  while (!samples.empty() &&
         (samples.size() > kWriteSamplesMax || now - samples.front().at > kWriteSampleLife))
    samples.pop_front();

  Duration ages{};
  std::size_t long_samples = 0, long_writes = 0;
  std::uint64_t last_long = UINT64_MAX;
  for (const WriteSample& sample : samples) {
    ages += sample.age;
    if (sample.age < kLongWriteAge) continue;
    ++long_samples;
    if (std::exchange(last_long, sample.write) != sample.write) ++long_writes;
  }
  writes.are_long = slow_.on ? long_samples >= kLongSamplesMin / 2
                             : long_samples >= std::max(kLongSamplesMin, samples.size() / 2) &&
                                   long_writes >= kWritesMin;
  writes.write_time.reset();
  // On average a sample meets a write in its middle.
  if (samples.size() >= kWritesMin) writes.write_time = 2 * ages / std::ssize(samples);
}

bool FitnessJudge::IsSlowerThanMost(const FitnessReports& peers) const {
  if (!writes_are_long_ || !report_.write_time) return false;
  const int factor = slow_.on ? 2 : 5;
  int votes = 0;
  for (const auto& [id, peer] : peers) {
    if (peer.write_time && !peer.reasons.Hangs())
      votes += factor * *peer.write_time < *report_.write_time ? 1 : -1;
  }
  return votes > 0;
}

void FitnessJudge::JudgeDisk(const Symptoms& own, const FitnessReports& peers) {
  UnfitReasons& reasons = report_.reasons;
  const bool journal_overdue = std::ranges::any_of(own.journals, [this](const JournalSample& each) {
    return each.write_age() > (journal_hangs_.on ? kJournalRecovered : kJournalOverdue);
  });
  std::uint64_t needed_bytes = kFullBelowBytes * (reasons.Has(UnfitReason::kShortDisk) ? 2 : 1);
  const bool overdue = journal_overdue || own.segment_write_overdue || own.checkpoint_overdue;
  if (overdue) needed_bytes = kMayBeFullBelowBytes;
  const bool full = own.free_bytes < needed_bytes;
  reasons.Set(UnfitReason::kShortDisk, full || own.shortage);
  report_.shortage = own.shortage;
  reasons.Set(UnfitReason::kJournalHangs, journal_hangs_.Update(journal_overdue && !full));
  reasons.Set(UnfitReason::kSegmentsHang,
              segments_hang_.Update(own.segment_write_overdue && !full));
  // A checkpoint needs the other two, and adds nothing to their news.
  const bool alone = !journal_overdue && !own.segment_write_overdue;
  reasons.Set(
      UnfitReason::kCheckpointHangs,
      checkpoint_hangs_.Update(own.checkpoint_overdue && !full && (alone || checkpoint_hangs_.on)));
  if (overdue || !reasons.Hangs()) report_.oldest_call = overdue ? own.oldest_call : "";
  reasons.Set(UnfitReason::kSlowDisk, slow_.Update(IsSlowerThanMost(peers)));
}

void FitnessJudge::JudgeBucket(const Symptoms& own, const FitnessReports& peers, Instant now) {
  const auto a_peer = [&](BucketAccess access) {
    return std::ranges::any_of(peers,
                               [&](const auto& peer) { return peer.second.bucket == access; });
  };
  const bool has_problem = !own.bucket_problem.empty();
  const bool alone = has_problem && a_peer(BucketAccess::kWorks);
  alone_without_bucket_ = alone ? alone_without_bucket_ + kPeriod : Duration();
  outage_was_shared_ =
      has_problem && (outage_was_shared_ || (!alone && a_peer(BucketAccess::kFails)));
  const bool unfit =
      alone_without_bucket_ >= (outage_was_shared_ ? kBucketPatienceAfterOutage : kBucketPatience);
  if (unfit && own.bucket == BucketAccess::kWorks) bucket_doubted_until_ = now + kBucketDoubt;
  const bool doubted = has_problem || now < bucket_doubted_until_;
  report_.reasons.Set(UnfitReason::kNoBucket, unfit);
  report_.bucket_problem = own.bucket_problem;
  report_.bucket =
      doubted && own.bucket == BucketAccess::kWorks ? BucketAccess::kUnknown : own.bucket;
}

}  // namespace kronika::broker
