// A group of the consumer protocol as its records have it, and what follows from those alone. A
// streams group is the same with a topology, and with tasks in place of partitions.
//
// Plain values and pure functions; any thread. Each field of StoredConsumerGroup is one of Kafka's
// record types. Source: KIP-848; KIP-1251 for the epoch of each partition.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/coordinator/group/state/calls.h"

namespace kronika::broker {

template <class Value>
using ByText = std::map<std::string, Value, std::less<>>;

// What a member has said of itself.
struct MemberDetails {
  struct Classic {
    std::int32_t session_timeout_ms = 0;
    std::vector<GroupProtocol> protocols;  // at least one
    bool operator==(const Classic&) const = default;
  };
  struct Streams {
    std::int32_t topology_epoch = 0;
    std::string process;
    std::optional<UserEndpoint> endpoint = {};
    TextPairs tags = {};
    bool operator==(const Streams&) const = default;
  };
  std::optional<std::string> instance;
  std::optional<std::string> rack;
  std::string client_id;
  std::string client_host;
  SubscribedNames topics;
  std::string pattern;  // empty: none
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::string> assignor;
  std::optional<Classic> classic;  // of a member that speaks the classic protocol
  std::optional<Streams> streams;  // of every member of a streams group
  bool operator==(const MemberDetails&) const = default;
};

// Partitions by topic id and number, each with the member's epoch when it got the partition.
using HeldPartitions = std::map<std::pair<Uuid, std::int32_t>, std::int32_t>;
Assignment WithoutEpochs(const HeldPartitions& held);

// How far a member has come towards its target.
struct MemberProgress {
  // The numbers are stored.
  enum class State : std::int8_t {
    kStable = 0,
    kRevoking = 1,  // it has to release partitions before it gets the next epoch
    kWaiting = 2,   // others still hold partitions of its target
  };
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = -1;
  State state = State::kStable;
  HeldPartitions assigned;
  HeldPartitions revoking;
  bool operator==(const MemberProgress&) const = default;

  bool Reached(std::int32_t target_epoch) const {
    return state == State::kStable && epoch == target_epoch;
  }
};

struct MatchedTopics {
  SubscribedNames topics;
  Index metadata_index;  // of the image that was searched
  std::int64_t timestamp_ms = 0;
};

struct StoredConsumerGroup {
  static constexpr std::int32_t kFirstEpoch = 1;
  struct Head {
    std::int32_t epoch = kFirstEpoch;  // grows whenever a new target is needed
    std::int64_t topics_hash = 0;      // of the ids and partition counts of subscribed topics
    bool ready = false;  // of a streams group: its topics are as its topology needs them
  };
  struct TargetHead {
    std::int32_t epoch = kFirstEpoch;  // the group's, when the targets were computed
    std::int64_t timestamp_ms = 0;
  };
  std::optional<Head> head;
  std::optional<TargetHead> target_head;
  ByText<std::shared_ptr<const MemberDetails>> members;  // by member id, as the next two
  ByText<Assignment> targets;
  ByText<MemberProgress> progress;
  ByText<MatchedTopics> patterns;
  std::shared_ptr<const StreamsTopology> topology;  // null unless it is a streams group

  bool HasRecords() const;
  std::int32_t epoch() const { return head ? head->epoch : kFirstEpoch; }
  std::int32_t target_epoch() const { return target_head ? target_head->epoch : kFirstEpoch; }
  // Null: it is no member.
  const MemberDetails* Find(std::string_view member) const;
  // These give an empty value where there is no record.
  const Assignment& TargetOf(std::string_view member) const;
  const MemberProgress& ProgressOf(std::string_view member) const;
  const SubscribedNames& MatchesOf(std::string_view pattern) const;
};

// As clients are told: Empty, NotReady, Assigning, Reconciling or Stable.
std::string_view StateOf(const StoredConsumerGroup& group);
// The one of `offered` that most members ask for, or else the first. `offered` is not empty.
std::string AssignorOf(const StoredConsumerGroup& group, const std::vector<std::string>& offered);
// By name, pattern or topology, sorted. Nothing: a pattern has not been matched yet.
std::optional<std::vector<std::string>> SubscribedTopics(const StoredConsumerGroup& group);

// kNone, kUnknownMemberId, kUnsupportedVersion, or kStaleMemberEpoch (kIllegalGeneration for a
// classic member). An older epoch will do for partitions that the member has held since then.
KafkaError CheckConsumerCommit(const StoredConsumerGroup& group, const CommitCall& call);
// The same for OffsetFetch, which needs the exact epoch, or no member and a negative epoch.
KafkaError CheckConsumerFetch(const StoredConsumerGroup& group,
                              std::optional<std::string_view> member, std::int32_t epoch);

}  // namespace kronika::broker
