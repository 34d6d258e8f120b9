// The pairing of a data directory with a journal on another device. Both hold a *stamp* that names
// the data directory and the last start that used the two together.
//
// Pure; any thread. Source: docs/internals/formats.md, "A journal in journal_dir"; decision 0065.
// 1. A start stamps the journal first and the data directory second, before it contacts a peer. So
//    the journal's stamp is never the older one, and it names a start that the identity file has.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "metadata/identity/identity.h"

namespace kronika::cmd {

struct JournalStamp {
  std::string directory;  // the data directory's UUID
  std::uint64_t format_nonce = 0;
  std::uint64_t boot_epoch = 0;  // 0: the broker was never started
  std::uint64_t process_nonce = 0;
  bool operator==(const JournalStamp&) const = default;

  // Of the identity's newest start.
  static JournalStamp Of(const metadata::Identity& identity);
  // One line of constant length.
  std::string Encode() const;
  // Reads the first line of `text`; none if it is corrupt.
  static std::optional<JournalStamp> Decode(std::string_view text);
};

struct JournalEvidence {
  std::optional<JournalStamp> in_data_dir = std::nullopt;
  std::optional<JournalStamp> in_journal = std::nullopt;
  bool has_files = false;  // the journal has at least one .wal file
};

enum class JournalPairing : std::uint8_t {
  kNew,       // this broker never had a journal, and the directory is free
  kAccepted,  // also a journal that was just moved here; its content is checked when it is opened
  kMissing,
  kForeign,
  kJournalOlder,
  kDataOlder,
};

// `identity` is as it was before this start.
JournalPairing DecideJournalPairing(const metadata::Identity& identity,
                                    const JournalEvidence& found);

}  // namespace kronika::cmd
