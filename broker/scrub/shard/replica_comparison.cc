// See replica_comparison.h.
#include "broker/scrub/shard/replica_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

constexpr int kAttemptsMax = 8;
constexpr Duration kFirstPause = std::chrono::milliseconds(5);  // each is twice the one before

}  // namespace

void ReplicaComparison::Run(Loop& loop, Task task, Ended ended) {
  const bool metadata = task.partition == kMetadataPartition;
  const auto self = std::make_shared<ReplicaComparison>(loop, std::move(task), std::move(ended));
  if (metadata) return loop.Post([self] { self->AskImages(); });
  self->Ask(Asked::kBoth, {}, &ReplicaComparison::Begin);
}

bool ReplicaComparison::compares() const {
  return task_.peer != kNoBroker && outcome_.not_compared.empty() && !outcome_.differs_from;
}

void ReplicaComparison::Ask(Asked whom, wal::OffsetRange range, Next next) {
  asked_ = range;
  own_.digest = peer_.digest = std::nullopt;
  const DigestQuestion question{task_.partition, range, fold_end_};
  const bool both = whom == Asked::kBoth && compares();
  awaited_ = both ? 2 : 1;
  for (const BrokerId broker : {task_.self, task_.peer}) {
    if (broker != task_.self && !both) continue;
    task_.ask(broker, question,
              [self = shared_from_this(), broker, next](Result<DigestAnswer> answer) {
                self->Take(broker, std::move(answer));
                if (--self->awaited_ > 0) return;
                self->own_is_gone_ ? self->End() : (*self.*next)();
              });
  }
}

void ReplicaComparison::Take(BrokerId from, Result<DigestAnswer> answer) {
  const bool own = from == task_.self;
  if (answer) {
    if (own) task_.on_read(answer->bytes_read);
    (own ? own_ : peer_) = *answer;
    return;
  }
  const Error& error = answer.error();
  own_is_gone_ = own_is_gone_ || (own && error.code != ErrorCode::kCorruption);
  if (own) own_.segment_end = -1;
  outcome_.not_compared = fmt::format("broker {}: {}", from.value, error.Describe());
}

ReplicaComparison::Verdict ReplicaComparison::Judge() const {
  if (!own_.digest || !peer_.digest) return Verdict::kUnknown;
  return own_.digest == peer_.digest ? Verdict::kEqual : Verdict::kDifferent;
}

void ReplicaComparison::AgainSoon(std::string_view why, Next next) {
  if (attempts_ == kAttemptsMax && compares()) outcome_.not_compared = why;
  loop_.RunAfter(compares() ? kFirstPause * (1 << attempts_++) : Duration{},
                 [self = shared_from_this(), next] { (*self.*next)(); });
}

void ReplicaComparison::Begin() {
  left_ = {own_.bounds.first, own_.bounds.end};
  OnScrubbed();
}

void ReplicaComparison::NextSegment() {
  left_.from = std::max(left_.from, own_.bounds.first);
  if (left_.empty()) {
    attempts_ = 0;
    outcome_.read_whole = true;
    return BeginFold();
  }
  if (segment_end_ <= left_.from) return AskBounds();
  wal::OffsetRange range{left_.from, std::min(segment_end_, left_.to)};
  if (!compares()) return Ask(Asked::kOwn, range, &ReplicaComparison::OnScrubbed);
  const std::int64_t common_from =
      std::max({own_.bounds.start, own_.bounds.dense_from, peer_.bounds.start, peer_.bounds.first,
                peer_.bounds.dense_from});
  if (range.from < common_from) {
    range.to = std::min(range.to, common_from);
    return Ask(Asked::kOwn, range, &ReplicaComparison::OnScrubbed);
  }
  if (range.from >= peer_.bounds.end)
    return AgainSoon("the other replica is still catching up", &ReplicaComparison::AskBounds);
  range.to = std::min(range.to, peer_.bounds.end);
  Ask(Asked::kBoth, range, &ReplicaComparison::OnCompared);
}

void ReplicaComparison::AskBounds() {
  Ask(Asked::kBoth, {left_.from, left_.from}, &ReplicaComparison::OnScrubbed);
}

void ReplicaComparison::OnScrubbed() {
  left_.from = std::max(left_.from, asked_.to);
  left_.to = std::min(left_.to, own_.bounds.end);
  segment_end_ = own_.segment_end;
  NextSegment();
}

void ReplicaComparison::OnCompared() {
  const Verdict verdict = Judge();
  if (verdict == Verdict::kDifferent) {
    differing_ = asked_;
    return Bisect();
  }
  // Retention or compaction has moved on. The answers say where to.
  if (verdict == Verdict::kUnknown && compares()) asked_.to = asked_.from, own_.segment_end = -1;
  OnScrubbed();
}

void ReplicaComparison::BeginFold() {
  const bool compacted = std::max(own_.bounds.dense_from, peer_.bounds.dense_from) >
                         std::max(own_.bounds.start, peer_.bounds.start);
  if (!compares() || !compacted) return End();
  fold_end_ = -1;
  Ask(Asked::kBoth, {}, &ReplicaComparison::AskFold);
}

// The lowest end takes the least memory. Where compaction outruns that, the highest one is taken.
void ReplicaComparison::AskFold() {
  const std::int64_t from = std::max(own_.bounds.start, peer_.bounds.start);
  const std::int64_t lowest = std::max({from, own_.bounds.compacted_to, peer_.bounds.compacted_to});
  const std::int64_t highest = std::min(own_.stable_offset, peer_.stable_offset);
  if (!compares() || lowest > highest)
    return AgainSoon("one replica has compacted past the other's last stable offset",
                     &ReplicaComparison::BeginFold);
  fold_end_ = attempts_ == 0 ? lowest : highest;
  Ask(Asked::kBoth, {from, fold_end_}, &ReplicaComparison::OnFold);
}

void ReplicaComparison::OnFold() {
  const Verdict verdict = Judge();
  if (verdict == Verdict::kEqual) return End();
  if (verdict == Verdict::kUnknown)
    return AgainSoon("compaction or retention kept changing the log during the comparison",
                     &ReplicaComparison::BeginFold);
  differing_ = asked_;
  Bisect();
}

void ReplicaComparison::Bisect() {
  const std::int64_t length = differing_.to - differing_.from;
  if (length > 1 && outcome_.exact) {
    return Ask(Asked::kBoth, {differing_.from, differing_.from + length / 2},
               &ReplicaComparison::OnHalf);
  }
  outcome_.differs_from = differing_.from;
  fold_end_ = -1;
  NextSegment();
}

void ReplicaComparison::OnHalf() {
  const Verdict verdict = Judge();
  if (verdict == Verdict::kEqual) differing_.from = asked_.to;
  if (verdict == Verdict::kDifferent) differing_.to = asked_.to;
  outcome_.exact = verdict != Verdict::kUnknown;
  Bisect();
}

void ReplicaComparison::AskImages() {
  if (!compares()) return End();
  Ask(Asked::kBoth, {}, &ReplicaComparison::OnImages);
}

void ReplicaComparison::OnImages() {
  if (Judge() == Verdict::kUnknown || own_.bounds.end != peer_.bounds.end)
    return AgainSoon("the two replicas could not be read at the same Raft index",
                     &ReplicaComparison::AskImages);
  if (Judge() == Verdict::kDifferent) outcome_.differs_from = own_.bounds.end;
  End();
}

void ReplicaComparison::End() {
  if (!differing_.empty() && !outcome_.differs_from) {
    outcome_.differs_from = differing_.from;
    outcome_.exact = false;
  }
  outcome_.read_whole = outcome_.read_whole || !own_is_gone_;
  ended_(std::move(outcome_));
}

}  // namespace kronika::broker
