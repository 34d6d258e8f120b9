// MarkerCalls: both ends of the call that takes a decision's markers to the partitions' leaders.
//
// On the main loop. One call holds one transaction's markers for one broker, so that no
// transaction waits for another one; the calls of a turn share a frame.
// 1. A marker is sent until its partition has it, its topic is deleted, or its coordinator is gone.
// 2. Only an image as new as the transaction proves that a topic is deleted (safety rule T7). A
//    hidden topic is not: it may come back. But a transaction that has waited for hidden topics
//    alone for kHiddenPatience reports them, so that they end (broker/replicas/discards.h).
// 3. A late or repeated call writes nothing, since in the first version its marker would end the
//    producer's next transaction. A leader takes a sender's calls in the order of their numbers
//    only, and only those that are meant for its own epoch. The mailbox keeps that order, and
//    the shard checks the epoch in the turn in which it appends.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "base/rarely.h"
#include "base/scope.h"
#include "broker/coordinator/transaction/any_broker_calls.h"
#include "broker/coordinator/transaction/peer_payloads.h"
#include "broker/model/leadership_view.h"
#include "broker/model/sharded.h"
#include "broker/partition/partition.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class MarkerCalls {
 public:
  static constexpr Duration kHiddenPatience = std::chrono::seconds(30);

  using OnBlocked = std::function<void(const std::vector<metadata::TopicPtr>& hidden,
                                       std::string_view transactional_id)>;
  struct Environment {
    Loop& loop;
    Log& log;
    AnyBrokerCalls& calls;
    const LeadershipView& leadership;
    std::function<metadata::ImagePtr()> image;
    Sharded<Partitions> partitions;
    std::uint64_t process_nonce = 0;
    OnBlocked on_blocked = nullptr;  // repeated every few seconds
  };
  explicit MarkerCalls(Environment environment);

  void Send(MarkerJob job);

 private:
  struct Progress {
    std::set<PartitionId> unmarked;
    std::optional<Instant> next_report = {};  // set while all of those are of hidden topics
  };
  // Some partitions of a job. Each partition is in one attempt at a time.
  struct Attempt {
    std::shared_ptr<const MarkerJob> job;
    std::shared_ptr<Progress> progress;  // of the whole job
    std::vector<PartitionId> partitions;
    int failures = 0;
    Duration patience{};
  };
  void Route(Attempt attempt);
  void Ask(BrokerId leader, Attempt attempt, std::vector<MarkersPayload::Target> targets);
  void OnAnswer(Attempt attempt, const Result<Slice>& answer);
  void Retry(Attempt attempt, KafkaError why);
  void ReportIfBlocked(const Attempt& attempt) const;
  void Write(BrokerId from, const MarkersPayload& payload, Callback<Slice> answer);

  Environment environment_;
  std::uint64_t calls_sent_ = 0;
  // By broker and process. Boot epochs would not do: those of a replaced broker begin anew.
  std::map<std::pair<BrokerId, std::uint64_t>, std::uint64_t> last_taken_;
  Rarely stuck_line_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
