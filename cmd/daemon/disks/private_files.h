// Closes a broker's files to other users: the store has SCRAM keys, and the segments have records.
//
// Modes only ever lose bits, down to 0750 and 0640. What belongs to another user, such as a mount
// point, keeps its mode. Any thread, but for RestrictUmask(); blocks.
#pragma once

#include <filesystem>
#include <string>

namespace kronika::cmd {

// For the files that this process and its libraries create from now on. Before threads exist.
void RestrictUmask();
// Tightens data_dir, its entries, and all of the store and the journal. Segments are not visited:
// they lie behind `topics`. Returns an entry that other users can still read, or an empty text.
std::string TightenDataDir(const std::filesystem::path& root);
// The same for journal_dir or a further data directory. Entries that are not the broker's are left
// alone, and so is a `root` that has any.
std::string TightenOtherDir(const std::filesystem::path& root);
// Before a secret is printed: gives the mode 0600 to the file, if any, that it is redirected to.
void TightenStandardOutput();

}  // namespace kronika::cmd
