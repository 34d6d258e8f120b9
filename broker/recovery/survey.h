// Survey: what one broker holds, as a recovery needs to know it, and its bytes on the admin port.
//
// Pure; any thread. The bytes are never stored, and only the program that made them reads them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/membership/peer_memory.h"
#include "broker/recovery/hold.h"
#include "metadata/image/image.h"
#include "raft/core/types.h"

namespace kronika::broker {

struct LogPoint {
  Term term;
  Index index;
  auto operator<=>(const LogPoint&) const = default;
};

struct SurveyedReplica {
  GroupId group;
  Uuid topic;  // by this broker's metadata; zero for the metadata group
  Incarnation incarnation;
  LogPoint applied;
  // The last durable entry of each term behind `applied`. They may be committed or not.
  std::vector<LogPoint> later = {};
  raft::Membership membership = {};   // as applied
  bool changes = false;               // a later entry names other members
  std::int64_t committed_offset = 0;  // behind those that it knows as committed
  std::int64_t end_offset = 0;        // behind all of its entries
  std::int32_t open_transactions = 0;

  LogPoint last() const { return later.empty() ? applied : later.back(); }
  // Whether this log is known to have that entry; of those before `applied` nothing is known.
  bool Has(LogPoint point) const;
  bool operator==(const SurveyedReplica&) const = default;
};

// Fenced replicas that may be intact, each with the path of its offline data directory.
using OfflineGroups = std::map<GroupId, std::string>;

struct Survey {
  Uuid cluster;
  metadata::BrokerRegistered self;  // with its lives
  Generation generation{1};
  std::optional<Hold> hold = std::nullopt;
  bool settled = false;              // nothing is on its way to the disk or to a state machine
  Term term_max;                     // of all groups that it has heard of
  std::vector<BrokerId> hears = {};  // also those whose hello it does not take
  std::vector<RememberedPeer> remembered = {};
  // With every entry of its metadata log applied. Null, and no replicas: it was not let in yet.
  metadata::ImagePtr image = nullptr;
  std::vector<SurveyedReplica> replicas = {};  // by group, so the metadata group's is the first
  std::vector<GroupId> fenced = {};
  OfflineGroups offline = {};

  BrokerId broker() const { return self.broker; }
  const SurveyedReplica* Find(GroupId group) const;
};

std::string EncodeSurvey(const Survey& survey);
// kCorruption; kUnsupported: of another program.
Result<Survey> DecodeSurvey(Bytes bytes);

// The image of a new generation, on its way to the survivors.
std::string EncodeImage(const metadata::Image& image);
Result<metadata::ImagePtr> DecodeImage(Bytes bytes);

}  // namespace kronika::broker
