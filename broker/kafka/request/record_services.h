// RecordServices: all that Produce and Fetch may use of the broker, and all that the gate uses.
// These run on a network loop, too, so nothing here belongs to the main loop alone.
//
// The main loop and each network loop have their own. All of it outlives the dispatcher.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "base/ids.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/not_null.h"
#include "base/precise_clock.h"
#include "broker/kafka/quota/quota_budgets.h"
#include "broker/kafka/request/early_refusals.h"
#include "broker/model/leadership_view.h"
#include "broker/model/metadata_view.h"
#include "broker/model/sharded.h"
#include "broker/net/fetch_memory.h"
#include "metadata/configs/broker_configs.h"

namespace kronika::broker {

class AuditLog;
class RecentRights;
class WaitLists;
struct ShardServices;

// What all sessions of Fetch hold together (records/fetch_session.h). Any thread.
struct FetchSessionTotals {
  std::atomic<std::int32_t> last_id = 0;
  std::atomic<std::size_t> sessions = 0;
  std::atomic<std::size_t> partitions = 0;
  std::atomic<std::size_t> further_topics = 0;  // after the first of each session
};

// Each loop gets a copy, so a member is a value or safe on any thread.
struct CommonServices {
  BrokerId broker = kNoBroker;
  NotNull<Log> log;
  metadata::BrokerSettings settings = {};
  net::FetchBudget fetch_memory = net::FetchBudget(SIZE_MAX);
  std::shared_ptr<EarlyRefusals> early_refusals = std::make_shared<EarlyRefusals>();
  std::shared_ptr<FetchSessionTotals> fetch_sessions = std::make_shared<FetchSessionTotals>();
  std::shared_ptr<Locked<QuotaBudgets>> quota_budgets = std::make_shared<Locked<QuotaBudgets>>();
  std::function<Instant()> precise_now = &PreciseNow;  // read only under a request_percentage
};

// Each member belongs to `loop`.
struct RecordServices : CommonServices {
  NotNull<Loop> loop;
  NotNull<const MetadataView> metadata;
  NotNull<const LeadershipView> leadership;
  Sharded<ShardServices> shards;
  NotNull<WaitLists> wait_lists;
  NotNull<AuditLog> audit;
  NotNull<RecentRights> recent_rights;
};

}  // namespace kronika::broker
