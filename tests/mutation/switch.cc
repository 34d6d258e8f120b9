// See switch.h.
#include "tests/mutation/switch.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <mutex>
#include <set>

namespace kronika::mutation {
namespace {

class Coverage : public testing::EmptyTestEventListener {
 public:
  void Add(int mutant) {
    const std::lock_guard lock(mutex_);
    reached_.insert(mutant);
  }

  void OnTestEnd(const testing::TestInfo& test) override {
    const std::lock_guard lock(mutex_);
    const char* path = std::getenv("KRONIKA_MUTANT_COVERAGE");
    if (path != nullptr && test.result()->Passed()) {
      std::ofstream out(path, std::ios::app);
      out << test.test_suite_name() << '.' << test.name() << ' ' << test.result()->elapsed_time();
      for (const int mutant : reached_) out << ' ' << mutant;
      out << '\n';
    }
    reached_.clear();
  }

 private:
  std::mutex mutex_;
  std::set<int> reached_;
};

Coverage* SharedCoverage() {
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
  static auto* const coverage = new Coverage;  // GoogleTest deletes its listeners.
  return coverage;
}

[[maybe_unused]] const bool kListening = [] {
  testing::UnitTest::GetInstance()->listeners().Append(SharedCoverage());
  return true;
}();

}  // namespace

bool Reach(int mutant) {
  static const char* const chosen = std::getenv("KRONIKA_MUTANT");
  if (chosen != nullptr) return std::atoi(chosen) == mutant;
  SharedCoverage()->Add(mutant);
  return false;
}

}  // namespace kronika::mutation
