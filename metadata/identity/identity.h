// Who a data directory is: the file `identity`, and the founding text that a cluster is formatted
// from.
//
//   kronika identity 1                          cluster <uuid>
//   cluster <uuid>                              voter <id> <host:port> <directory uuid>
//   broker <id>                                 joiner <id> <host:port> <directory uuid>
//   directory <uuid>                            used <id>
//                                               (the founding text: the same for every broker)
//   format_nonce <random, hex>
//   boot_epoch <count of opens>
//   #journal begun                              (from the first life on that has one)
//   #life <boot epoch> <process nonce, hex> [<sequence at which its journal ended>]
//   voter <id> <host:port> <directory uuid>     (one line a founder;
//                                                none in a directory that joins)
//   contact <id> <host:port>                    (one line for each broker beyond the voters; where
//                                                it joins, for each one of the founding text)
//   checksum <CRC-32C of all lines before, hex>
//
// Both may have the lines of founding_access.h; an identity file with them is of version 3.
//
// Pure; any thread. Source: safety rules A12 (founding is an act) and D-8 (identity of a
// directory).
// 1. Only a directory whose own (broker, directory) is among its voters founds; every other one
//    joins, empty.
// 2. Each open adds its life, synced, before anything of it leaves the process (identity_file.h).
//    Lives that the cluster no longer asks for go (life_book.h).
// 3. Commit 046486f reads what begins with '#' as a comment and leaves it out when it opens the
//    directory: the way back to it stays open, and the next life starts the list anew.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/rng.h"
#include "metadata/identity/founding_access.h"
#include "metadata/image/records.h"

namespace kronika::metadata {

struct FoundingText {
  Uuid cluster;
  std::vector<FoundingVoter> voters;  // of the metadata group, by broker id
  std::vector<FoundingVoter> others;  // brokers beyond kMetadataVotersMax: they join
  std::vector<BrokerId> used{};       // ids of brokers that nobody can dial: gone, or not there yet
  FoundingAccess access{};
  bool operator==(const FoundingText&) const = default;
};

struct FoundingBroker {
  BrokerId broker = kNoBroker;
  HostPort peer;
  bool operator==(const FoundingBroker&) const = default;
};

struct Identity {
  Uuid cluster;  // zero: joins, and has not heard from the cluster yet
  BrokerId broker = kNoBroker;
  Uuid directory;
  std::uint64_t format_nonce = 0;  // drawn when the directory was formatted
  std::uint64_t boot_epoch = 0;
  bool journal_begun = false;  // its folders hold data: whoever finds none has lost it
  raft::Lives lives{};         // the present one last
  std::vector<FoundingVoter> voters;
  std::vector<FoundingBroker> contacts;  // whom it speaks to beside the voters
  FoundingAccess access{};               // the administrator only where it founds
  bool has_had_shards = false;           // so releases without shards must not open it
  bool operator==(const Identity&) const = default;
  bool founds() const { return !voters.empty(); }
};

// 122 random bits in the form of a version 4 UUID whose text does not begin with '-'.
Uuid DrawUuid(Rng& rng);
// Never 0, which stands for "not known".
std::uint64_t DrawNonce(Rng& rng);

// One open more, by the process of that nonce.
void BeginLife(Identity& identity, std::uint64_t process_nonce);

// A new cluster of these brokers. kInvalidArgument: none, an id twice or negative, an address
// twice.
Result<FoundingText> Found(std::vector<FoundingBroker> brokers, Rng& rng);
std::string PrintFoundingText(const FoundingText& text);
// kInvalidArgument with the line's number.
Result<FoundingText> ParseFoundingText(std::string_view text);

// The identity of a fresh directory by the text; kNotFound if it does not name the broker.
Result<Identity> IdentityFrom(const FoundingText& text, BrokerId broker);
// Of a directory that joins the cluster of the text: a broker beyond the voters, one that lost its
// disk (`format --replace`), or a new one (`format --add`). `directory` gets the voters' founding
// nonce, if they have one.
Identity JoinerIdentity(const FoundingText& text, BrokerId broker, Uuid directory);

std::string EncodeIdentity(const Identity& identity);
// kCorruption: checksum or form; kUnsupported: a later format version.
Result<Identity> DecodeIdentity(std::string_view text);

// Whether the node file and the directory belong together; kFenced with one line that names both.
Status CheckOwner(const Identity& identity, BrokerId node_id);

}  // namespace kronika::metadata
