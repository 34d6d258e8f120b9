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

// `amend`, unless null, completes each answer of Space(). A File that outlives the monitor
// completes nothing any more.
std::unique_ptr<Files> MonitorFiles(Files& files, DiskMonitor& monitor,
                                    std::function<void(SpaceInfo&)> amend = nullptr);

// A store waits by itself, and takes nothing after a failure. So every failure stops the broker.
std::unique_ptr<Kv> MonitorKv(Kv& kv, DiskMonitor& monitor);

}  // namespace kronika
