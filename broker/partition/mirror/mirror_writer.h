// MirrorWriter: proposes a mirror's batches and control entries, for one leader in one term.
//
// On the partition's loop. The contract is in broker/model/partition_mirror.h.
// 1. Any prefix of its proposals is a state from which the next leader can continue.
// 2. Nothing is proposed that a replica would reject as corrupt when it applies it.
// 3. Offsets stay dense: batches without records fill the source's gaps.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "broker/partition/mirror/mirror_history.h"
#include "raft/group/group.h"

namespace kronika::broker {

class MirrorWriter final : public PartitionMirror {
 public:
  // All of them outlive the writer.
  struct Parts {
    raft::Group& group;
    Term term;
    const metadata::MirrorSettings& settings;
    const MirrorHistory& history;  // as applied
    const ProducerState& producers;
    std::int64_t& appended_end;  // the leader's
    std::function<std::int64_t()> applied_end;
    // Whether the leader takes that batch now. kBusy: later.
    std::function<Status(const wal::BatchHeader&)> admit;
  };

  // All mirror entries of the log are applied.
  explicit MirrorWriter(Parts parts);

  MirrorPosition Position(std::uint32_t period) const override;
  std::vector<MirrorTransaction> Transactions(std::uint32_t period) const override;
  Result<std::size_t> Append(const MirrorAppend& append) override;
  Status Stop(std::uint32_t period, MirrorStop cause, std::string text) override;
  void End(std::uint32_t period, std::span<const metadata::ProducerIdRange> forgotten) override;

 private:
  // Whether it is the metadata's period, and the log has no later one.
  bool IsCurrent(std::uint32_t period) const;
  bool HasBegun() const { return proposed_.number >= parts_.settings.period; }
  bool TakesBatches() const;
  // Always an error: kFenced, or why the stop could not be proposed.
  Status StopCopy(MirrorStop cause, std::string text);

  // Begins the period, and passes the offsets that the source has deleted.
  Status AdvanceToSourceStart(const MirrorAppend& append);
  Status CopyBatch(Slice& batch);
  Status FillGap(std::int64_t to);
  Status AdmitAndPropose(Slice batch, const wal::BatchHeader& header);
  Status ProposeEnd(std::span<const metadata::ProducerIdRange> forgotten);
  Status ProposeBatch(Slice batch, const wal::BatchHeader& header);
  Status ProposeEntry(MirrorEntry entry);

  Parts parts_;
  MirrorPeriod proposed_;  // the log's last period, with this leader's proposals
};

}  // namespace kronika::broker
