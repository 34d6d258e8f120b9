// Remembers what each write since a file's last good sync has replaced, so that a failed sync can
// drop those writes as Linux may: it marks their pages clean, and once they are evicted the file
// reads as before. A later sync succeeds without bringing them back.
//
// Called with the lock of FaultyDisk held.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace kronika::sweep {

class DirtyPages {
 public:
  // Before `size` bytes are written at `position`.
  void NoteWrite(int descriptor, off_t position, std::size_t size);
  // The write-back of one file, or of all, has failed. Each one's next sync has to report `error`.
  void NoteError(int descriptor, int error);
  void NoteErrorOfAll(int error);
  // The error that this sync has to report, or 0.
  int PendingError(int descriptor) const;
  // After a sync. A failed one puts the old bytes back; what was appended reads as zeros.
  void Settle(int descriptor, bool is_durable);
  // After a good sync of the file system, which leaves pending errors to their files' own syncs.
  void SettleAll();

 private:
  struct Replaced {
    off_t position = 0;
    std::size_t size = 0;
    std::string bytes;  // fewer than `size` where the file ended
  };
  struct File {
    int descriptor = -1;  // our own, which may read and has no alignment rules
    int pending_error = 0;
    std::vector<Replaced> writes;
  };

  File& Track(int descriptor);
  static void Revert(const File& file);

  std::map<ino_t, File> files_;
};

// The link through which the kernel names and reopens a descriptor's file.
inline std::string LinkOf(int descriptor) {
  return "/proc/self/fd/" + std::to_string(descriptor);
}

}  // namespace kronika::sweep
