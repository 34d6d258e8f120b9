#include "raft/group/journal_log_store.h"

#include <algorithm>
#include <utility>

#include "raft/core/log_start_bytes.h"
#include "raft/core/membership.h"

namespace kronika::raft {

wal::JournalEntry ToJournal(Entry entry) {
  return {.index = entry.index,
          .term = entry.term,
          .type = static_cast<std::uint8_t>(entry.type),
          .crc = entry.crc,
          .append_time_ms = entry.append_time_ms,
          .payload = std::move(entry.payload)};
}

namespace {

Result<Entry> ToRaftEntry(wal::JournalEntry entry) {
  if (entry.type > static_cast<std::uint8_t>(kLastEntryType)) {
    return Fail(ErrorCode::kCorruption, "a log entry has an unknown type", "journal");
  }
  return Entry{.index = entry.index,
               .term = entry.term,
               .type = EntryType{entry.type},
               .append_time_ms = entry.append_time_ms,
               .payload = std::move(entry.payload)};
}

// A learner's membership is empty, which has no encoding of its own.
Result<Membership> MembershipOf(const std::string& bytes) {
  if (bytes.empty()) return Membership{};
  return DecodeMembership(AsBytes(bytes));
}

std::string BytesOf(const Membership& membership) {
  return membership == Membership{} ? std::string() : EncodeMembership(membership);
}

// The journal's record has no field for the terms. A start that has some stands whole in the place
// of the membership, behind a byte with which no membership begins.
constexpr char kWholeStart = 'T';

std::string BytesOf(const LogStart& start) {
  return start.terms.HasIdentities() ? kWholeStart + EncodeLogStart(start)
                                     : BytesOf(start.membership);
}

Result<LogStart> StartOf(const wal::JournalInstalled& installed) {
  const std::string_view bytes = installed.membership;
  if (bytes.starts_with(kWholeStart)) return DecodeLogStart(bytes.substr(1));
  KRONIKA_ASSIGN(auto membership, MembershipOf(installed.membership));
  return LogStart{installed.index, installed.term, std::move(membership)};
}

}  // namespace

Result<std::vector<Entry>> FromJournal(std::vector<wal::JournalEntry> entries) {
  std::vector<Entry> out;
  out.reserve(entries.size());
  for (wal::JournalEntry& entry : entries) {
    KRONIKA_ASSIGN(auto converted, ToRaftEntry(std::move(entry)));
    out.push_back(std::move(converted));
  }
  return out;
}

wal::BacklogTypes JournalBacklogTypes() {
  using enum EntryType;
  return {.deferred = {std::to_underlying(kData), std::to_underlying(kControl),
                       std::to_underlying(kShare), std::to_underlying(kBackup)},
          .batch = std::to_underlying(kData)};
}

void JournalLogStore::Append(GroupWrite write, Done<void> done) {
  wal::JournalWrite out{
      .group = write.group, .removed = write.removed, .is_awaited = write.repeats};
  if (write.created) {
    out.created = wal::JournalCreated{.generation = write.created->generation,
                                      .broker = write.created->self.broker,
                                      .incarnation = write.created->self.incarnation,
                                      .floor = write.created->floor,
                                      .membership = BytesOf(write.created->membership)};
  }
  if (write.installed) {
    out.installed = wal::JournalInstalled{.index = write.installed->start.index,
                                          .term = write.installed->start.term,
                                          .membership = BytesOf(write.installed->start),
                                          .manifest = std::move(write.installed->manifest)};
  }
  if (write.raft.hard_state) {
    const HardState& state = *write.raft.hard_state;
    out.hard_state = wal::JournalHardState{.term = state.term,
                                           .vote_broker = state.vote.broker,
                                           .vote_incarnation = state.vote.incarnation,
                                           .commit = state.commit};
  }
  out.truncate_from = write.raft.truncate_from;
  out.protocol_only = std::ranges::all_of(write.raft.entries, IsProtocolOwn);
  out.entries.reserve(write.raft.entries.size());
  for (Entry& entry : write.raft.entries) out.entries.push_back(ToJournal(std::move(entry)));
  journal_.Append(std::move(out), std::move(done));
}

void JournalLogStore::Read(GroupId group, Index first, Index last, std::size_t bytes_max,
                           Done<std::vector<Entry>> done) {
  journal_.Read(group, {.first = first, .last = last, .bytes_max = bytes_max},
                [done = std::move(done)](Result<std::vector<wal::JournalEntry>> entries) mutable {
                  if (!entries) return done(std::unexpected(std::move(entries).error()));
                  done(FromJournal(std::move(*entries)));
                });
}

Result<RecoveredGroup> FromJournal(wal::RecoveredLog log) {
  RecoveredGroup out{.removed = log.removed};
  if (log.created) {
    KRONIKA_ASSIGN(auto membership, MembershipOf(log.created->membership));
    out.created = Created{.generation = log.created->generation,
                          .self = {log.created->broker, log.created->incarnation},
                          .membership = std::move(membership),
                          .floor = log.created->floor};
  }
  if (log.installed) {
    KRONIKA_ASSIGN(auto start, StartOf(*log.installed));
    out.installed = Installed{std::move(start), std::move(log.installed->manifest)};
  }
  if (log.hard_state) {
    out.hard_state =
        HardState{.term = log.hard_state->term,
                  .vote = {log.hard_state->vote_broker, log.hard_state->vote_incarnation},
                  .commit = log.hard_state->commit};
  }
  if (log.backlog) {
    KRONIKA_ASSIGN(auto outline, FromJournal(std::move(log.backlog->outline)));
    out.backlog = Backlog{log.backlog->last, std::move(outline), log.backlog->written_ahead_bytes};
    out.last_reference = std::move(log.backlog->last_reference);
  }
  for (const wal::JournalEntry& entry : log.entries) {
    if (entry.reference) out.last_reference = {entry.index, *entry.reference};
  }
  KRONIKA_ASSIGN(out.entries, FromJournal(std::move(log.entries)));
  return out;
}

std::map<GroupId, RecoveredGroup> FromJournal(std::map<GroupId, wal::RecoveredLog> logs,
                                              std::map<GroupId, Error>& damaged) {
  std::map<GroupId, RecoveredGroup> out;
  for (auto& [group, log] : logs) {
    auto recovered = FromJournal(std::move(log));
    if (recovered) {
      out.emplace(group, std::move(*recovered));
    } else {
      damaged.emplace(group, recovered.error());
    }
  }
  return out;
}

}  // namespace kronika::raft
