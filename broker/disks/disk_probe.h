// DiskProbe: after an I/O error that its caller can live with, finds out whether the whole disk has
// failed. Without it, a disk that is only read would never go offline, and its leaders would refuse
// their consumers for ever.
//
// On one loop. It makes a small synced write, whose failure DiskMonitor takes for final.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/disk/files.h"
#include "base/scope.h"

namespace kronika::broker {

class DiskProbe {
 public:
  // `on_failed` is called if the file cannot even be opened for an I/O error.
  DiskProbe(Loop& loop, Files& files, std::function<void(const Error&)> on_failed)
      : files_(files), on_failed_(std::move(on_failed)), scope_(loop) {}

  // Does nothing during a probe, and in the seconds after one.
  void Start();

 private:
  void Write(Result<std::unique_ptr<File>> opened);
  void End(const Status& outcome);

  Files& files_;
  const std::function<void(const Error&)> on_failed_;
  bool is_busy_ = false;
  std::unique_ptr<File> file_;
  Scope scope_;
};

}  // namespace kronika::broker
