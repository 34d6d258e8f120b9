#include "base/fake/fake_kv.h"

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <utility>

#include "base/disk/error_policy.h"

namespace kronika {

void FakeKvStore::ApplyTo(Pairs& pairs, const KvBatch& batch) {
  for (const auto& op : batch.ops) {
    if (op.value) {
      pairs.insert_or_assign(op.key, *op.value);
    } else {
      pairs.erase(op.key);
    }
  }
}

void FakeKvStore::PinUpTo(std::uint64_t number) {
  auto end = unsynced_.upper_bound(number);
  for (auto at = unsynced_.begin(); at != end; ++at) ApplyTo(durable_, at->second);
  unsynced_.erase(unsynced_.begin(), end);
}

void FakeKvStore::Crash() {
  CrashLosing(rng_.Below(unsynced_.size() + 1));
}

void FakeKvStore::CrashLosing(std::size_t batches) {
  Kill();
  batches = std::min(batches, unsynced_.size());
  if (batches < unsynced_.size()) {
    PinUpTo(std::next(unsynced_.rbegin(), static_cast<std::ptrdiff_t>(batches))->first);
  }
  unsynced_.clear();
  visible_ = durable_;
}

void FakeKvStore::Kill() {
  *life_ = false;
  life_ = std::make_shared<bool>(true);
  last_completion_ = {};
  failure_.reset();
  if (!unwritten_from_) return;
  unsynced_.erase(unsynced_.lower_bound(*unwritten_from_), unsynced_.end());
  unwritten_from_.reset();
  visible_ = durable_;
  for (const auto& [number, batch] : unsynced_) ApplyTo(visible_, batch);
}

Status FakeKvStore::Take(std::uint64_t number, KvBatch batch, Durability durability) {
  if (failure_) return std::unexpected(*failure_);
  if (std::exchange(fail_next_, false))
    return std::unexpected(ErrnoError(EIO, "injected fault", "kv"));
  ApplyTo(visible_, batch);
  unsynced_.emplace(number, std::exchange(lose_next_, false) ? KvBatch() : std::move(batch));
  if (durability == Durability::kBuffered || !std::exchange(fail_next_sync_, false)) return {};
  // Batches that are still under way will be pinned, and stay.
  unwritten_from_ =
      std::min(unwritten_from_.value_or(UINT64_MAX), number + 1 - rng_.Below(unsynced_.size() + 1));
  failure_ = FailedSync(ErrnoError(ENOSPC, "injected fault of a sync", "kv"));
  return std::unexpected(*failure_);
}

void FakeKv::Apply(KvBatch batch, Durability durability, Done<void> done) {
  if (!*life_) return;
  const std::uint64_t number = ++store_.last_number_;
  const Status status = store_.Take(number, std::move(batch), durability);
  if (loop_.Now() < store_.stalled_until_ && !store_.unwritten_from_)
    store_.unwritten_from_ = number;
  const auto span = static_cast<std::uint64_t>(store_.delay_max_.count());
  const Instant when = loop_.Now() + Duration(store_.rng_.Below(span + 1));
  store_.last_completion_ = std::max({store_.last_completion_, when, store_.stalled_until_});
  const bool pin = durability == Durability::kSynced && status;
  loop_.RunAt(store_.last_completion_, [store = &store_, life = life_, open = open_, number, pin,
                                        status, done = std::move(done)]() mutable {
    if (!*life) return;
    if (store->unwritten_from_ == number && !store->failure_) store->unwritten_from_.reset();
    if (pin) store->PinUpTo(number);
    if (*open) done(std::move(status));
  });
}

std::optional<Error> FakeKv::Obstacle() const {
  const bool waits = store_.unwritten_from_ && loop_.Now() < store_.stalled_until_;
  return waits ? store_.obstacle_ : std::nullopt;
}

Result<std::optional<std::string>> FakeKv::Get(std::string_view key) const {
  auto found = store_.visible_.find(key);
  if (found == store_.visible_.end()) return std::nullopt;
  return found->second;
}

Result<std::vector<std::pair<std::string, std::string>>> FakeKv::Scan(
    std::string_view prefix) const {
  std::vector<std::pair<std::string, std::string>> out;
  for (auto at = store_.visible_.lower_bound(prefix);
       at != store_.visible_.end() && at->first.starts_with(prefix); ++at) {
    out.push_back(*at);
  }
  return out;
}

}  // namespace kronika
