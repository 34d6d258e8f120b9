// QueueOperator: makes the topics of queues, sets configs, deletes old
// records, and resets and deletes share groups. Each request is repeated until it is taken.
//
// One thread, on the clients' loop. It is destroyed only when that loop runs no more.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>

#include "tests/sim/clients/cluster_caller.h"
#include "tests/sim/queues/queue_oracle.h"

namespace kronika::sim {

// One partition, whose records may have delivery times.
inline constexpr const char* kTimedTopic = "qd";
inline constexpr const char* kDeadLetterTopic = "dlq.q";
inline constexpr std::int32_t kDeadLetterPartitions = 2;

class QueueOperator {
 public:
  using Then = std::function<void()>;

  QueueOperator(ClientWorld& world, QueueOracle& oracle)
      : world_(world), oracle_(oracle), caller_(world, "queue-operator") {}

  // `then` runs when the topics have their configs.
  void Prepare(const Then& then);
  // `then` runs when every broker knows them.
  void Configure(const ShareGroupPlan& group, const Then& then);
  // Resets or deletes a group that has only this queue and no members, or soon none.
  void BeginPass(Queue& queue, const Then& then);
  // Once.
  void DeleteRecords(const TransactionalLog& log, const Then& then);
  const std::string& last_failure() const { return caller_.last_failure(); }

 private:
  using Configs = std::map<std::string, std::string>;

  // `as_well` is an error that says that it is done.
  template <class Request>
  void Insist(Call<Request> call, const Then& then,
              kafka::KafkaError as_well = kafka::KafkaError::kNone);
  void CreateTopic(const char* name, std::int32_t partitions, const Then& then);
  void SetConfigs(std::int8_t resource_type, std::string_view name, Configs configs,
                  const Then& then);
  void AwaitConfigs(const std::string& group, const Then& then);

  ClientWorld& world_;
  QueueOracle& oracle_;
  SimCaller caller_;
  std::deque<Configs> configs_;  // which requests view
};

}  // namespace kronika::sim
