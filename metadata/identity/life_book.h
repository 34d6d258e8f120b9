// LifeBook: the lives in the identity file while a broker runs: where earlier ones ended, and
// which of them no peer asks for any more.
//
// On the loop of the Files object, which is rooted in the data directory. Source: safety rules D-8
// and A11; docs/decisions/0014.
// 1. Where the journal of an earlier life ended is durable before this life writes to it: a copy of
//    the directory can be started often, and always says the same of the lives that it shares with
//    the original.
// 2. A life stays until an image that is applied here names it or a later one: a broker that
//    registered, and died before it heard so, is known by that life. Sixteen lives before that one
//    stay, too: a peer that was away since knows no later one, and tells a copy by it.
#pragma once

#include <vector>

#include "base/disk/files.h"
#include "base/lifetime.h"
#include "metadata/identity/identity.h"

namespace kronika::metadata {

class LifeBook {
 public:
  LifeBook(Files& files, Identity identity) : files_(files), identity_(std::move(identity)) {}

  const raft::Lives& lives() const { return identity_.lives; }

  // Before the journals are written to, which were found to end there. kFenced: an earlier life had
  // written more. The ends of the further shards are kept only after NoteShards().
  void NoteJournalEnds(const raft::JournalEnds& ends, Callback<void> done);
  // Partitions lie in further shards from now on, or may do so.
  void NoteShards(Callback<void> done);
  // The journal exists from now on; a start without it is refused.
  void NoteJournalBegun(Callback<void> done);
  // The applied image names this life as the broker's newest. True: earlier lines are going.
  bool Confirm(std::uint64_t boot_epoch, std::uint64_t process_nonce);

 private:
  void Write(Done<void> done);
  void WriteNext();

  Files& files_;
  Identity identity_;
  std::vector<Done<void>> waiting_;  // for the next write
  bool writing_ = false;
  std::uint64_t confirmed_ = 0;  // the process of the last life that was
  Lifetime lifetime_;
};

}  // namespace kronika::metadata
