// Metadata versions: what a cluster writes to its metadata log is known to each of its brokers.
//
//   version 17 ──▶ programs are upgraded, one broker at a time ──▶ all know 18 ──▶ an operator
//   raises it ──▶ records and rules of version 18
//
// Pure functions; any thread. A broker that meets a later version than it knows ends with a clear
// line: to go on without a decision would make its image differ from everybody else's.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

// The versions up to 17 only say how a stored entry is applied; no cluster serves below 17
// (migration.h). Decision 0013 lists all that each one brought.

// The image keeps the replicas of a superseded reassignment until the group is done with them.
inline constexpr std::uint32_t kVersionOfMoves = 2;
// Retention deletes records, except in the topics that exist by then.
inline constexpr std::uint32_t kVersionOfLogStarts = 2;
// There are users, ACLs and a rights mode, and batches name who asked.
inline constexpr std::uint32_t kVersionOfRights = 3;
// A deleted topic stays for a while, and can be brought back.
inline constexpr std::uint32_t kVersionOfUndelete = 5;
// A deletion raises the epoch floor of the topic's name, not that of the cluster.
inline constexpr std::uint32_t kVersionOfNameFloors = 6;
// A hidden topic stays when its name is taken, and can come back under another one.
inline constexpr std::uint32_t kVersionOfUndeleteAs = 6;
// Topics note that they have the default number of replicas.
inline constexpr std::uint32_t kVersionOfLateFounders = 6;
// The cluster has a balance mode, reassignments have reasons, and partitions pins and learners.
inline constexpr std::uint32_t kVersionOfBalance = 9;
inline constexpr std::uint32_t kVersionOfGroupConfigs = 10;
inline constexpr std::uint32_t kVersionOfQuotas = 10;
// The metadata has the bucket's owner marks, and the folders that topics adopted or released.
inline constexpr std::uint32_t kVersionOfTiering = 12;
inline constexpr std::uint32_t kVersionOfMirrors = 14;
// Deleted topics whose ids are marked as this cluster's are not remembered.
inline constexpr std::uint32_t kVersionOfMarkedTopicIds = 15;
inline constexpr std::uint32_t kVersionOfTelemetry = 16;
inline constexpr std::uint32_t kVersionOfDelegationTokens = 16;
// Abandoned and partly ended mirror links leave an event, and transactional ids store the count.
inline constexpr std::uint32_t kVersionOfLinkEvents = 17;
// A link can adopt ACLs and quotas, and remove the group offsets that it has copied.
inline constexpr std::uint32_t kVersionOfMirrorComparisons = 17;
inline constexpr std::uint32_t kVersionOfSiteSwitches = 17;
// The group ids of new partitions need only rise.
inline constexpr std::uint32_t kVersionOfShards = 17;

// The features of version 18, which a cluster uses only once an operator has raised its version.

// Topics can have max.decompressed.message.bytes.
inline constexpr std::uint32_t kVersionOfRecordLimits = 18;

// A recovery records where it has continued each log (truncations.h).
inline constexpr std::uint32_t kVersionOfTruncations = 18;

// A mirror link can narrow the ACLs that it copies (mirror.h).
inline constexpr std::uint32_t kVersionOfAclScopes = 18;

// kUnsupported: this program does not know `version`, which the cluster runs.
Status CheckFormatVersion(std::uint32_t version);

// A broker that says hello knows `known`. kUnsupported: too little for this cluster.
Status CheckKnownVersion(const Image& image, BrokerId broker, std::uint32_t known);

// Whether what came with `needed` may be decided. kUnsupported with the way out.
Status NeedsFormatVersion(const Image& image, std::uint32_t needed);

}  // namespace kronika::metadata
