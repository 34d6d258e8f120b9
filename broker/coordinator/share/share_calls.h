// ShareCalls: both ends of the calls between a share group's coordinator and the partitions'
// leaders (safety rule Q10).
//
// On the main loop. A call holds one group's partitions at one broker, whose shards answer for
// their own (shard_share_calls.h).
// 1. An opening is not retried here: the next fetch does that.
// 2. A reset or deletion is sent until its partition has it or refuses it for good, its topic is
//    deleted, or its order has expired. Epochs make late and repeated calls harmless.
// 3. Only an image as new as the order proves that a topic is deleted. A hidden topic is not: it
//    may come back.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/rarely.h"
#include "base/scope.h"
#include "broker/coordinator/share/share_payloads.h"
#include "broker/coordinator/transaction/any_broker_calls.h"
#include "broker/model/leadership_view.h"
#include "broker/model/sharded.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class GroupCoordinator;
class ShardShareCalls;

class ShareCalls {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    AnyBrokerCalls& calls;
    const LeadershipView& leadership;
    std::function<metadata::ImagePtr()> image;
    Sharded<ShardShareCalls> shards;
    GroupCoordinator& groups;  // its orders are sent from now on
  };
  explicit ShareCalls(Environment environment);

  // Asks the group's coordinator, on whichever broker. `done` runs once, within seconds and never
  // inside the call.
  void Open(const std::string& group, PartitionId partition, ShareOpeningDone done);

  // Asks the leaders. `done` runs once, within seconds and never inside the call. A partition that
  // has not answered by then has an error.
  using Described = std::move_only_function<void(const std::vector<ShareProgress>&)>;
  void Describe(ShareQuestion question, Described done);

 private:
  struct Opening {
    ShareQuestion question;
    std::vector<ShareOpeningDone> askers = {};
    void Finish(const Result<Slice>& answer);
  };
  // A question to leaders, with the answers so far.
  struct Survey {
    CallKind kind = rpc::DescribeShares::kKind;
    ShareQuestion question;
    Index metadata_index = {};
    std::weak_ptr<ShareOrder> order = {};  // of kChangeShares
    Described done = nullptr;              // null once it has run
    std::vector<ShareProgress> results = {};
    std::size_t missing = 0;

    bool wanted() const { return done && (kind == rpc::DescribeShares::kKind || !order.expired()); }
    void Finish();
  };
  // Some targets of a survey. Each is in one attempt at a time.
  struct Attempt {
    std::shared_ptr<Survey> survey;
    std::vector<std::size_t> targets = {};
    int failures = 0;
  };

  void AskForOpening(Opening opening);
  void ServeOpening(ShareQuestion question, Callback<Slice> answer);

  void Send(const std::weak_ptr<ShareOrder>& order, Thunk done);
  void Start(const std::shared_ptr<Survey>& survey);
  void Route(Attempt attempt);
  void AskLeader(BrokerId leader, Attempt attempt);
  void OnAnswer(Attempt attempt, const Result<Slice>& answer);
  void Retry(Attempt attempt);
  void ServeAsLeader(CallKind kind, const ShareQuestion& question, Callback<Slice> answer);

  Environment environment_;
  std::map<std::string, std::vector<Opening>> unsent_;  // of this turn, by group
  Rarely stuck_line_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
