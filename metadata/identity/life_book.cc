// See life_book.h.
#include "metadata/identity/life_book.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "metadata/identity/identity_file.h"
#include "metadata/image/directory_claim.h"

namespace kronika::metadata {
namespace {

constexpr std::ptrdiff_t kLivesForTheAbsent = 16;

}  // namespace

void LifeBook::NoteJournalEnds(const raft::JournalEnds& ends, Callback<void> done) {
  const auto empty = std::ranges::find(ends, 0);
  if (empty != ends.end() && identity_.journal_begun) {
    const std::string name = raft::NameOfJournal(static_cast<std::size_t>(empty - ends.begin()));
    return done(Fail(ErrorCode::kFenced,
                     MissingPart(name + " has no writes of this data directory", identity_.broker),
                     "journal"));
  }
  bool changed = false;
  for (raft::Life& life : identity_.lives) {
    if (const auto shard = raft::FindJournalBehind(ends, life.ends())) {
      return done(Fail(ErrorCode::kFenced,
                       fmt::format("{} ends at write {}, but an earlier run of this "
                                   "broker (boot epoch {}) reached write {}: the data directory is "
                                   "a stale copy, or the disk lost synced writes{}",
                                   raft::NameOfJournal(*shard), ends[*shard], life.boot_epoch,
                                   life.ends()[*shard], ReplaceAdvice(identity_.broker)),
                       "journal"));
    }
    if (life.journal_end || life.boot_epoch == identity_.boot_epoch) continue;
    life.journal_end = ends.front();
    if (identity_.has_had_shards) life.shard_ends.assign(ends.begin() + 1, ends.end());
    changed = true;
  }
  changed ? Write(std::move(done)) : done({});
}

void LifeBook::NoteShards(Callback<void> done) {
  if (std::exchange(identity_.has_had_shards, true)) return done({});
  Write(std::move(done));
}

void LifeBook::NoteJournalBegun(Callback<void> done) {
  if (std::exchange(identity_.journal_begun, true)) return done({});
  Write(std::move(done));
}

bool LifeBook::Confirm(std::uint64_t boot_epoch, std::uint64_t process_nonce) {
  const auto named = std::ranges::find_if(identity_.lives, [&](const raft::Life& life) {
    return life.boot_epoch == boot_epoch && life.process_nonce == process_nonce;
  });
  if (named == identity_.lives.end() || named == identity_.lives.begin()) return false;
  if (std::exchange(confirmed_, process_nonce) == process_nonce) return false;
  const std::ptrdiff_t before = named - identity_.lives.begin();
  identity_.lives.erase(identity_.lives.begin(), named - std::min(before, kLivesForTheAbsent));
  Write([](Status) {});  // what stays too long is only longer; the next start writes it, too
  return true;
}

// One after the other, as each replaces the whole file; what comes meanwhile goes together.
void LifeBook::Write(Done<void> done) {
  waiting_.push_back(std::move(done));
  if (!writing_) WriteNext();
}

void LifeBook::WriteNext() {
  writing_ = true;
  auto written =
      lifetime_.Guard([this, dones = std::exchange(waiting_, {})](Status status) mutable {
        writing_ = false;
        if (!waiting_.empty()) WriteNext();
        for (Done<void>& done : dones) done(status);
      });
  WriteIdentity(files_, identity_, std::move(written));
}

}  // namespace kronika::metadata
