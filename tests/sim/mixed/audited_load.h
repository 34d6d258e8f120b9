// AuditedLoad: topics of one partition with a ledger each, their writers, one reader, and the
// requests of their operator.
//
// One thread. These clients have a loop and wires of their own: no fault cuts them off from a
// broker, so only the cluster can hold them up, and they go on when the other clients are stopped.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "proto/kafka/delete_topics.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "tests/sim/clients/cluster_caller.h"
#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/mixed/ledger.h"

namespace kronika::sim {

inline constexpr const char* kKeptTopic = "kept";      // nothing of it may ever go; the reader's
inline constexpr const char* kPolicyTopic = "policy";  // its cleanup.policy changes
inline constexpr const char* kLimitsTopic = "limits";  // its limits of retention change

// An empty value removes the config. Requests view these texts, so they are literals.
using ConfigTexts = std::map<std::string_view, std::string_view>;
enum class ConfigOwner : std::int8_t { kTopic = 2, kGroup = 32, kBrokers = 4, kSubscription = 16 };

Call<kafka::DeleteTopicsRequest> DeleteTopicCall(const char* topic);
Call<kafka::IncrementalAlterConfigsRequest> SetConfigsCall(ConfigOwner owner, const char* name,
                                                           const ConfigTexts& configs);

class AuditedLoad {
 public:
  using Then = std::function<void()>;
  // The number of successes, by what a client does ("read" or "write") and its topic.
  using Progress = std::map<std::pair<std::string_view, std::string_view>, std::uint64_t>;

  explicit AuditedLoad(SimCluster& cluster);
  // Kills the brokers, whose connections refer to the wires.
  ~AuditedLoad();

  // These three run the cluster until the request has succeeded.
  void CreateTopic(const char* topic, const ConfigTexts& configs);
  void DeleteTopic(const char* topic);
  void AwaitConfigs(ConfigOwner owner, const char* name, const ConfigTexts& configs);
  // These two repeat it in the background.
  void SetConfigs(ConfigOwner owner, const char* name, const ConfigTexts& configs,
                  const Then& then);
  void RaiseMetadataVersion();

  // Gives the topic a ledger.
  void StartWriter(const char* topic);
  // Runs the cluster until its last write has ended.
  void StopWriter(std::string_view topic);
  void StartReader() { Read(); }
  // The reader goes back for one fetch, and then follows the end of the log again.
  void Seek(std::int64_t offset) { sought_ = offset; }
  bool seeks() const { return sought_.has_value(); }

  ClientWorld& world() { return world_; }
  std::map<std::string_view, Ledger>& ledgers() { return ledgers_; }
  // Of the clients that are at work.
  const Progress& progress() const { return progress_; }

 private:
  // `as_well` is an error which says that an earlier attempt has succeeded.
  template <class Request>
  void Insist(const Call<Request>& call, const Then& then,
              kafka::KafkaError as_well = kafka::KafkaError::kNone);
  void AwaitRequest(const char* subject, const std::function<void(const Then&)>& send);
  void Write(SimCaller& writer, const char* topic);
  void Read();

  SimCluster& cluster_;
  SimLoop loop_{cluster_.scheduler()};
  SeededRng rng_{cluster_.rng().Next()};
  SimWires wires_{loop_, rng_, [this](BrokerId id) { return cluster_.PortOf(id); }};
  ClientWorld world_;
  SimCaller operator_{world_, "audited-operator"};
  SimCaller reader_{world_, "audited-reader"};
  std::deque<SimCaller> writers_;
  std::set<std::string_view> written_topics_;
  std::map<std::string_view, Ledger> ledgers_;
  Progress progress_;
  std::optional<std::int64_t> sought_;
};

}  // namespace kronika::sim
