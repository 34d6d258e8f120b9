// SegmentSink: hands the journal's runs to the replicas, which write them to their segments.
//
// On the shard's loop. It refuses them until the store holds a metadata version with references:
// an earlier program then refuses this directory, and does not take its journal for damaged.
#pragma once

#include <optional>

#include "broker/replicas/checkpointer.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/write_watchdog.h"

namespace kronika::broker {

class SegmentSink {
 public:
  // `stored_version` is that of the image which the store held at the start.
  SegmentSink(Loop& loop, wal::Journal& journal, Replicas& replicas,
              const Checkpointer& checkpointer, std::uint32_t stored_version);
  ~SegmentSink() { journal_.SetPayloadSink(nullptr); }
  SegmentSink(const SegmentSink&) = delete;
  SegmentSink& operator=(const SegmentSink&) = delete;

  void OnVersion(std::uint32_t version);
  bool Hangs() const { return watchdog_.Hangs(); }

 private:
  WriteWatchdog watchdog_;
  wal::Journal& journal_;
  const Checkpointer& checkpointer_;
  // The version is in the store once so many checkpoints of this life are complete.
  std::optional<std::uint64_t> stored_after_;
};

}  // namespace kronika::broker
