// DirHistory: what a process remembers of its further data directories while its broker is
// restarted: which have failed, and how often each was taken back.
//
// Main thread; the caller passes the time.
// 1. A directory that has failed stays offline until its disk was seen unmounted. After a failed
//    sync its page cache may hold data that the disk lacks.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "broker/model/data_dir.h"

namespace kronika::cmd {

class DirHistory {
 public:
  using Clock = std::chrono::steady_clock;

  void OnStart(broker::DataDirSpecs specs) { specs_ = std::move(specs); }
  // Takes the directory offline in which `error` arose. False: no restart can do without it.
  bool NoteFailure(const Error& error);
  // For one that has lost nothing, and is taken back as soon as it works.
  void NoteUnusable(const std::string& path, std::string problem);
  void NoteUnmounted(const std::string& path);

  // Empty unless the next start must leave the path alone.
  std::string ProblemOf(const std::string& path) const;
  bool WaitsForUnmount(const std::string& path) const;
  // False while it has to wait: the pause doubles each time that one path is taken back.
  bool TryTakeBack(const std::string& path, Clock::time_point now);

 private:
  struct OfPath {
    std::string problem = {};
    bool waits_for_unmount = false;
    Clock::time_point taken_back = {};
    Clock::duration pause = {};  // from then on
  };

  broker::DataDirSpecs specs_ = {{}};
  std::map<std::string, OfPath> paths_;
};

}  // namespace kronika::cmd
