// AheadWriter: writes a replica's batches to its segment before they are committed, for the journal
// to refer to (wal/log/write_ahead.h).
//
// On the shard's loop.
#pragma once

#include <utility>

#include "broker/partition/replica_log.h"

namespace kronika::broker {

class AheadWriter {
 public:
  explicit AheadWriter(ReplicaLog& log) : log_(log) {}

  // What an earlier life wrote; the log is told as soon as it is loaded.
  void Recover(wal::WrittenAhead written) { recovered_ = std::move(written); }
  void OnLoaded() { log_.local()->ahead().Restore(std::exchange(recovered_, {})); }
  // A follower on a nearly full disk may never learn what became of its last batches. Where they
  // alone keep a deleted segment, the journal takes them.
  void OnTimer();
  // As wal::PayloadSink.
  bool Write(const wal::PayloadRun& run, Done<wal::RunReferences> done);

 private:
  void StoreManifest();

  ReplicaLog& log_;
  wal::WrittenAhead recovered_;
  bool storing_manifest_ = false;
  bool moving_to_journal_ = false;
};

}  // namespace kronika::broker
