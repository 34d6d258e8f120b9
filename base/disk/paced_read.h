// One read of a real file that gives way to the journal. Called on the loop.
//
// While the pacer throttles, uncached bytes are brought into the page cache piece by piece, without
// the kernel's read-ahead, and then read from there. A direct file is read after its last grant.
#pragma once

#include <memory>

#include "base/disk/thread_files.h"

namespace kronika {

struct PacedRead {
  Loop& loop;
  std::shared_ptr<WorkerPool> pool;
  std::shared_ptr<DiskPacer> pacer;
  std::shared_ptr<RealHandle> handle;
  std::uint64_t position = 0;
  std::size_t size = 0;
  ReadSpeed speed = ReadSpeed::kPaced;
  File::Check check;
  Done<Slice> done;
};

void StartPacedRead(PacedRead request);

}  // namespace kronika
