// See scrubber.h.
#include "broker/scrub/shard/scrubber.h"

#include <algorithm>
#include <utility>

#include "broker/replicas/replicas.h"
#include "broker/tiering/tiering.h"

namespace kronika::broker {
namespace {

constexpr std::int64_t kFirstPassMs = 3'600'000;
constexpr std::int64_t kMinuteMs = 60'000;
constexpr Duration kSuspectsPause = std::chrono::seconds(5);

}  // namespace

Scrubber::Scrubber(const ScrubEnvironment& environment, Digests& digests, SegmentRepairs& repairs,
                   ScrubProgressLink progress)
    : environment_(environment),
      digests_(digests),
      repairs_(repairs),
      progress_(std::move(progress)),
      record_(progress_.stored),
      started_(environment.loop.Now()),
      stored_(started_) {
  suspects_ = {record_.damaged.begin(), record_.damaged.end()};
  suspects_due_ = started_ + kSuspectsPause;
  repairs.SetOnUnsettled([this](GroupId group) {
    suspects_.insert(group);
    Look();
  });
}

void Scrubber::SetOptions(const ScrubOptions& options) {
  options_ = options;
  if (options_.interval_ms == 0) pass_.reset();
  Look();
}

void Scrubber::Look() {
  environment_.loop.Cancel(timer_);
  // The clock may have been set back.
  record_.began_ms = std::min(record_.began_ms, environment_.loop.WallNowMs());
  record_.whole_ms = std::min(record_.whole_ms, environment_.loop.WallNowMs());
  NoteDamaged();
  const bool held = environment_.held();
  if (held) pass_.reset();
  if (!held && !pass_ && MsUntilPass() <= 0) BeginPass();
  Duration wait =
      std::chrono::milliseconds(held || pass_ ? kMinuteMs : std::min(MsUntilPass(), kMinuteMs));
  if (!held && !suspects_.empty() && !pass_of_suspects_) {
    if (environment_.loop.Now() >= suspects_due_) ReadSuspects();
    wait = std::min(wait, kSuspectsPause);
  }
  timer_ = environment_.loop.RunAfter(wait, [this] { Look(); });
}

// A broker that has just started has other things to read, and no peers yet.
std::int64_t Scrubber::MsUntilPass() const {
  const std::int64_t up_ms = (environment_.loop.Now() - started_) / std::chrono::milliseconds(1);
  if (options_.interval_ms == 0) return kMinuteMs;
  const std::int64_t wait_ms =
      record_.began_ms == 0
          ? std::min(options_.interval_ms, kFirstPassMs) - AgeMs()
          : options_.interval_ms - (environment_.loop.WallNowMs() - record_.began_ms);
  return std::max(record_.next ? 0 : wait_ms, std::min(options_.interval_ms, kMinuteMs) - up_ms);
}

void Scrubber::ReadSuspects() {
  std::erase_if(suspects_, [this](GroupId group) {
    return environment_.replicas.FindGroup(group) == nullptr;
  });
  auto on_replica = [this](GroupId group, BrokerId peer,
                           const ReplicaComparison::Outcome& outcome) {
    if (outcome.read_whole) suspects_.erase(group);
    Note(group, peer, outcome);
  };
  auto on_end = [this] {
    suspects_due_ = environment_.loop.Now() + kSuspectsPause;
    pass_of_suspects_.reset();
    Look();
  };
  pass_of_suspects_ = std::make_unique<ScrubPass>(
      environment_, digests_,
      ScrubPass::Plan{.groups = std::vector(suspects_.begin(), suspects_.end()),
                      .bytes_per_second = [this] { return options_.bytes_per_second; },
                      .on_replica = std::move(on_replica),
                      .on_end = std::move(on_end)});
}

void Scrubber::CheckAndRepair(GroupId group, Done<void> done) {
  auto on_end = [this, group, done = std::make_shared<Done<void>>(std::move(done))] {
    repairs_.Repair(group, SegmentRepairs::FoundBy::kScrubber, std::move(*done));
    urgent_passes_.erase(group);
  };
  urgent_passes_[group] = std::make_unique<ScrubPass>(
      environment_, digests_,
      ScrubPass::Plan{.groups = std::vector{group},
                      .bytes_per_second = []() -> std::uint64_t { return 0; },
                      .on_replica = std::bind_front(&Scrubber::Note, this),
                      .on_end = std::move(on_end)});
}

void Scrubber::NoteDamaged() {
  std::vector<GroupId> damaged = repairs_.DamagedGroups(ScrubRecord::kGroupsMax);
  for (const GroupId suspect : suspects_) {
    if (damaged.size() < ScrubRecord::kGroupsMax) damaged.push_back(suspect);
  }
  if (environment_.tiering != nullptr) {
    for (const auto& [group, loss] : environment_.tiering->losses()) {
      if (damaged.size() >= ScrubRecord::kGroupsMax) break;
      damaged.push_back(group);
    }
  }
  if (damaged == record_.damaged) return;
  record_.damaged = std::move(damaged);
  Store();
}

void Scrubber::BeginPass() {
  if (!record_.next) {
    record_.next = kMetadataGroup;
    record_.began_ms = environment_.loop.WallNowMs();
  }
  auto on_replica = [this](GroupId group, BrokerId peer,
                           const ReplicaComparison::Outcome& outcome) {
    Note(group, peer, outcome);
    not_compared_ += outcome.not_compared.empty() ? 0 : 1;
    record_.next = GroupId{group.value + 1};
    if (environment_.loop.Now() - stored_ >= std::chrono::minutes(1)) Store();
  };
  pass_ = std::make_unique<ScrubPass>(
      environment_, digests_,
      ScrubPass::Plan{.from = record_.next.value_or(kMetadataGroup),
                      .bytes_per_second = [this] { return options_.bytes_per_second; },
                      .on_replica = std::move(on_replica),
                      .on_end = [this] { EndPass(); },
                      .running = environment_.limits.replicas});
}

void Scrubber::EndPass() {
  record_.next.reset();
  record_.whole_ms = environment_.loop.WallNowMs();
  ++passes_;
  progress_.on_pass_end({.replicas = pass_->replicas_done(), .bytes = pass_->bytes_read()});
  pass_.reset();
  Store();
  Look();
}

void Scrubber::Note(GroupId group, BrokerId peer, const ReplicaComparison::Outcome& outcome) {
  NoteDamaged();
  auto& differences = record_.differences;
  const auto known = differences.find(group);
  if (!outcome.differs_from) {
    if (known == differences.end() || known->second.peer.broker != peer ||
        !outcome.not_compared.empty())
      return;
    differences.erase(known);
    return Store();
  }
  const metadata::ImagePtr image = environment_.image();
  const metadata::GroupMembers* members = image->FindMembers(group);
  if (members == nullptr) return;
  const Difference found{members->ReplicaOf(environment_.self).incarnation,
                         members->ReplicaOf(peer), *outcome.differs_from};
  if (known != differences.end() && known->second == found) return;
  const Finding finding = environment_.FindingOf(group, Finding::Kind::kDiffers);
  environment_.log.Error(
      "{}-{} differs from its replica on broker {}, starting at {} {}, although both have valid "
      "checksums. See \"Replicas that differ\" in docs/operate/check.md",
      finding.topic, finding.partition, peer.value, group == kMetadataGroup ? "index" : "offset",
      found.offset);
  std::erase_if(differences, [this](const auto& each) { return !Stands(each.first, each.second); });
  if (differences.size() < ScrubRecord::kGroupsMax) differences[group] = found;
  Store();
}

bool Scrubber::Stands(GroupId group, const Difference& difference) const {
  const metadata::ImagePtr image = environment_.image();
  const metadata::GroupMembers* members = image->FindMembers(group);
  return members != nullptr &&
         members->ReplicaOf(environment_.self) ==
             raft::ReplicaId{environment_.self, difference.own} &&
         members->ReplicaOf(difference.peer.broker) == difference.peer;
}

std::vector<Finding> Scrubber::Differences() const {
  std::vector<Finding> out;
  for (const auto& [group, difference] : record_.differences) {
    if (!Stands(group, difference)) continue;
    out.push_back(environment_.FindingOf(group, Finding::Kind::kDiffers));
    out.back().peer = difference.peer.broker;
    out.back().offset = difference.offset;
  }
  return out;
}

std::int64_t Scrubber::AgeMs() const {
  return std::max<std::int64_t>(0, environment_.loop.WallNowMs() - record_.whole_ms);
}

void Scrubber::Store() {
  stored_ = environment_.loop.Now();
  progress_.store(record_);
  environment_.on_findings();
}

}  // namespace kronika::broker
