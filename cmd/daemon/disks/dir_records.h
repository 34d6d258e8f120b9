// The two files that tie further data directories to their broker. Each such directory holds a
// *stamp*, which names the broker, the directory's number and the last start that used it. The
// first data directory holds the *register* of them all.
//
// Pure; any thread. Source: docs/internals/formats.md; decision 0090.
// 1. A start writes the stamps first and the register second, before it contacts a peer. So a
//    current stamp is never older than its entry in the register.
// 2. An entry is never removed, so a number is never used again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/model/data_dir.h"
#include "metadata/identity/identity.h"

namespace kronika::cmd {

inline constexpr std::string_view kDirStampFile = "owner";
inline constexpr std::string_view kDirRegisterFile = "data-dirs";

struct DirStamp {
  std::string directory;  // the first data directory's UUID
  std::uint64_t format_nonce = 0;
  std::uint32_t broker = 0;
  broker::DataDirId number = 0;  // 0: it is *prepared*, and the next start gives it a number
  std::uint64_t boot_epoch = 0;
  std::uint64_t process_nonce = 0;
  bool operator==(const DirStamp&) const = default;

  static DirStamp Prepared(const metadata::Identity& identity);
  // Of the identity's newest start.
  static DirStamp Of(const metadata::Identity& identity, broker::DataDirId number);
  // One line of constant length.
  std::string Encode() const;
  // None if it is corrupt.
  static std::optional<DirStamp> Decode(std::string_view text);
};

struct DirRegister {
  struct Entry {
    std::string path;              // where it was last expected
    std::uint64_t boot_epoch = 0;  // of the last start that stamped it
    bool operator==(const Entry&) const = default;
  };
  std::map<broker::DataDirId, Entry> dirs = {};
  // Paths that a start does not take by itself, even if they are listed and empty.
  std::set<std::string> skipped = {};
  bool operator==(const DirRegister&) const = default;

  std::string Encode() const;
  // None if it is corrupt.
  static std::optional<DirRegister> Decode(std::string_view text);
};

}  // namespace kronika::cmd
