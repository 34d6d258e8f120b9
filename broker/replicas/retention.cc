// See retention.h.
#include "broker/replicas/retention.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/plural.h"
#include "base/steps.h"

namespace kronika::broker {
namespace {

// A line each, of one check; the others are summed up.
constexpr std::size_t kToldMax = 20;
constexpr Duration kInAHurry = std::chrono::seconds(10);

}  // namespace

Retention::Retention(Environment environment) : environment_(std::move(environment)) {
  LookLater();
}

void Retention::LookLater() {
  const auto now = environment_.loop.Now();
  const std::chrono::milliseconds pause(environment_.check_interval_ms);
  next_ = now + pause;
  timer_ = environment_.loop.RunAfter(std::min<Duration>(pause, kInAHurry), [this] { OnTimer(); });
}

void Retention::OnTimer() {
  const Duration left = next_ - environment_.loop.Now();
  if (left <= Duration::zero() || was_refused_ || (environment_.hurries && environment_.hurries()))
    return Look();
  timer_ = environment_.loop.RunAfter(std::min(left, kInAHurry), [this] { OnTimer(); });
}

void Retention::Look() {
  LookLater();
  if (check_ || !environment_.first_from(GroupId{})) return;
  check_ = std::make_shared<Check>();
  RunInSteps(environment_.loop, Lifetime::Watch(check_), "the retention check",
             [this] { return FindSomeExpired(); });
}

bool Retention::FindSomeExpired() {
  const auto permit = environment_.gate.Check();
  const auto find = [&](GroupId group, Replica& partition) {
    if (const auto expiry = partition.PlanRetention(*permit))
      check_->expired.emplace_back(group, *expiry);
  };
  if (permit && !check_->walk.Step(environment_.first_from, find)) return false;
  if (check_->expired.empty() || !permit) {
    EndCheck(!permit);
    return true;
  }
  environment_.gate.Confirm([this,
                             check = Lifetime::Watch(check_)](DeletionGate::Answer confirmed) {
    if (check.ended()) return;
    if (!confirmed) return EndCheck(true);
    RunInSteps(environment_.loop, check, "the retention check", [this] { return DeleteSome(); });
  });
  return true;
}

bool Retention::DeleteSome() {
  const auto permit = environment_.gate.Check();
  for (std::size_t work = 0; permit && !check_->expired.empty(); check_->expired.pop_front()) {
    if (++work > LogWalk::kPerStep) return false;
    const auto& [group, found] = check_->expired.front();
    Replica* partition = FindWalked(environment_.first_from, group);
    if (partition == nullptr) continue;
    work += partition->log().segment_count();
    if (const auto now = partition->PlanRetention(*permit))
      Delete(*partition, now->before < found.before ? *now : found);
  }
  EndCheck(!permit);
  return true;
}

void Retention::EndCheck(bool was_refused) {
  if (check_->partitions > kToldMax) {
    environment_.log.Info("retention is deleting records from {}: {} bytes",
                          Plural(check_->partitions - kToldMax, "more partition"),
                          check_->untold_bytes);
  }
  was_refused_ = was_refused;
  check_.reset();
}

void Retention::Delete(Replica& partition, const wal::Expiry& expiry) {
  if (++check_->partitions <= kToldMax) {
    environment_.log.Info(
        "{}: retention is deleting the records below offset {}: {} ({} bytes), {} of them by age{}",
        partition.log().directory(), expiry.before, Plural(expiry.segments, "segment"),
        expiry.bytes, expiry.by_age,
        expiry.remote_bytes > 0 ? fmt::format("; {} bytes in the bucket", expiry.remote_bytes)
                                : "");
  } else {
    check_->untold_bytes += std::max(expiry.bytes, expiry.remote_bytes);
  }
  counters_.segments += expiry.segments;
  counters_.bytes += expiry.bytes;
  // What fails is decided again at the next check, here or by another leader.
  partition.DeleteRecords(
      expiry.before,
      [&log = environment_.log, name = partition.log().directory()](const AppendResult& result) {
        if (result.error == KafkaError::kNone) return;
        log.Debug("{}: retention deleted nothing: {}", name, result.text);
      });
}

}  // namespace kronika::broker
