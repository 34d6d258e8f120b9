// StepBudget: bounds the time and the memory of one comparison of JSON Schemas (R5).
//
// Once it is exhausted, all work returns early, and its results mean nothing.
#pragma once

#include <cstddef>

namespace kronika::schema::json {

class StepBudget {
 public:
  static constexpr std::size_t kStepsMax = 2'000'000;

  // A step is about one look-up in a map, or 32 bytes that are kept. False once exhausted.
  bool Spend(std::size_t steps) {
    spent_ += steps;
    return !exhausted();
  }
  void Exhaust() { Spend(kStepsMax + 1); }
  bool exhausted() const { return spent_ > kStepsMax; }

 private:
  std::size_t spent_ = 0;
};

}  // namespace kronika::schema::json
