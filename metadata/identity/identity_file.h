// The identity file on a disk: written when a directory is formatted, raised at every open.
//
// Runs on the loop of the Files object, which is rooted in the data directory and must outlive the
// call. A new text is written and synced under a temporary name, renamed, and the folder synced:
// there is always one whole file.
#pragma once

#include <string_view>

#include "base/disk/files.h"
#include "metadata/identity/identity.h"

namespace kronika::metadata {

inline constexpr std::string_view kIdentityFile = "identity";
inline constexpr std::string_view kIdentityTemporary = "identity.tmp";
inline constexpr std::string_view kDirectoryLock = "lock";
inline constexpr std::string_view kBootstrapFile = "bootstrap";  // see bootstrap.h

// Whether a directory that contains this name still counts as empty.
bool MayPrecedeFormat(std::string_view name);

// Makes an empty directory this one. kAlreadyExists, and nothing changed: it holds data or another
// identity; the same identity is success.
void FormatDirectory(Files& files, Identity identity, Done<void> done);

// Reads the file; kNotFound: the directory was never formatted.
void ReadIdentity(Files& files, Done<Identity> done);

struct Opener {
  BrokerId node_id;
  std::uint64_t process_nonce = 0;
};
// Reads, checks that the directory is `node_id`'s (kFenced), begins a life, and gives the identity
// once that is durable.
void OpenIdentity(Files& files, Opener opener, Done<Identity> done);

// Replaces the file.
void WriteIdentity(Files& files, const Identity& identity, Done<void> done);
// Replaces kBootstrapFile in the same way.
void WriteBootstrapFile(Files& files, std::string text, Done<void> done);

}  // namespace kronika::metadata
