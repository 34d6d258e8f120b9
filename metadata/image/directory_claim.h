// DirectoryClaim: what a process says of the data directory that it runs on, and whether the image
// lets it stand for its broker. Entries of the metadata log are void by this rule, so it may not
// change for the claims that they hold.
//
// Pure; any thread. Source: safety rules A4, A12 and D-8. CheckClaim is the rule for records that
// are applied, CheckLives the whole one for who speaks now: a peer's hello, a registration, and a
// broker that finds itself in the image.
//
//   directory      UUID, from the founding text or `format --replace`
//   format_nonce   drawn by `kronika format`: a directory that is formatted again has another one
//   boot_epoch     counts opens: an older state of the directory has a lower one
//   process_nonce  drawn at start: two processes that opened two copies differ
//   lives          of the directory: a copy lacks what the original lived since, however often it
//                  was started itself
//
// A nonce of 0 is not known: a founder that was not heard of yet, or one from a test.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "metadata/image/image.h"
#include "metadata/image/records.h"

namespace kronika::metadata {

struct DirectoryClaim {
  BrokerId broker = kNoBroker;
  Uuid directory;
  std::uint64_t format_nonce = 0;
  std::uint64_t boot_epoch = 0;
  std::uint64_t process_nonce = 0;
  raft::Lives lives{};   // empty in a stored record, which is judged by its boot epoch alone
  Index metadata_end{};  // how far its metadata log reaches; 0: it has none, or nobody said
};

DirectoryClaim ClaimOf(const BrokerRegistered& registration);

// The command for an operator whose broker cannot use its directory any more; and the same as the
// end of a sentence.
std::string ReplaceCommand(BrokerId broker);
std::string ReplaceAdvice(BrokerId broker);
// Commands for an operator: the first on the new broker's machine, the second on a live broker's.
std::string FormatToAdd(BrokerId broker);
std::string AddCommand(BrokerId broker);
// The same of a directory that takes the place of a lost one.
std::string ReplaceWith(BrokerId broker, const Uuid& directory);
// The sentence for a directory of which a part is gone; `what` is missing.
std::string MissingPart(std::string_view what, BrokerId broker);

// The refusal of a broker that was decommissioned.
std::string DecommissionedText(BrokerId broker);

// The refusal of a directory that another broker has, which may be alive: nothing is to be emptied.
// `format` makes the one that is meant.
std::string OthersDirectoryText(const Uuid& directory, BrokerId owner, std::string_view format);

// The broker has got another directory, and the claim's was a member of the cluster before that.
bool IsReplaced(const Broker& known, const DirectoryClaim& claim);

// kFenced with one line for people. `known` is the image's broker of the same id. If it is
// `alive`, another process has its id by mistake, and the line does not advise to replace it.
Status CheckClaim(const Broker& known, const DirectoryClaim& claim, bool alive = false);

// As CheckClaim; and the directory has to have lived the life that is known, unless that is older
// than all that it remembers: then this image is too old to judge.
Status CheckLives(const Broker& known, const DirectoryClaim& claim, bool alive = false);

// Whether the image has registered this very run of the broker.
bool IsRegistered(const Image& image, const BrokerRegistered& run);

// Whether the image means `replica` in this directory. An image that replays what was before the
// directory became the broker's, or that waits for the replacement's next wish, still names the
// replica that was lost (SAFETY A4).
bool PlacedIn(const Image& image, raft::ReplicaId replica, Uuid directory);

// The replica of the metadata group that an empty directory may take up; not valid() if there is
// none (yet). A founder's own replica is never given away: a directory that asks for it has lost
// it.
raft::ReplicaId MetadataReplicaFor(const Image& image, BrokerId broker, Uuid directory);

}  // namespace kronika::metadata
