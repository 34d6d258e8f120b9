// ReplicaComparison: a replica here is read against its sums, and compared with a peer's.
//
//   segment by segment: both digests of the batches; the own one alone where the peer has none
//   then, if either has compacted: both digests of the fold
//   where two differ: halves of the range, down to the first offset
//
// On the shard's loop. It knows replicas only by their answers. The own one is read to its end,
// whatever the peer does.
#pragma once

#include <functional>
#include <memory>

#include "base/loop.h"
#include "broker/scrub/messages.h"

namespace kronika::broker {

class ReplicaComparison : public std::enable_shared_from_this<ReplicaComparison> {
 public:
  struct Task {
    PartitionId partition;
    BrokerId self;
    BrokerId peer = kNoBroker;  // kNoBroker: nothing is compared
    // As Digests::Ask. It gives the question its rate.
    std::function<void(BrokerId, const DigestQuestion&, Callback<DigestAnswer>)> ask;
    std::function<void(std::uint64_t bytes)> on_read;
  };
  struct Outcome {
    std::optional<std::int64_t> differs_from;
    bool read_whole = true;      // the own replica
    bool exact = true;           // else the difference lies there or later
    std::string not_compared;    // why not, or not all of it; empty: it was
    bool state_differs = false;  // and not the records (state_comparison.h)
  };
  using Ended = std::move_only_function<void(Outcome)>;

  static void Run(Loop& loop, Task task, Ended ended);
  ReplicaComparison(Loop& loop, Task task, Ended ended)
      : loop_(loop), task_(std::move(task)), ended_(std::move(ended)) {}

 private:
  using Next = void (ReplicaComparison::*)();
  enum class Asked : std::uint8_t { kOwn, kBoth };
  enum class Verdict : std::uint8_t { kEqual, kDifferent, kUnknown };

  void Ask(Asked whom, wal::OffsetRange range, Next next);
  void Take(BrokerId from, Result<DigestAnswer> answer);
  Verdict Judge() const;
  bool compares() const;
  // For replicas that are not level at the moment. After a few times they count as not compared.
  void AgainSoon(std::string_view why, Next next);

  void Begin();
  void NextSegment();
  void AskBounds();
  void OnScrubbed();
  void OnCompared();
  void BeginFold();
  void AskFold();
  void OnFold();
  void Bisect();
  void OnHalf();
  void AskImages();
  void OnImages();
  void End();

  Loop& loop_;
  const Task task_;
  Ended ended_;
  Outcome outcome_;
  DigestAnswer own_, peer_;  // the last ones
  int awaited_ = 0;
  bool own_is_gone_ = false;
  wal::OffsetRange asked_;
  wal::OffsetRange left_;  // of the own log, as it was at the beginning
  std::int64_t segment_end_ = 0;
  std::int64_t fold_end_ = -1;
  wal::OffsetRange differing_;
  int attempts_ = 0;
};

}  // namespace kronika::broker
