// CopyReport: what the user sees of a backup, restore, import or export while it works. It also
// keeps the work to its rate, and ends it at a signal.
//
// Main thread. Progress and warnings go to the standard error stream.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "cmd/cli/interrupt.h"
#include "cmd/cli/terminal/progress.h"
#include "services/backup/formats/watcher.h"

namespace kronika::cmd {

class CopyReport final : public backup::Watcher {
 public:
  // Of what goes from or to the cluster; 0: as fast as it goes.
  explicit CopyReport(std::int64_t bytes_per_second) : bytes_per_second_(bytes_per_second) {}

  void Begin(backup::Stage stage, std::int64_t offsets) override;
  Status Passed(std::uint64_t bytes, std::int64_t offsets) override;
  // Each text once.
  void Warn(const std::string& text) override;
  // Before anything else is printed.
  void Finish();

 private:
  Status Look();

  const std::int64_t bytes_per_second_;
  Interrupt interrupt_;
  Progress progress_;
  Pace pace_;
  backup::Stage stage_ = backup::Stage::kChecking;
  std::uint64_t bytes_ = 0;
  std::int64_t offsets_left_ = 0;
  client::Moment free_at_{};  // when the rate has paid for what passed
  client::Moment next_look_{};
  std::set<std::string> warned_;
};

}  // namespace kronika::cmd
