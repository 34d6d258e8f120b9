// See shared_bytes.h.
#include "base/limits/shared_bytes.h"

#include <utility>

#include "base/limits/shared_limit.h"

namespace kronika {

LoopBytes::LoopBytes(const Loop& loop, SharedBytes budget)
    : loop_(loop), budget_(std::move(budget)) {
  budget_.common_->loans.With([this](auto& loans) { loans.push_back(&loan_); });
}

LoopBytes::~LoopBytes() {
  Set(0);
  budget_.common_->loans.With([this](auto& loans) { std::erase(loans, &loan_); });
}

void LoopBytes::Set(std::size_t bytes) {
  const std::size_t before = borrowed();
  held_ = bytes;
  if (borrowed() > before) Renew();
  if (borrowed() < before) budget_.common_->Count(loan_, borrowed());
}

void LoopBytes::Renew() {
  loan_.counts_until.store(loop_.Now() + SharedLimit::kStalledAfter, std::memory_order_release);
  budget_.common_->Count(loan_, borrowed());
}

std::size_t LoopBytes::BorrowedByOthers() const {
  if (budget_.common_->borrowed == loan_.bytes) return 0;
  ForgetStalledLoops();
  return budget_.common_->borrowed - loan_.bytes;
}

void LoopBytes::ForgetStalledLoops() const {
  const Instant now = loop_.Now();
  if (now < next_stall_check_) return;
  next_stall_check_ = now + std::chrono::seconds(1);
  budget_.common_->loans.With([&](const auto& loans) {
    for (SharedBytes::Loan* loan : loans) {
      if (loan != &loan_ && loan->counts_until.load() <= now) budget_.common_->Count(*loan, 0);
    }
  });
}

}  // namespace kronika
