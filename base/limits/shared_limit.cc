// See shared_limit.h.
#include "base/limits/shared_limit.h"

#include <map>

namespace kronika {
namespace {

constexpr Duration kUsageRenewalPeriod = std::chrono::seconds(1);

Usage SumOfUsage(Usage first, Usage second) {
  return {first.jobs + second.jobs, first.bytes + second.bytes};
}

bool FitsBeside(Usage used, Usage amount, UsageMax max) {
  const Usage sum = SumOfUsage(used, amount);
  return sum.jobs <= max.jobs && (used.bytes == 0 || sum.bytes <= max.bytes);
}

}  // namespace

struct SharedUsage::Table {
  struct Row {
    Usage held;
    Instant held_until;
    Usage wanted;
    Instant waits_until;
    std::uint64_t place = 0;  // in the line, while it waits; the lowest is first
  };

  Usage HeldByOthers(std::uint64_t own, Instant now) const {
    Usage sum;
    for (const auto& [id, row] : rows) {
      if (id != own && now < row.held_until) sum = SumOfUsage(sum, row.held);
    }
    return sum;
  }

  Usage WantedAhead(std::uint64_t place, Instant now) const {
    Usage sum;
    for (const auto& [id, row] : rows) {
      if (row.place < place && now < row.waits_until) sum = SumOfUsage(sum, row.wanted);
    }
    return sum;
  }

  std::map<std::uint64_t, Row> rows;
  std::uint64_t last_row = 0;
  std::uint64_t last_place = 0;
};

SharedUsage SharedUsage::ForSeveralLoops() {
  SharedUsage out;
  out.table_ = std::make_shared<Locked<Table>>();
  return out;
}

SharedLimit::SharedLimit(Loop& loop, const SharedUsage& usage)
    : table_(usage.table_), scope_(loop) {
  if (table_) row_ = table_->With([](SharedUsage::Table& table) { return ++table.last_row; });
}

SharedLimit::~SharedLimit() {
  if (table_) table_->With([this](SharedUsage::Table& table) { table.rows.erase(row_); });
}

bool SharedLimit::TryTake(Usage amount, UsageMax max) {
  if (!table_) {
    const bool fits = FitsBeside(own_, amount, max);
    if (fits) Take(amount);
    return fits;
  }
  const Instant now = scope_.Now();
  const bool taken = table_->With([&](SharedUsage::Table& table) {
    auto& row = table.rows[row_];
    if (now >= row.waits_until) row.place = ++table.last_place;
    const Usage others =
        SumOfUsage(table.HeldByOthers(row_, now), table.WantedAhead(row.place, now));
    const bool fits = FitsBeside(SumOfUsage(own_, others), amount, max);
    if (fits) own_ = SumOfUsage(own_, amount);
    row.held = own_;
    row.held_until = now + kStalledAfter;
    row.wanted = amount;
    row.waits_until = fits ? Instant{} : now + kPlaceKept;
    return fits;
  });
  RenewWhileHeld();
  return taken;
}

void SharedLimit::RetryAfter(Duration pause, Thunk retry) {
  if (!table_ || std::exchange(retry_is_set_, true)) return;
  scope_.RunAfter(pause, [this, retry = std::move(retry)]() mutable {
    retry_is_set_ = false;
    retry();
  });
}

bool SharedLimit::IsReached(UsageMax max) const {
  if (own_.jobs == 0 && own_.bytes == 0) return false;
  const Usage total = Total();
  return total.jobs >= max.jobs || total.bytes >= max.bytes;
}

void SharedLimit::Take(Usage amount) {
  own_ = SumOfUsage(own_, amount);
  Publish();
}

void SharedLimit::Release(Usage amount) {
  own_ = {own_.jobs - amount.jobs, own_.bytes - amount.bytes};
  Publish();
}

Usage SharedLimit::Total() const {
  if (!table_) return own_;
  const Instant now = scope_.Now();
  return table_->With([&](const SharedUsage::Table& table) {
    return SumOfUsage(own_, table.HeldByOthers(row_, now));
  });
}

bool SharedLimit::OthersWait() const {
  if (!table_) return false;
  const Instant now = scope_.Now();
  return table_->With([&](const SharedUsage::Table& table) {
    return std::ranges::any_of(table.rows, [&](const auto& each) {
      return each.first != row_ && now < each.second.waits_until;
    });
  });
}

void SharedLimit::Publish() {
  if (!table_) return;
  const Instant until = scope_.Now() + kStalledAfter;
  table_->With([&](SharedUsage::Table& table) {
    auto& row = table.rows[row_];
    row.held = own_;
    row.held_until = until;
  });
  RenewWhileHeld();
}

void SharedLimit::RenewWhileHeld() {
  if ((own_.jobs == 0 && own_.bytes == 0) || std::exchange(renewal_is_set_, true)) return;
  scope_.RunAfterPeriod(kUsageRenewalPeriod, [this] {
    renewal_is_set_ = false;
    Publish();
  });
}

}  // namespace kronika
