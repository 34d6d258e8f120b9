// SegmentSink: hands the journal's runs to the replicas, which write them to their segments.
//
// On the shard's loop.
#pragma once

#include "broker/replicas/replicas.h"
#include "broker/replicas/write_watchdog.h"
#include "wal/journal/journal.h"

namespace kronika::broker {

class SegmentSink {
 public:
  SegmentSink(Loop& loop, wal::Journal& journal, Replicas& replicas);
  ~SegmentSink() { journal_.SetPayloadSink(nullptr); }
  SegmentSink(const SegmentSink&) = delete;
  SegmentSink& operator=(const SegmentSink&) = delete;

  bool Hangs() const { return watchdog_.Hangs(); }

 private:
  WriteWatchdog watchdog_;
  wal::Journal& journal_;
};

}  // namespace kronika::broker
