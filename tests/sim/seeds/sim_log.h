// The log lines of simulated brokers, with the cluster's own time, as far as a seed is shown. One
// thread.
#pragma once

#include <fmt/format.h>

#include <chrono>
#include <functional>
#include <string>

#include "base/fake/sim_loop.h"
#include "base/log.h"
#include "tests/sim/seeds/subcommands.h"

namespace kronika::sim {

class SimLog final : public Log {
 public:
  SimLog(const SimScheduler& scheduler, SeedArguments::Log level)
      : scheduler_(scheduler), level_(level) {}
  bool Enabled(LogLevel level) const override {
    return level_ == SeedArguments::Log::kFull ||
           (level_ == SeedArguments::Log::kShort && level >= LogLevel::kInfo);
  }
  void Write(LogLevel, std::string text) override {
    if (watch) watch(text);
    auto now =
        std::chrono::duration_cast<std::chrono::microseconds>(scheduler_.Now().since_start).count();
    fmt::print("{:>12} us  {}\n", now, text);
  }

  std::function<void(const std::string& text)> watch;  // may be null

 private:
  const SimScheduler& scheduler_;
  const SeedArguments::Log level_;
};

}  // namespace kronika::sim
