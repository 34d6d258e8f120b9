// Mirror links and mirrored topics, as the metadata holds them, and the records that change them.
//
// Plain values; any thread. All of it needs kVersionOfMirrors. The numbers of the enums are stored.
// Fields() is the layout between brokers (broker/rpc/payload_fields.h). Earlier releases read it,
// so it lacks the members of later metadata versions.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "metadata/acl/acl.h"
#include "metadata/image/quota.h"

namespace kronika::metadata {

// A mirror's terms begin this far above the source's highest leader epoch (safety rule M7).
inline constexpr std::uint64_t kMirrorEpochDistance = 1 << 20;

// RE2 expressions that must match a whole name. An empty `include` selects every name.
struct MirrorFilter {
  std::vector<std::string> include = {};
  std::vector<std::string> exclude = {};
  bool operator==(const MirrorFilter&) const = default;
  static void Fields(auto& io, auto& self) { io(self.include, self.exclude); }
};

enum class LinkState : std::uint8_t {
  kActive = 0,
  kPaused = 1,
  kEnded = 2,  // it copies nothing any more, and only watches for late records
};

// Which of the source's ACLs a link copies (safety rule M15). Earlier releases read it as a flag.
enum class AclScope : std::uint8_t {
  kNone = 0,
  kAll = 1,  // unchanged, with user groups and topic policies: this cluster is a whole standby
  // These two need kVersionOfAclScopes.
  kMirrored = 2,      // narrowed to what the link mirrors
  kMirroredBack = 3,  // the same after a reversal, so this cluster may have the original rules
};

struct MirrorLink {
  std::string name = {};
  Uuid id = {};                             // drawn by the controller
  std::vector<std::string> bootstrap = {};  // each "HOST:PORT"
  std::string source_cluster = {};          // its cluster id
  std::string profile = {};                 // empty: no TLS and no login
  MirrorFilter topics = {};
  MirrorFilter groups = {};
  std::uint64_t bytes_per_second = 0;    // for each broker; 0: unlimited
  std::int16_t replication_factor = -1;  // -1: this cluster's default
  bool copies_offsets = true;
  AclScope acls = AclScope::kAll;
  bool copies_quotas = true;
  LinkState state = LinkState::kActive;
  // Sorted names of topics whose mirror ended before the link did. It never copies them again.
  std::vector<std::string> ended_topics = {};
  // From metadata version 17: TopicMirror::epoch_floor of each of them, which outlasts the topic.
  std::map<std::string, Term> ended_floors = {};
  // From metadata version 17: the switch that may promote it, or has (site_switch.h); 0: none.
  std::uint64_t switch_attempt = 0;
  bool operator==(const MirrorLink&) const = default;
  bool copies_acls() const { return acls != AclScope::kNone; }
  bool narrows_acls() const { return acls > AclScope::kAll; }
  static void Fields(auto& io, auto& self) {
    io(self.name, self.id, self.bootstrap, self.source_cluster, self.profile, self.topics,
       self.groups, self.bytes_per_second, self.replication_factor, self.copies_offsets, self.acls,
       self.copies_quotas, self.state, self.ended_topics);
  }
};

enum class MirrorState : std::uint8_t { kMirroring = 0, kPromoted = 1, kFailedOver = 2 };

// A topic keeps this after its mirror has ended, and after its link is deleted.
struct TopicMirror {
  Uuid link = {};
  Uuid source_topic = {};    // differs from the topic's id if that could not be adopted (M8)
  std::uint32_t period = 1;  // grows each time the topic becomes a mirror
  MirrorState state = MirrorState::kMirroring;
  Term epoch_floor = {};  // the source's epochs stay below it, and this cluster's terms above
  // After a reversal: where each log must end for the copy to begin. Missing partitions: 0.
  std::vector<std::int64_t> begins_at = {};
  // From metadata version 17, in milliseconds since 1970, or -1. While it mirrors after a reversal:
  // when the source began to take writes of its own. After the end: when this cluster did.
  std::int64_t switched_at_ms = -1;
  std::int64_t shared_producer_ids_end = INT64_MAX;  // as in the MirrorEnded that ended it
  bool operator==(const TopicMirror&) const = default;
  static void Fields(auto& io, auto& self) {
    io(self.link, self.source_topic, self.period, self.state, self.epoch_floor, self.begins_at);
  }
};

struct ProducerIdRange {
  std::int64_t first = 0;
  std::int64_t end = 0;
  bool operator==(const ProducerIdRange&) const = default;
  bool Contains(std::int64_t id) const { return id >= first && id < end; }
};

struct MirrorLinkCreated {
  MirrorLink link = {};
  std::int64_t skipped_producer_ids = 0;  // how many; drawn by the controller (M4)
  bool operator==(const MirrorLinkCreated&) const = default;
};

struct MirrorLinkPaused {
  Uuid link = {};
  bool paused = true;
  bool operator==(const MirrorLinkPaused&) const = default;
};

struct MirrorLinkDeleted {
  Uuid link = {};
  bool operator==(const MirrorLinkDeleted&) const = default;
};

// Makes a topic a mirror: in the batch of its TopicCreated, or later for a reversal.
struct MirrorBegun {
  Uuid topic = {};
  TopicMirror mirror = {};
  bool operator==(const MirrorBegun&) const = default;
};

struct MirrorEnded {
  Uuid link = {};
  MirrorState state = MirrorState::kFailedOver;
  std::vector<Uuid> topics = {};  // empty: all of the link's, and the link ends too
  // These three need metadata version 17.
  std::int64_t at_ms = -1;  // since 1970; -1: unknown
  // Of the producer ids that this cluster gave out, the source gave out none from this one on. A
  // promotion keeps their producers (safety rule M4).
  std::int64_t shared_producer_ids_end = INT64_MAX;
  std::uint64_t switch_attempt = 0;  // unless it is 0, the link must have this one
  bool operator==(const MirrorEnded&) const = default;
};

// Adds an ACL that the link then owns, or removes one that it owns (M6).
struct MirrorAclSet {
  Uuid link = {};
  Acl acl = {};
  bool present = true;
  bool operator==(const MirrorAclSet&) const = default;
};

// The same for a quota.
struct MirrorQuotaSet {
  Uuid link = {};
  QuotaSet quota = {};
  bool operator==(const MirrorQuotaSet&) const = default;
};

}  // namespace kronika::metadata
