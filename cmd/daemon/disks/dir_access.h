// Reads and writes the stamps of further data directories, and their register.
//
//   DIR/owner (the stamp)  DIR/topics/ (partition folders)      data_dir/data-dirs (the register)
//
// Any thread; every call blocks, and on a disk that hangs it never returns (see disk_job.h).
// 1. Only PrepareDir() creates anything in a further directory.
// 2. A stamp is rewritten in place, which works on a full disk. It lies within one sector.
// 3. A stamp is read and rewritten under a lock, so abandoned work cannot put an old one back.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "cmd/daemon/disks/dir_rules.h"
#include "cmd/daemon/disks/disk_job.h"

namespace kronika::cmd {

// Only reads.
DirFinding ExamineDir(const std::string& path);
// The same, but a directory with a current stamp must also be writable and accessible, and is
// made private.
DirFinding ExamineDirForUse(const DirOwner& owner, const std::string& path,
                            const ReportProgress& progress);
// What stands for the result of work that was abandoned.
DirFinding HangingDir(const std::string& path);

// Creates the directory if it is missing, and stamps it as prepared. Fails if it has a stamp.
Status PrepareDir(const std::string& path, const metadata::Identity& identity);
// Fails unless the stamp is still `found.stamp`.
Status RestampDir(const DirFinding& found, const DirStamp& stamp);
// The cause and the next step, after one of those two has failed.
std::string DescribeWriteFailure(const Error& error);

// Atomically and durably.
Status ReplaceDataFile(const std::string& path, std::string_view text);
// None: there is none yet. kCorruption, kIo.
Result<std::optional<DirRegister>> ReadDirRegister(const std::string& data_dir);
Status WriteDirRegister(const std::string& data_dir, const DirRegister& known);
// The identity and the register, without the broker's lock.
Result<DirOwner> ReadDirOwner(const std::string& data_dir);

// A restore or a start by root leaves files that the broker's user cannot use. Partitions open
// theirs only when they need them, so the broker would seem healthy and fail its readers.
Status CheckRights(const std::string& root, const ReportProgress& progress = [] {});

}  // namespace kronika::cmd
