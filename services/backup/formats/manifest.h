// The manifest of a backup: its Contents as text. It is written last, so a folder without one is an
// unfinished backup. Source: docs/internals/formats.md, "Backups".
//
// Any thread. Nothing in a manifest is trusted: a topic's name is checked before it becomes a path.
#pragma once

#include <string>
#include <string_view>

#include "services/backup/formats/contents.h"
#include "services/backup/formats/words.h"

namespace kronika::backup {

inline constexpr std::size_t kManifestBytesMax = std::size_t{1} << 30;

// Any text as one word, and back.
std::string Escaped(std::string_view text);
std::string TakeText(Words& words);

std::string EncodeManifest(const Contents& contents);
// The logs lie in `folder`. kCorruption; kUnsupported: a later program wrote it.
Result<Contents> DecodeManifest(std::string_view text, const std::string& folder);

// Durable, and all or nothing. The logs were synced before.
Status WriteManifest(const std::string& folder, const Contents& contents);
Result<Contents> ReadManifest(const std::string& folder);

}  // namespace kronika::backup
