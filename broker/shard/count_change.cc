// See count_change.h.
#include "broker/shard/count_change.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/model/display_name.h"
#include "broker/replicas/checkpointer.h"

namespace kronika::broker {
namespace {

constexpr std::string_view kStopCleanly =
    "let it catch up, stop it with SIGTERM, and start it again";
constexpr std::size_t kBytesBesidePayload = 256;  // more than any record's header

std::size_t BytesOfWrite(const wal::JournalWrite& write, const wal::JournalOptions& options) {
  std::size_t out = kBytesBesidePayload + (write.created ? write.created->membership.size() : 0);
  for (const wal::JournalEntry& entry : write.entries)
    out += options.CountedBytes(entry.payload.size() + kBytesBesidePayload);
  return out;
}

// These journals are closed at once. What they write has to be of use to their next open.
wal::JournalOptions WithoutSpareFiles(wal::JournalOptions options) {
  options.fills_all_files = false;
  options.first_file_bytes = options.file_bytes;
  return options;
}

}  // namespace

void CountChange::Run(Done<std::string> done) {
  done_ = std::move(done);
  environment_.seams.files.Space(scope_.Guard(
      [this](const Result<SpaceInfo>& space) { space ? OnSpace(*space) : Fail(space.error()); }));
}

void CountChange::OnSpace(const SpaceInfo& space) {
  const JournalSet& from = environment_.from;
  const wal::JournalOptions& journal = environment_.journal;
  // The new journals get their first files beside the old ones, and the rest afterwards.
  std::uint64_t needed = to_.size() * wal::JournalOptions::kFilesMin * journal.file_bytes;
  if (to_.shards > from.shards) {
    const std::uint64_t growth =
        std::uint64_t{to_.shards - from.shards} * journal.files * journal.file_bytes;
    needed = std::max(needed, growth + environment_.reserve_bytes);
  }
  if (space.free_bytes < needed) {
    return Finish(fmt::format("the new journals need {} MiB of free disk space, but there are {}",
                              needed >> 20, space.free_bytes >> 20));
  }
  old_.resize(from.size());
  open_calls_ = from.size();
  for (ShardId shard = 0; shard < from.size(); ++shard) {
    auto take = [this, shard](Result<wal::OpenedJournal> opened) {
      if (!opened) return Fail(opened.error());
      old_[shard] = *std::move(opened);
      if (--open_calls_ == 0) OnOldOpened();
    };
    wal::Journal::Open(environment_.seams, WithoutSpareFiles(from.OptionsOf(shard, journal)),
                       std::move(environment_.bases[shard]), scope_.Guard(take));
  }
}

void CountChange::OnOldOpened() {
  for (ShardId shard = 0; shard < old_.size(); ++shard) {
    if (!old_[shard].verdict.damages.empty())
      return Finish("a journal is damaged; wait until its replicas are repaired, and restart");
    for (auto& [group, log] : std::exchange(old_[shard].groups, {})) {
      if (std::string why = TakeGroup(shard, group, std::move(log)); !why.empty()) {
        return Finish(
            fmt::format("{} {}; {}", DisplayName(*environment_.image, group), why, kStopCleanly));
      }
    }
    // Behind the seal that closes it.
    first_.position.sequence =
        std::max(first_.position.sequence, old_[shard].journal->status().sequence + 2);
  }
  // An earlier attempt may have left a set of the same number.
  RemoveOtherJournals(environment_.seams.files, environment_.journal.folder, environment_.from,
                      scope_.Guard([this](const Status& removed) {
                        removed ? WriteJournal(kMainShard) : Fail(removed.error());
                      }));
}

std::string CountChange::TakeGroup(ShardId old_shard, GroupId group, wal::RecoveredLog log) {
  const metadata::PartitionRef place = environment_.image->FindGroup(group);
  const ShardId shard = ShardOf(group, place, to_.shards, old_shard == kMainShard);
  // Such a group may be placed here again, in another shard than the one that had its removal.
  if (log.removed && group >= environment_.image->next_group)
    return "is newer than the last checkpoint";
  if (log.removed) {
    writes_[shard].emplace_back().group = group;
    writes_[shard].back().removed = true;
    return "";
  }
  const auto found = environment_.checkpointed.find(group);
  const bool has_manifest = found != environment_.checkpointed.end();
  if (!has_manifest && !log.created) return "";  // what is left of a replica that is gone
  if (!place && group != kMetadataGroup) return "is newer than the last checkpoint";
  if (log.backlog) return "has many records to replay";
  wal::JournalWrite write;
  write.group = group;
  Index applied;
  if (has_manifest &&
      (!log.created ||
       found->second.identity == std::pair(log.created->generation, log.created->incarnation))) {
    applied = found->second.applied;
  } else {
    write.removed = has_manifest;
    write.created = std::move(log.created);
  }
  if (log.installed && log.installed->index > applied) return "has an unfinished snapshot";
  write.hard_state = log.hard_state;
  for (wal::JournalEntry& entry : log.entries) {
    entry.reference = nullptr;
    if (entry.payload.size() > environment_.journal.EntryBytesMax())
      return "has a batch that is too large for the journal's present size";
    if (entry.index > applied) write.entries.push_back(std::move(entry));
  }
  if (write.created || write.hard_state || !write.entries.empty())
    writes_[shard].push_back(std::move(write));
  return "";
}

void CountChange::WriteJournal(ShardId shard) {
  if (shard == to_.size()) return NameNewSet();
  wal::JournalBase base{.mark = first_};
  base.begins_at_mark = true;
  for (const wal::JournalWrite& write : writes_[shard]) {
    if (!write.created && !write.removed)
      base.applied[write.group] = environment_.checkpointed.at(write.group).applied;
  }
  auto take = [this, shard](Result<wal::OpenedJournal> opened) {
    if (!opened && opened.error().code == ErrorCode::kNoSpace)
      return Abandon("the disk has no room for the new journals");
    if (!opened) return Fail(opened.error());
    writing_ = std::move(opened->journal);
    Fill(shard);
  };
  wal::Journal::Open(environment_.seams,
                     WithoutSpareFiles(to_.OptionsOf(shard, environment_.journal)), std::move(base),
                     scope_.Guard(take));
}

// A write that still waits for room when the journal closes fails with kShutdown.
void CountChange::Fill(ShardId shard) {
  const auto note = scope_.Guard([this](const Status& written) {
    if (written) return;
    if (written.error().code != ErrorCode::kShutdown) return Fail(written.error());
    lacks_room_ = true;
  });
  for (wal::JournalWrite& write : std::exchange(writes_[shard], {})) {
    lacks_room_ = lacks_room_ || !writing_->Admit(BytesOfWrite(write, environment_.journal));
    if (!lacks_room_) writing_->Append(std::move(write), note);
  }
  writing_->Close(scope_.Guard([this, shard, note = note](const Status& closed) mutable {
    note(closed);
    scope_.Post([this, shard] {
      writing_.reset();
      if (!lacks_room_) return WriteJournal(shard + 1);
      Abandon(fmt::format("there are many records to replay; {}", kStopCleanly));
    });
  }));
}

// The old journals need the room back before they are opened again.
void CountChange::Abandon(std::string why) {
  RemoveOtherJournals(environment_.seams.files, environment_.journal.folder, environment_.from,
                      scope_.Guard([this, why = std::move(why)](const Status& removed) {
                        removed ? Finish(why) : Fail(removed.error());
                      }));
}

void CountChange::NameNewSet() {
  KvBatch batch;
  to_.Replace(environment_.from, batch);
  for (ShardId shard = 0; shard < to_.size(); ++shard)
    batch.Put(to_.CheckpointKey(shard), EncodeMark(first_));
  environment_.kv.Apply(
      std::move(batch), Durability::kSynced,
      scope_.Guard([this](const Status& stored) { stored ? Finish("") : Fail(stored.error()); }));
}

void CountChange::Finish(std::string why_not) {
  while (!writing_ && !old_.empty()) {
    writing_ = std::move(old_.back().journal);
    old_.pop_back();
  }
  if (!writing_) {
    scope_.End();
    return std::exchange(done_, nullptr)(std::move(why_not));
  }
  writing_->Close(scope_.Guard([this, why_not = std::move(why_not)](const Status& closed) {
    if (!closed) return Fail(closed.error());
    scope_.Post([this, why_not] {
      writing_.reset();
      Finish(why_not);
    });
  }));
}

void CountChange::Fail(const Error& error) {
  scope_.End();
  std::exchange(done_, nullptr)(std::unexpected(error));
}

}  // namespace kronika::broker
