// A Files and a Kv whose calls all go through a DiskMonitor. The broker reaches its journal, its
// segments and its store only through these, in the daemon and in the simulator.
//
// Called on the monitor's loop. The monitor and what is wrapped outlive them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/disk/files.h"
#include "base/disk/kv.h"

namespace kronika {

class DiskMonitor;

// Either may be null.
struct FilesMonitoring {
  // Completes each answer of Space().
  std::function<void(SpaceInfo&)> amend = nullptr;
  // Whether a file is better given up than waited for: its writes are told of a lack of room.
  std::function<bool(const std::string& path)> is_disposable = nullptr;
};

// A File that outlives the monitor completes nothing any more.
std::unique_ptr<Files> MonitorFiles(Files& files, DiskMonitor& monitor, FilesMonitoring hooks = {});

// A store waits by itself, and takes nothing after a failure. So every failure stops the broker.
std::unique_ptr<Kv> MonitorKv(Kv& kv, DiskMonitor& monitor);

}  // namespace kronika
