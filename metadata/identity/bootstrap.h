// Bootstrap decides how a broker with an empty data directory gets its identity from a list of
// voters: by founding a cluster with them, or by asking to join the one that they have.
//
// Each empty directory stores a random *token*. A founding's *nonce* is a hash of the settings and
// of all voters' tokens, and determines the founding text. Brokers keep asking each voter for its
// hello, which has its stored record or, once it is formatted, its directory's UUID.
//
// Pure; any thread. Source: safety rule A12, decision 0068.
// 1. A voter records a nonce only when every voter has answered that it is empty.
// 2. It formats when that nonce is every voter's newest, or when a formatted broker has a nonce
//    that it recorded.
// 3. An emptied directory draws a new token, so it never gets its former identity.
// The caller passes only answers to this process's own questions, and each voter's in order.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "metadata/identity/identity.h"
#include "raft/wire/peer_hello.h"

namespace kronika::metadata {

// A Kafka UUID is taken as it is; any other text is hashed. Zero for an empty text.
Uuid ClusterIdFromText(std::string_view text);

struct BootstrapPlan {
  BrokerId self = kNoBroker;
  std::vector<FoundingBroker> voters;
  Uuid cluster;  // zero: any id
  FoundingAccess access;
};

struct BootstrapRecord {
  std::string settings;  // what all voters must agree on, in one readable line
  std::uint64_t token = 0;
  std::vector<std::uint64_t> nonces;  // the newest is last

  std::string Encode() const;
  static std::optional<BootstrapRecord> Decode(std::string_view text);
};

struct BootstrapWait {
  std::string reason;
};
// Wait for answers; store this record and call OnStored(); format with this identity; or give up.
using BootstrapStep = std::variant<BootstrapWait, BootstrapRecord, Identity, Error>;

class Bootstrap {
 public:
  // `found` is the directory's record, if it has one. `rng` must outlive this object.
  Bootstrap(BootstrapPlan plan, const std::optional<BootstrapRecord>& found, Rng& rng);

  BootstrapStep NextStep();
  // The record is durable.
  void OnStored(BootstrapRecord record);
  // This broker's question and answer. Not to be sent before the first OnStored().
  raft::PeerHello Hello() const;
  void OnAnswer(const raft::PeerHello& answer);

 private:
  // None while no voter is known to be formatted.
  std::optional<BootstrapStep> FollowExistingCluster();
  BootstrapStep AgreeWithVoters();
  BootstrapStep FormatAsFounder(std::uint64_t nonce);
  BootstrapStep FormatToJoin(const raft::PeerHello& member);

  BootstrapPlan plan_;
  Rng& rng_;
  const std::uint64_t process_nonce_;
  BootstrapRecord record_;
  bool stored_ = false;
  std::map<BrokerId, raft::PeerHello> answers_;  // the newest of each other voter
};

}  // namespace kronika::metadata
