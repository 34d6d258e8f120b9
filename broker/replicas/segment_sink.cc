// See segment_sink.h.
#include "broker/replicas/segment_sink.h"

#include <utility>

#include "broker/partition/machine/replica_machine.h"
#include "metadata/image/format_version.h"

namespace kronika::broker {

SegmentSink::SegmentSink(Loop& loop, wal::Journal& journal, Replicas& replicas,
                         const Checkpointer& checkpointer, std::uint32_t stored_version)
    : watchdog_(loop), journal_(journal), checkpointer_(checkpointer) {
  if (stored_version >= metadata::kVersionOfReferences) stored_after_ = 0;
  journal_.SetPayloadSink(
      [this, &replicas](const wal::PayloadRun& run, Done<wal::RunReferences> done) {
        if (!stored_after_ || checkpointer_.counters().completed < *stored_after_) return false;
        ReplicaMachine* replica = replicas.FindMachine(run.group);
        return replica != nullptr && replica->ahead().Write(run, watchdog_.Watch(std::move(done)));
      });
}

// A checkpoint that is under way may have passed the metadata already.
void SegmentSink::OnVersion(std::uint32_t version) {
  if (stored_after_ || version < metadata::kVersionOfReferences) return;
  stored_after_ = checkpointer_.counters().completed + (checkpointer_.running() ? 2 : 1);
}

}  // namespace kronika::broker
