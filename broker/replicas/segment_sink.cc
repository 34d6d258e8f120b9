// See segment_sink.h.
#include "broker/replicas/segment_sink.h"

#include <utility>

#include "broker/partition/machine/replica_machine.h"

namespace kronika::broker {

SegmentSink::SegmentSink(Loop& loop, wal::Journal& journal, Replicas& replicas)
    : watchdog_(loop), journal_(journal) {
  journal_.SetPayloadSink(
      [this, &replicas](const wal::PayloadRun& run, Done<wal::RunReferences> done) {
        ReplicaMachine* replica = replicas.FindMachine(run.group);
        return replica != nullptr && replica->ahead().Write(run, watchdog_.Watch(std::move(done)));
      });
}

}  // namespace kronika::broker
