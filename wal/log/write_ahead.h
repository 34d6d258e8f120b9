// WriteAhead: the batches that lie synced behind the last segment's last chunk, where the journal
// refers to them. Private to wal/log.
//
//   last .log:  | chunks: read by everybody | applied | not applied | stale |
//                                           └─── written ahead ─────┘
//
// Used from the partition's loop. The two calls that do I/O need the log to be `busy` (SAFETY A19).
// 1. A batch is written ahead only into a segment that a durable manifest names. So after a restart
//    all that the journal needs lies in the manifest's last segment, in order, behind its end.
// 2. Applied batches become chunks where they are. No segment rolls before that.
// 3. A batch is stale once an applied entry contradicts it: the journal has then cut it off
//    durably. Only stale bytes are cut, and only behind that cut is their place written again.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "wal/log/write_behind.h"

namespace kronika::wal {

class WriteAhead {
 public:
  WriteAhead(LocalLog& log, const WriteBehindQueue& pending) : log_(log), pending_(pending) {}

  // What an earlier life wrote; before anything is applied.
  void Restore(WrittenAhead written);
  void OnApplied(const BatchHeader& header);
  void OnEpochApplied(std::int32_t epoch);
  // The journal refers to none of them any more.
  void DropUnapplied();
  // The first `count` applied batches have become a chunk.
  void PopApplied(std::size_t count);
  // A durable manifest names this segment.
  void SetStored(std::weak_ptr<Segment> segment) { stored_ = std::move(segment); }

  // Keeps the request until Write(), if it is taken.
  AheadAnswer Request(AheadRequest request, Done<RunReferences> done);
  bool requested() const { return request_.has_value(); }
  void Write(Callback<void> done);
  void Refuse(const Error& why);
  bool has_stale() const { return has_stale_; }
  void CutStale(Done<void> done);

  // So many of the pending batches, from the first on, are in the file already.
  std::size_t applied() const { return applied_; }
  bool empty() const { return batches_.empty() && unlisted_.empty(); }
  std::uint32_t bytes() const;
  // The offset after the last batch; 0 if there is none, INT64_MAX while it is not known.
  std::int64_t end_offset() const;

 private:
  struct Plan {
    Slices batches;  // to be written
    std::vector<BatchHeader> headers;
    RunReferences references;
  };
  // None: the batches do not continue what is in the file, or one of them rolls the segment.
  std::optional<Plan> MakePlan(const AheadRequest& request) const;
  void List(const std::vector<BatchHeader>& batches);
  Done<void> ThenSync(File& file, Done<void> done);
  void WithFile(std::move_only_function<void(File&, Done<void>)> use, Done<void> done);

  LocalLog& log_;
  const WriteBehindQueue& pending_;
  Queue<BatchHeader> batches_;
  std::size_t applied_ = 0;
  WrittenAhead unlisted_;  // behind `batches_`, until its committed batches have been applied
  bool has_stale_ = false;
  std::weak_ptr<Segment> stored_;
  struct Synced {
    std::weak_ptr<Segment> segment;
    std::uint32_t end = 0;
  } synced_;  // by the last run
  std::optional<AheadRequest> request_;
  Done<RunReferences> answer_;  // from the request until its write has ended
};

}  // namespace kronika::wal
