// AdminForwarder: changes of the cluster that a client asks for. The client may ask any broker;
// that broker sends the changes to the controller, which checks the caller's rights once more on
// its own image and commits them.
//
// Called on the broker's loop; completions run there, never inside the call, and give one result
// for each change, in the order in which they were asked for. Source: Kafka's CreateTopics,
// DeleteTopics, InitProducerId, ElectLeaders and IncrementalAlterConfigs.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/loop.h"
#include "base/result.h"
#include "broker/model/kafka_error.h"
#include "broker/model/partition_id.h"
#include "broker/model/quorum.h"
#include "metadata/controller/access_changes.h"
#include "metadata/controller/alter_configs.h"
#include "metadata/controller/moves.h"

namespace kronika::broker {

struct TopicSpec {
  std::string name;
  std::int32_t partitions = -1;          // -1 = the broker's default
  std::int16_t replication_factor = -1;  // -1 = the broker's default
  // By partition number; empty = the controller places the replicas. Then both counts are -1.
  std::vector<std::vector<BrokerId>> assignment = {};
  std::vector<std::pair<std::string, std::optional<std::string>>> configs = {};
};

struct CreateTopicsCall {
  std::vector<TopicSpec> topics;
  bool validate_only = false;
  Instant deadline = {};
  metadata::Caller caller = {};
};

struct TopicOutcome {
  KafkaError error = KafkaError::kNone;
  std::string text = {};  // for people, with an error
  std::string name = {};
  Uuid id = {};
  std::int32_t partitions = -1;
  std::int16_t replication_factor = -1;
};

// Either the name or the id is set.
struct TopicRef {
  std::string name = {};
  Uuid id = {};
  metadata::DeleteIntent intent = metadata::DeleteIntent::kDelete;
  std::string new_name = {};  // with kUndoAs
};

struct ElectionOutcome {
  KafkaError error = KafkaError::kNone;
  std::string text = {};  // for people, with an error
};

struct VersionCall {
  std::int32_t version = 0;
  bool validate_only = false;
  Instant deadline = {};
  metadata::Caller caller = {};
};

struct MovesCall {
  std::vector<metadata::MoveRequest> moves;
  bool factor_may_change = true;
  Instant deadline = {};
  metadata::Caller caller = {};
};

struct ConfigsCall {
  std::vector<metadata::AlterRequest> changes;
  bool validate_only = false;
  Instant deadline = {};
  metadata::Caller caller = {};
};

// Of one partition that moves, or one topic or broker whose configs change.
struct ChangeOutcome {
  KafkaError error = KafkaError::kNone;
  std::string text = {};  // for people, with an error
};

struct AccessCall {
  std::vector<metadata::AccessChange> changes;
  Instant deadline = {};
  metadata::Caller caller = {};
};

struct AccessOutcome {
  KafkaError error = KafkaError::kNone;
  std::string text = {};                    // for people, with an error
  std::vector<metadata::Acl> removed = {};  // by a filter
};

struct ProducerIdentity {
  KafkaError error = KafkaError::kNone;
  std::int64_t id = -1;
  std::int16_t epoch = -1;
};

class AdminForwarder {
 public:
  virtual ~AdminForwarder() = default;
  // Completes when the records are applied on this broker and every partition has a leader known
  // here; at the deadline with success if they are committed, else with kRequestTimedOut.
  virtual void CreateTopics(CreateTopicsCall call,
                            std::move_only_function<void(std::vector<TopicOutcome>)> done) = 0;
  // The same for topics that get more partitions: `partitions` is the new number.
  virtual void CreatePartitions(CreateTopicsCall call,
                                std::move_only_function<void(std::vector<TopicOutcome>)> done) = 0;
  virtual void DeleteTopics(std::vector<TopicRef> topics, Instant deadline,
                            const metadata::Caller& caller,
                            std::move_only_function<void(std::vector<TopicOutcome>)> done) = 0;
  // Lets the first replica of each partition's assignment lead it. Completes when all do as far as
  // this broker knows, or cannot; at the deadline with kRequestTimedOut for those that do not yet.
  virtual void ElectPreferred(std::vector<PartitionId> partitions, Instant deadline,
                              std::move_only_function<void(std::vector<ElectionOutcome>)> done) = 0;
  // Raises the cluster's metadata version, or asks whether that can be done. The error names the
  // brokers that are too old.
  virtual void RaiseVersion(VersionCall call, Done<void> done) = 0;
  // Decides where partitions shall be. Completes when that is applied on this broker; the moves
  // themselves go on.
  virtual void MovePartitions(MovesCall call,
                              std::move_only_function<void(std::vector<ChangeOutcome>)> done) = 0;
  // Changes configs, or asks whether that can be done. Completes when they are applied here.
  virtual void AlterConfigs(ConfigsCall call,
                            std::move_only_function<void(std::vector<ChangeOutcome>)> done) = 0;
  // Changes users or ACLs. Completes when that is applied here.
  virtual void ChangeAccess(AccessCall call,
                            std::move_only_function<void(std::vector<AccessOutcome>)> done) = 0;
  // Asks the controller how far the copies of the metadata log are.
  virtual void DescribeQuorum(Instant deadline, const metadata::Caller& caller,
                              Done<Quorum> done) = 0;
  // A fresh producer id with epoch 0, from a block of this broker's.
  virtual void AllocateProducerId(std::move_only_function<void(ProducerIdentity)> done) = 0;
};

}  // namespace kronika::broker
