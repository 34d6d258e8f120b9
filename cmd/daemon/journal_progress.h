// JournalProgress: a note in the data directory of how far each journal has been written. It
// exposes an outdated copy of the journal where no stamp (journal_pairing.h) or checkpoint does.
//
// On the broker's loop. Source: decision 0065.
// 1. The note is a lower bound of what is durable in the journal. It is never synced; if it is
//    lost or torn, only the other checks remain.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/disk/files.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/scope.h"
#include "metadata/identity/identity.h"

namespace kronika::cmd {

class JournalProgress {
 public:
  // Notes `ends` now, and each second in which they have changed. `files` is rooted in the data
  // directory.
  JournalProgress(Loop& loop, Files& files, Log& log, std::function<raft::JournalEnds()> ends);

  // At startup; blocks. kFenced: one of the journals, which end there, has been longer.
  static Status Check(const std::string& data_dir, const raft::JournalEnds& ends, BrokerId broker);

 private:
  void OpenFile();
  void WriteNote();
  void ScheduleNext(const Status& last);

  Files& files_;
  Log& log_;
  std::function<raft::JournalEnds()> ends_;
  std::unique_ptr<File> file_;
  raft::JournalEnds noted_;
  bool failing_ = false;
  Scope scope_;
};

}  // namespace kronika::cmd
