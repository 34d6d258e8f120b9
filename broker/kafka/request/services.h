// Services: everything that the Kafka handlers use of the broker. Handlers keep no state of their
// own.
//
// On the main loop. A network loop has its own, with only the members that Produce and Fetch use
// (network/network_loop.cc). All of it outlives the dispatcher.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/crypto/secret.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/precise_clock.h"
#include "broker/kafka/quota/quota_budgets.h"
#include "broker/model/data_dir.h"
#include "broker/model/health_warning.h"
#include "broker/model/leadership_view.h"
#include "broker/model/metadata_view.h"
#include "broker/model/sharded.h"
#include "broker/partition/partition.h"
#include "broker/rpc/admin_forwarder.h"
#include "metadata/acl/login_methods.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/configs/config_definition.h"
#include "metadata/image/image.h"
#include "raft/snapshot/catch_up.h"

namespace kronika::broker {

class AuditLog;
class RecentRights;
class TopicCreator;
class GroupCoordinator;
class ShareCalls;
class ShareSessions;
class TransactionConfirmer;
class Transactions;
class WaitLists;
struct ShardServices;

// What all sessions of Fetch hold together (records/fetch_session.h). Any thread.
struct FetchSessionTotals {
  std::atomic<std::int32_t> last_id = 0;
  std::atomic<std::size_t> sessions = 0;
  std::atomic<std::size_t> partitions = 0;
  std::atomic<std::size_t> further_topics = 0;  // after the first of each session
};

// Each returns the pause until its next call, or nothing when it has answered.
using AnswerSteps = std::deque<std::move_only_function<std::optional<Duration>()>>;

struct Services {
  BrokerId broker = kNoBroker;
  Loop* loop = nullptr;
  Log* log = nullptr;
  const MetadataView* metadata = nullptr;
  const LeadershipView* leadership = nullptr;
  Sharded<ShardServices> shards = {};
  WaitLists* wait_lists = nullptr;
  AdminForwarder* admin = nullptr;
  TopicCreator* creator = nullptr;
  GroupCoordinator* groups = nullptr;
  Transactions* transactions = nullptr;
  TransactionConfirmer* confirmer = nullptr;
  ShareCalls* share_calls = nullptr;
  ShareSessions* share_sessions = nullptr;
  std::shared_ptr<FetchSessionTotals> fetch_sessions = std::make_shared<FetchSessionTotals>();
  std::shared_ptr<Locked<QuotaBudgets>> quota_budgets = std::make_shared<Locked<QuotaBudgets>>();
  // The next steps of Metadata answers that take more than one; only the first goes on.
  std::shared_ptr<AnswerSteps> large_answers = std::make_shared<AnswerSteps>();
  std::function<std::vector<DataDirReport>()> data_dirs = nullptr;  // the first one first
  // For a partition folder that is not here yet.
  std::function<void(const std::string&, DataDirId)> prefer_data_dir = nullptr;
  // Summed over the shards. The callback may run inside the call.
  std::function<void(std::move_only_function<void(std::vector<raft::CatchUp>)>)> catch_ups = {};
  metadata::BrokerSettings settings = {};
  metadata::LoginMethods logins = {};
  metadata::ConfigMap topic_defaults = {};
  metadata::ConfigMap broker_configs = {};
  metadata::ConfigMap node_configs = {};  // see api/node_configs.h
  AuditLog* audit = nullptr;
  RecentRights* recent_rights = nullptr;
  // How long ago the image was last known to be level with the metadata leader's; nothing: never
  // since this broker started.
  std::function<std::optional<Duration>()> metadata_age = nullptr;
  // Of this broker's replicas, as the shards last reported (shard/exchange.h).
  std::function<std::size_t()> replicas_differing = [] { return 0; };
  std::function<std::size_t()> replicas_damaged = [] { return 0; };
  // Whether that broker has said that it holds itself, as it has another history than the cluster.
  std::function<bool(BrokerId)> is_held = [](BrokerId) { return false; };
  // Whether it is younger than that, which is at most NewGroups::kAgeMax.
  std::function<bool(GroupId, Duration)> is_new_group = [](GroupId, Duration) { return false; };
  std::function<HealthWarnings()> health_warnings = [] { return HealthWarnings(); };
  std::function<void(LogLevel)> set_log_level = [](LogLevel) {};  // of `log`
  std::function<Instant()> precise_now = &PreciseNow;  // read only under a request_percentage
  std::size_t fetch_memory_bytes = SIZE_MAX;           // of this loop; see net/fetch_memory.h
  std::size_t telemetry_memory_bytes = 32 << 20;       // see clients/client_telemetry.h
  Secret token_secret = {};                            // empty: delegation tokens are disabled
  std::function<std::int64_t()> agreed_wall_ms = [] { return 0; };  // of the brokers
};

}  // namespace kronika::broker
