// See fetch_memory.h.
#include "broker/net/fetch_memory.h"

#include <algorithm>
#include <utility>

namespace kronika::broker::net {
namespace {

constexpr Duration kQuickAnswerMax = std::chrono::seconds(1);
constexpr Duration kStallCheckInterval = std::chrono::seconds(1);
constexpr std::uint64_t kFirstReaderRank = 1;
// A read brings whole chunks and a whole first batch, whose sizes are not known before.
constexpr std::size_t kReadExcessBytes = 1 << 20;

std::size_t BlockBytesOf(const Slices& slices) {
  std::size_t out = 0;
  for (const Slice& slice : slices) out += slice.block_size();
  return out;
}

}  // namespace

FetchMemory::FetchMemory(Loop& loop, const FetchBudget& budget)
    : loop_(loop), pools_{Pool(budget.quick), Pool(budget.slow), Pool(budget.fresh)} {}

FetchMemoryStats FetchMemory::stats() const {
  FetchMemoryStats out{.closed = closed_};
  for (const Pool& pool : pools_) {
    out.bytes += pool.bytes.held();
    out.waiting += pool.waiting.size();
  }
  return out;
}

void FetchMemory::ScheduleServe(Pool& pool) {
  if (pool.waiting.empty() || std::exchange(pool.serve_is_posted, true)) return;
  loop_.Post([self = shared_from_this(), &pool] {
    pool.serve_is_posted = false;
    self->Serve(pool);
  });
}

void FetchMemory::Serve(Pool& pool) {
  while (!pool.waiting.empty()) {
    if (pool.is_full()) {
      if (CloseStalled(pool)) continue;
      break;
    }
    FetchLease& lease = *pool.waiting.begin()->second;
    Thunk resume = std::move(lease.resume_);
    lease.StopWaiting();
    resume();
  }
  if (pool.waiting.empty() || std::exchange(pool.timer_is_set, true)) return;
  pool.bytes.NoteWait(loop_.Now() + kStallCheckInterval);
  const Duration pause = pool.bytes.is_shared() ? LoopBytes::kRetryPause : kStallCheckInterval;
  loop_.RunAfter(pause, [self = shared_from_this(), &pool] {
    pool.timer_is_set = false;
    self->Serve(pool);
  });
}

void FetchMemory::WatchWhileBorrowed(Pool& pool) {
  if (!pool.bytes.is_shared() || pool.bytes.borrowed() == 0) return;
  if (std::exchange(pool.is_watched, true)) return;
  loop_.RunAfter(kStallCheckInterval, [self = shared_from_this(), &pool] {
    pool.is_watched = false;
    while (pool.bytes.IsAwaited(self->loop_.Now()) && self->CloseStalled(pool)) {
      if (!pool.is_full()) break;
    }
    self->WatchWhileBorrowed(pool);
  });
}

bool FetchMemory::CloseStalled(Pool& pool) {
  if (pool.sending.empty()) return false;
  FetchLease& lease = *pool.sending.front();
  if (loop_.Now() - lease.progressed_ < kStallMax) return false;
  const auto reader = lease.reader_;  // the lease may end with its connection
  lease.Release();
  ++closed_;
  reader->close(
      "the client is not reading its fetch response while other consumers are waiting for memory");
  return true;
}

FetchLease::FetchLease(std::shared_ptr<FetchMemory> memory, std::shared_ptr<FetchReader> reader)
    : memory_(std::move(memory)),
      reader_(std::move(reader)),
      pool_(memory_->pools_.at(std::to_underlying(reader_->pace))) {}

void FetchLease::Restart() {
  Release();
  began_ = memory_->loop_.Now();
}

std::size_t FetchLease::AnswerBytesMax() const {
  const std::size_t limit = pool_.bytes.Limit();
  if (pool_.bytes.held() >= limit) return 0;
  return std::max<std::size_t>((limit - pool_.bytes.held() + charge_) / 4, 1);
}

void FetchLease::Reserve(std::size_t bytes) {
  SetCharge(held_ + bytes + kReadExcessBytes);
}

void FetchLease::Hold(Slices& records) {
  const std::size_t others = pool_.Used() - charge_;
  if (others + held_ + BlockBytesOf(records) > pool_.bytes.bytes_max() / 4) {
    for (Slice& slice : records) slice = Detached(std::move(slice));
  }
  held_ += BlockBytesOf(records);
  SetCharge(held_);
}

void FetchLease::Drop(Slices& records) {
  held_ -= BlockBytesOf(std::exchange(records, {}));
  SetCharge(held_);
}

void FetchLease::Wait(Thunk resume) {
  StopWaiting();
  if (reader_->rank == 0) reader_->rank = kFirstReaderRank + ++memory_->last_rank_;
  resume_ = std::move(resume);
  waiting_ = pool_.waiting.emplace(reader_->rank, this);
  memory_->ScheduleServe(pool_);
}

void FetchLease::StopWaiting() {
  if (waiting_) pool_.waiting.erase(*waiting_);
  waiting_.reset();
  resume_ = nullptr;
}

void FetchLease::OnProgress() {
  if (held_ == 0) return;
  progressed_ = memory_->loop_.Now();
  if (sending_) return pool_.sending.splice(pool_.sending.end(), pool_.sending, *sending_);
  began_ = progressed_;  // a slow disk does not make a slow reader
  sending_ = pool_.sending.insert(pool_.sending.end(), this);
}

void FetchLease::OnSent() {
  if (held_ > 0) {
    const bool is_quick = memory_->loop_.Now() - began_ <= kQuickAnswerMax;
    // One late answer must not put a quick reader behind all slow ones.
    reader_->rank = !is_quick && reader_->pace == ReaderPace::kQuick ? kFirstReaderRank : 0;
    reader_->pace = is_quick ? ReaderPace::kQuick : ReaderPace::kSlow;
  }
  Release();
}

void FetchLease::Release() {
  StopWaiting();
  if (sending_) pool_.sending.erase(*sending_);
  sending_.reset();
  held_ = 0;
  SetCharge(0);
}

void FetchLease::SetCharge(std::size_t bytes) {
  const std::size_t before = std::exchange(charge_, bytes);
  pool_.bytes.Set(pool_.bytes.held() - before + bytes);
  if (bytes > before) memory_->WatchWhileBorrowed(pool_);
  if (!pool_.waiting.empty() && !pool_.is_full()) memory_->ScheduleServe(pool_);
}

}  // namespace kronika::broker::net
