// SegmentSink: hands the journal's large runs to the replicas, which write them to their segments.
//
// On the worker's loop. It refuses them until the store holds a metadata version with references:
// an earlier program then refuses this directory, and does not take its journal for damaged.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "broker/replicas/checkpointer.h"
#include "broker/replicas/replicas.h"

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
  // Whether the write of a run has not ended for ten seconds. No checkpoint ends meanwhile, so the
  // journal will fill (SAFETY B5).
  bool Hangs() const;

 private:
  Done<wal::RunReferences> Watch(Done<wal::RunReferences> done);

  Loop& loop_;
  wal::Journal& journal_;
  const Checkpointer& checkpointer_;
  // The version is in the store once so many checkpoints of this life are complete.
  std::optional<std::uint64_t> stored_after_;
  std::vector<std::weak_ptr<const Instant>> began_;  // each expires with its write's completion
};

}  // namespace kronika::broker
