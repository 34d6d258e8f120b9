// SegmentSink: hands the journal's runs to the replicas, which write them to their segments.
//
// On the shard's loop. A new broker's main shard refuses them until its first checkpoint.
#pragma once

#include "broker/replicas/checkpointer.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/write_watchdog.h"

namespace kronika::broker {

class SegmentSink {
 public:
  SegmentSink(Loop& loop, wal::Journal& journal, Replicas& replicas,
              const Checkpointer& checkpointer, bool awaits_checkpoint);
  ~SegmentSink() { journal_.SetPayloadSink(nullptr); }
  SegmentSink(const SegmentSink&) = delete;
  SegmentSink& operator=(const SegmentSink&) = delete;

  bool Hangs() const { return watchdog_.Hangs(); }

 private:
  WriteWatchdog watchdog_;
  wal::Journal& journal_;
};

}  // namespace kronika::broker
