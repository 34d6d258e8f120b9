// See journal_pairing.h.
#include "cmd/daemon/journal_pairing.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "base/buffer.h"
#include "base/crc32c.h"

namespace kronika::cmd {
namespace {

// Release 0.1.0 records neither its starts nor that it has created a journal.
bool HasHadJournal(const metadata::Identity& identity) {
  if (identity.journal_begun) return true;
  return identity.boot_epoch > 0 &&
         (identity.lives.empty() || identity.lives.front().process_nonce == 0);
}

// The identity file drops old starts, so a gap in its list proves nothing.
bool LacksStampedStart(const metadata::Identity& identity, const JournalStamp& stamp) {
  return stamp.boot_epoch > identity.boot_epoch ||
         std::ranges::any_of(identity.lives, [&](const raft::Life& life) {
           return life.boot_epoch == stamp.boot_epoch && life.process_nonce != stamp.process_nonce;
         });
}

}  // namespace

JournalStamp JournalStamp::Of(const metadata::Identity& identity) {
  return {.directory = identity.directory.ToString(),
          .format_nonce = identity.format_nonce,
          .boot_epoch = identity.boot_epoch,
          .process_nonce = identity.lives.empty() ? 0 : identity.lives.back().process_nonce};
}

std::string JournalStamp::Encode() const {
  const std::string body = fmt::format("kronika-journal-1 {} {:016x} {:016x} {:016x}", directory,
                                       format_nonce, boot_epoch, process_nonce);
  return fmt::format("{} {:08x}\n", body, crc32c::Value(AsBytes(body)));
}

std::optional<JournalStamp> JournalStamp::Decode(std::string_view text) {
  std::istringstream words{std::string(text)};
  std::string heading;
  JournalStamp out;
  words >> heading >> out.directory >> std::hex >> out.format_nonce >> out.boot_epoch >>
      out.process_nonce;
  if (!text.starts_with(out.Encode())) return std::nullopt;
  return out;
}

JournalPairing DecideJournalPairing(const metadata::Identity& identity,
                                    const JournalEvidence& found) {
  const bool had_journal = HasHadJournal(identity);
  if (!found.in_journal) {
    if (!found.has_files)
      return had_journal || found.in_data_dir ? JournalPairing::kMissing : JournalPairing::kNew;
    return had_journal && !found.in_data_dir ? JournalPairing::kAccepted : JournalPairing::kForeign;
  }
  const JournalStamp& stamp = *found.in_journal;
  if (stamp.directory != identity.directory.ToString() ||
      stamp.format_nonce != identity.format_nonce)
    return JournalPairing::kForeign;
  if (found.in_data_dir && stamp.boot_epoch < found.in_data_dir->boot_epoch)
    return JournalPairing::kJournalOlder;
  if (LacksStampedStart(identity, stamp)) return JournalPairing::kDataOlder;
  // Only a start creates journal files. These are another broker's, and would be overwritten.
  if (found.has_files && !had_journal && identity.boot_epoch == 0) return JournalPairing::kForeign;
  return had_journal && !found.has_files ? JournalPairing::kMissing : JournalPairing::kAccepted;
}

}  // namespace kronika::cmd
