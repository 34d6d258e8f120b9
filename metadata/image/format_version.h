// Metadata versions: what a cluster writes to its metadata log is known to each of its brokers.
//
//   version = 1 ──▶ programs are upgraded, one broker at a time ──▶ all know 2 ──▶ an operator
//   raises it ──▶ records and rules of version 2
//
// Pure functions; any thread. A broker that meets a later version than it knows ends with a clear
// line: to go on without a decision would make its image differ from everybody else's.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

// Superseded wishes keep their replicas in the image until the group is done with them, and
// partitions can be moved (decision 0013).
inline constexpr std::uint32_t kVersionOfMoves = 2;
// Brokers can be added and taken out, and who votes on the metadata changes with them.
inline constexpr std::uint32_t kVersionOfGrowth = 2;

// Partitions have control entries that move the start of their logs.
inline constexpr std::uint32_t kVersionOfLogStarts = 2;

// Topics can get more partitions.
inline constexpr std::uint32_t kVersionOfPartitions = 2;

// There are users, ACLs and a rights mode; forwarded calls and batches name who asked.
inline constexpr std::uint32_t kVersionOfRights = 3;

// Logs hold transactional batches and markers, and manifests the transactions of their partitions.
inline constexpr std::uint32_t kVersionOfTransactions = 4;
// __consumer_offsets holds the records of consumer groups (KIP-848).
inline constexpr std::uint32_t kVersionOfConsumerGroups = 4;

// A deleted topic stays for a while, and can be brought back.
inline constexpr std::uint32_t kVersionOfUndelete = 5;
// Partitions take the batches of a backup at their own offsets.
inline constexpr std::uint32_t kVersionOfRestore = 5;

// A deletion raises the epoch floor of the topic's name, not that of the cluster.
inline constexpr std::uint32_t kVersionOfNameFloors = 6;
// A hidden topic stays when its name is taken, and can come back under another one.
inline constexpr std::uint32_t kVersionOfUndeleteAs = 6;
// Founders get replicas before their first start, and topics note a default number of replicas.
inline constexpr std::uint32_t kVersionOfLateFounders = 6;

// Terms have identities, which checkpoints and installs keep.
inline constexpr std::uint32_t kVersionOfTermIdentities = 7;
// An install may bring only what a replica lacks, and keeps its progress on disk.
inline constexpr std::uint32_t kVersionOfPartialInstalls = 7;
// The store keeps how far the scrubber is, the differences that it found, and which peers are held.
inline constexpr std::uint32_t kVersionOfScrubRecords = 7;

// The journal may hold references to batches in segments, in place of their bytes.
inline constexpr std::uint32_t kVersionOfReferences = 8;

// The cluster has a balance mode, wishes have reasons, and partitions pins and learners.
inline constexpr std::uint32_t kVersionOfBalance = 9;

// Groups have configs.
inline constexpr std::uint32_t kVersionOfGroupConfigs = 10;
// Users, client ids and addresses have quotas.
inline constexpr std::uint32_t kVersionOfQuotas = 10;

// Partitions have share entries, and their manifests the state of share groups. __consumer_offsets
// holds these groups' records, and groups and topics may have their configs.
inline constexpr std::uint32_t kVersionOfShareGroups = 11;

// Partitions have entries that commit uploads, and their manifests a catalog. The metadata has the
// bucket's owner marks, and the folders that topics adopted or released.
inline constexpr std::uint32_t kVersionOfTiering = 12;

// An entry can replace a partition's catalog, after lost objects were uploaded again.
inline constexpr std::uint32_t kVersionOfCatalogRepairs = 13;
// The store keeps the last reading of the wall clock, and how long that clock stays in doubt.
inline constexpr std::uint32_t kVersionOfClockRecords = 13;
// Brokers can be cordoned, and repairs exempted from the replication throttles.
inline constexpr std::uint32_t kVersionOfCordons = 13;
// Leaders can be asked for the parts of a share group's lag.
inline constexpr std::uint32_t kVersionOfLagParts = 13;

// A broker may have the id 0 (decision 0069).
inline constexpr std::uint32_t kVersionOfBrokerZero = 14;
// Topics can be mirrored from another cluster.
inline constexpr std::uint32_t kVersionOfMirrors = 14;

// Leaders know the conditional append, the schema registry's topic is protected, and topics can
// validate records against schemas (decision 0072).
inline constexpr std::uint32_t kVersionOfSchemas = 15;
// Deleted topics whose ids are marked as this cluster's are not remembered.
inline constexpr std::uint32_t kVersionOfMarkedTopicIds = 15;

// Coordinators know the records of streams groups, and groups can have streams.* configs.
inline constexpr std::uint32_t kVersionOfStreamsGroups = 16;
// There are subscriptions to the metrics of clients (decision 0078).
inline constexpr std::uint32_t kVersionOfTelemetry = 16;
// There are delegation tokens (decision 0079).
inline constexpr std::uint32_t kVersionOfDelegationTokens = 16;

// Each batch of the local store leaves a receipt, by which a start notices a lost one.
inline constexpr std::uint32_t kVersionOfReceipts = 17;
// Abandoned and partly ended mirror links leave an event, and transactional ids store the count.
inline constexpr std::uint32_t kVersionOfLinkEvents = 17;
// A link can adopt ACLs and quotas, and remove the group offsets that it has copied. A forwarded
// promotion can accept losses.
inline constexpr std::uint32_t kVersionOfMirrorComparisons = 17;
// A cluster can hand its applications over to its mirror (site_switch.h).
inline constexpr std::uint32_t kVersionOfSiteSwitches = 17;
// The registry serves the subjects of named contexts, and finds a JSON Schema under any spelling of
// its numbers.
inline constexpr std::uint32_t kVersionOfContexts = 17;
// Topics can be protected, and the cluster can have topic policies (decision 0096).
inline constexpr std::uint32_t kVersionOfGuardRails = 17;
// Brokers may have shards, with their journals and links. The group ids of new partitions need
// only rise.
inline constexpr std::uint32_t kVersionOfShards = 17;
// Brokers may have replicas in further data directories, and register those.
inline constexpr std::uint32_t kVersionOfDataDirs = 17;
// ACLs may have address ranges, users have groups, and forwarded calls name those of a token.
inline constexpr std::uint32_t kVersionOfUserGroups = 17;
// There are the configs against a lockout and for keeping sessions (acl.h).
inline constexpr std::uint32_t kVersionOfAccessConfigs = 17;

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

// Whether the cluster's version allows a new broker this id. kUnsupported with the way out.
Status CheckIdSupported(const Image& image, BrokerId broker);

}  // namespace kronika::metadata
