// Watcher: whom long work tells how far it is, and who may slow it down or end it.
//
// Called from the thread that works.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace kronika::backup {

enum class Stage : std::uint8_t {
  kListing,   // a bucket is searched; partitions are counted in place of offsets
  kChecking,  // files are read; no cluster is asked for anything
  kCopying,   // batches go from or to a cluster
};

class Watcher {
 public:
  virtual ~Watcher() = default;
  virtual void Begin(Stage stage, std::int64_t offsets) = 0;
  // That much more is done. May wait. kShutdown: the user wants the work to end.
  virtual Status Passed(std::uint64_t bytes, std::int64_t offsets) = 0;
  // The work goes on, but the user has to know this.
  virtual void Warn(const std::string& text) = 0;
};

}  // namespace kronika::backup
