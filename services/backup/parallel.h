// Numbered items of work that mostly waits, done by up to 16 threads.
//
// The caller's Watcher is used by the caller's thread alone.
#pragma once

#include <functional>
#include <optional>

#include "services/backup/formats/watcher.h"

namespace kronika::backup {

// Any thread.
class SharedWork : public Watcher {
 public:
  // None: all are taken, or the work has failed.
  virtual std::optional<std::size_t> Next() = 0;
};

// Each thread runs `body` once. Gives the first error.
Status InParallel(std::size_t items, Watcher& watcher,
                  const std::function<Status(SharedWork&)>& body);

}  // namespace kronika::backup
