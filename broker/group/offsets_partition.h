// OffsetsPartition: one partition of __consumer_offsets on this broker: the map of its records, and
// while this replica leads, the coordinator of its groups with everybody who waits for an answer.
//
//   handler ▶ Coordinator ▶ proposal ▶ batch ▶ Partition::Append ▶ Apply ▶ map ▶ answer
//                        └▶ answer that rests on no record ▶ a quorum confirms ▶ answer
//
// The broker's loop.
// 1. The coordinator lives while this replica serves as the leader of one term. When that ends, or
//    the fate of a proposal is not known, every waiting request gets NOT_COORDINATOR, and none is
//    answered from old state. A leader that was in doubt for a moment (SAFETY B7) begins with
//    another coordinator in its term, once everything that it appended before is applied.
// 2. An answer that rests on no record leaves only after a quorum confirmed this leader (C1).
// 3. Time that the process stood still is not time of the members: they could not be heard, and a
//    timer that is overdue runs before what they sent is read, and before the doubt (B7).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/log.h"
#include "base/loop.h"
#include "base/rarely.h"
#include "broker/group/coordinator.h"
#include "broker/partition/partition.h"
#include "broker/partition/partition_state.h"

namespace kronika::broker {

struct OffsetsEnvironment {
  Loop& loop;
  Log& log;
  GroupOptions options;
  // The replica whose records these are; null: not here any more. Good for the current turn.
  std::function<Partition*()> partition;
  // How long the process stood still in all.
  std::function<Duration()> stood_still;
  // Availability() may be another one from the next turn on.
  std::function<void()> changed = [] {};
  std::function<std::shared_ptr<const metadata::Image>()> image = [] { return nullptr; };
};

using GroupDone = std::move_only_function<void(GroupAnswer)>;

class OffsetsPartition final : public PartitionState {
 public:
  explicit OffsetsPartition(OffsetsEnvironment environment,
                            std::function<void(OffsetsPartition*)> closed);
  ~OffsetsPartition() override;

  // PartitionState
  void Load(std::string_view key, std::string_view value) override;
  void Apply(const Slice& batch, const wal::BatchHeader& header) override;
  Status Soundness() const override { return soundness_; }
  void Clear() override;
  void OnLeadership(std::optional<Term> term) override;
  Changes TakeChanges() override { return map_.TakeChanges(); }
  void ChangesLost() override { map_.ChangesLost(); }
  std::vector<std::string> Keys() const override { return map_.Keys(); }

  // kNone: this broker coordinates the partition's groups; kNotCoordinator,
  // kCoordinatorLoadInProgress.
  KafkaError Availability() const;
  // Calls `ask` with the coordinator, a ticket and the time; `done` gets the ticket's answer: what
  // the coordinator says, or an error. `limit` is a time limit, 0 for none.
  using Ask = std::move_only_function<void(Coordinator&, Ticket, GroupTime)>;
  void Call(Ask ask, Duration limit, GroupDone done);
  // Runs `read` after a quorum confirmed this leader, or with an error and without anything else. A
  // leader that begins, or is in doubt since its broker stood still, gets a moment to become sure.
  using Read = std::move_only_function<void(KafkaError, const GroupMap*, const Coordinator*)>;
  void Confirmed(Read read);
  // Has the transaction's coordinator confirm this partition, which the producer's commits need.
  void ConfirmTransaction(ProducerAndEpoch producer, const AskCoordinator& ask,
                          ConfirmationDone done);
  // There is a new image, which lacks the topics `deleted`.
  void OnImage(const std::set<Uuid>& deleted);

  const GroupMap& map() const { return map_; }
  // Null while this broker does not coordinate.
  const Coordinator* coordinator() const { return coordinator_.get(); }
  // Of all leaderships here.
  CoordinatorCounters counters() const;

 private:
  struct Open {
    GroupDone done;
    TimerId limit;
  };
  // The coordinator's steady clock leaves out what this is of the loop's.
  Duration StoodStill() const;
  GroupTime Now() const;
  void Pump();
  void Write(GroupProposal proposal);
  void Run(GroupJob job);
  void OnWritten(std::uint64_t proposal, const AppendResult& result);
  void Confirm(std::vector<GroupAnswer> answers);
  void ConfirmedUntil(Instant until, Read read);
  void ReadAgainSoon();
  void Deliver(GroupAnswer answer);
  void StepDown();
  void Arm();
  void OnTimer();

  OffsetsEnvironment environment_;
  std::function<void(OffsetsPartition*)> closed_;
  GroupMap map_;
  Status soundness_;  // the first pair or batch that the map could not take
  std::unique_ptr<Coordinator> coordinator_;
  CoordinatorCounters past_;  // of the coordinators before
  Term term_;                 // of the last coordinator
  std::uint64_t life_ = 0;    // counts coordinators
  std::map<Ticket, Open> open_;
  struct Undecided {
    Read read;
    Instant until;
  };
  std::vector<Undecided> undecided_;  // wait until it is known who coordinates
  TimerId undecided_timer_;
  Ticket last_ticket_ = 0;
  Rarely too_large_;
  bool pumping_ = false;
  TimerId timer_;
  std::int64_t timer_ms_ = INT64_MAX;  // by the coordinator's clock
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kronika::broker
