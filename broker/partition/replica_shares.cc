// See replica_shares.h.
#include "broker/partition/replica_shares.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/tiering/tiering.h"

namespace kronika::broker {

Status ApplyShareEntry(ReplicaLog& log, const raft::Entry& entry) {
  KRONIKA_ASSIGN(auto changes, DecodeShareEntry(entry.payload.bytes()));
  for (const ShareChange& change : changes) log.shares().Apply(change);
  return {};
}

void TrimShares(ReplicaLog& log, std::int64_t start, bool leads) {
  ShareEnvironment* broker = log.environment().shares;
  const OffsetRange before{log.start_offset(), log.high_watermark()};
  if (leads && broker != nullptr && start > before.first) {
    for (const auto& [group, state] : log.shares().groups())
      broker->counts.deleted_unfinished += state.Lag(before) - state.Lag({start, before.end});
  }
  log.shares().Trim(start);
}

ReplicaShares::ReplicaShares(ReplicaLog& log, LogReader& reader, WaitList& waiters, Term term)
    : log_(log), reader_(reader), term_(term), leader_(*log.environment().shares, *this) {
  waiters.Join(*this);
}

bool ReplicaShares::IsInTerm() const {
  const raft::NodeStatus& status = group_.status();
  return status.role == raft::Role::kLeader && status.term == term_ && log_.is_open();
}

bool ReplicaShares::MayDeliver() const {
  return IsInTerm() && group_.status().serving && !group_.status().transfer_to.valid();
}

ShareLog ReplicaShares::log() const {
  return {.start = log_.local() != nullptr ? log_.start_offset() : 0,
          .last_stable_offset = log_.last_stable_offset(),
          .high_watermark = log_.high_watermark(),
          .delivery_headers = log_.settings().delivery_headers,
          .restoring = log_.settings().restoring || IsOpenMirror(log_),
          .local_start = log_.local_start_offset(),
          .mirroring = IsOpenMirror(log_)};
}

Index ReplicaShares::applied() const {
  return IsInTerm() ? group_.status().applied : Index();
}

Result<Index> ReplicaShares::Propose(Slice entry) {
  if (!IsInTerm()) return Fail(ErrorCode::kNotLeader, "the partition's leader epoch has changed");
  return group_.Propose(raft::EntryType::kShare, std::move(entry));
}

void ReplicaShares::Confirm(std::move_only_function<void(bool)> done) {
  group_.ReadIndex([done = std::move(done)](const Result<Index>& confirmed) mutable {
    done(confirmed.has_value());
  });
}

void ReplicaShares::Read(std::int64_t offset, std::size_t bytes_max, bool read_committed,
                         std::move_only_function<void(ShareRead)> done) {
  const ReadRequest request{
      .offset = offset,
      .bytes_max = bytes_max,
      .first_batch_whole = true,
      .isolation = read_committed ? Isolation::kReadCommitted : Isolation::kReadUncommitted,
      // A read that waits would hold a part of what all share groups of the broker may read.
      .waits_for_bucket = false};
  reader_.Read(request, [done = std::move(done)](ReadResult read) mutable {
    done({read.error, std::move(read.records), std::move(read.aborted)});
  });
}

// The failed read has left its trailers and failures in the cache, so this search gets as far.
std::int64_t ReplicaShares::EndOfUnreadable(std::int64_t offset) const {
  const auto end = std::make_shared<std::int64_t>(log_.local_start_offset());
  Tiering* tiering = log_.environment().tiering;
  if (tiering == nullptr || !log_.catalog().serves_reads()) return *end;
  const auto narrow = [end](const wal::Span& span) {
    *end = std::min(*end, span.end_offset);
    return true;
  };
  tiering->Open(log_.catalog().get()).FindExtent(offset, narrow, [](const auto&) {});
  return *end;
}

void ReplicaShares::FindTimestamp(std::int64_t timestamp_ms,
                                  std::move_only_function<void(std::optional<std::int64_t>)> done) {
  reader_.FindOffset({.kind = OffsetQuery::Kind::kTimestamp, .timestamp_ms = timestamp_ms},
                     [done = std::move(done)](OffsetAnswer found) mutable {
                       const bool is_known = found.error == KafkaError::kNone;
                       done(is_known ? std::optional(found.offset) : std::nullopt);
                     });
}

void ReplicaShares::OnChanged() {
  if (IsInTerm()) leader_.OnChanged();
}

}  // namespace kronika::broker
