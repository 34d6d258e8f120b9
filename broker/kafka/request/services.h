// Services: everything that the Kafka handlers use of the broker. Handlers keep no state of their
// own.
//
// On the main loop. Produce and Fetch get only its RecordServices, since they run on other loops,
// too. All of it outlives the dispatcher.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/crypto/secret.h"
#include "broker/kafka/request/record_services.h"
#include "broker/model/data_dir.h"
#include "broker/model/health_warning.h"
#include "broker/partition/partition.h"
#include "broker/rpc/admin_forwarder.h"
#include "metadata/acl/login_methods.h"
#include "metadata/configs/config_definition.h"
#include "metadata/image/image.h"
#include "raft/snapshot/catch_up.h"

namespace kronika::broker {

class TopicCreator;
class GroupCoordinator;
class ShareCalls;
class ShareSessions;
class TransactionConfirmer;
class Transactions;

// Each returns the pause until its next call, or nothing when it has answered.
using AnswerSteps = std::deque<std::move_only_function<std::optional<Duration>()>>;

struct Services : RecordServices {
  AdminForwarder* admin = nullptr;
  TopicCreator* creator = nullptr;
  GroupCoordinator* groups = nullptr;
  Transactions* transactions = nullptr;
  TransactionConfirmer* confirmer = nullptr;
  ShareCalls* share_calls = nullptr;
  ShareSessions* share_sessions = nullptr;
  // The next steps of Metadata answers that take more than one; only the first goes on.
  std::shared_ptr<AnswerSteps> large_answers = std::make_shared<AnswerSteps>();
  std::function<std::vector<DataDirReport>()> data_dirs = nullptr;  // the first one first
  // For a partition folder that is not here yet.
  std::function<void(const std::string&, DataDirId)> prefer_data_dir = nullptr;
  // Summed over the shards. The callback may run inside the call.
  std::function<void(std::move_only_function<void(std::vector<raft::CatchUp>)>)> catch_ups = {};
  metadata::LoginMethods logins = {};
  metadata::ConfigMap topic_defaults = {};
  metadata::ConfigMap broker_configs = {};
  metadata::ConfigMap node_configs = {};  // see api/node_configs.h
  // How long ago the image was last known to be level with the metadata leader's; nothing: never
  // since this broker started.
  std::function<std::optional<Duration>()> metadata_age = nullptr;
  // As AppliedInquiry::Await().
  std::function<void(Duration, Callback<void>)> await_applied = [](Duration, Callback<void> done) {
    done({});
  };
  // Of this broker's replicas, as the shards last reported (shard/exchange.h).
  std::function<std::size_t()> replicas_differing = [] { return 0; };
  std::function<std::size_t()> replicas_damaged = [] { return 0; };
  // Whether that broker has said that it holds itself, as it has another history than the cluster.
  std::function<bool(BrokerId)> is_held = [](BrokerId) { return false; };
  // Whether it is younger than that, which is at most NewGroups::kAgeMax.
  std::function<bool(GroupId, Duration)> is_new_group = [](GroupId, Duration) { return false; };
  std::function<HealthWarnings()> health_warnings = [] { return HealthWarnings(); };
  std::function<void(LogLevel)> set_log_level = [](LogLevel) {};  // of `log`
  std::size_t telemetry_memory_bytes = 32 << 20;                  // see clients/client_telemetry.h
  Secret token_secret = {};  // empty: delegation tokens are disabled
  std::function<std::int64_t()> agreed_wall_ms = [] { return 0; };  // of the brokers
};

}  // namespace kronika::broker
