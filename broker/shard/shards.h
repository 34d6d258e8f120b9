// Shards: the main loop's side of a broker's shards. It owns them and their mailboxes, sends them
// the images and the broker's state, and keeps the status that each has last sent.
//
// On the main loop.
// 1. A further shard that has sent no status for 5 s is *silent*. Its questions fail until it is
//    heard again, so no request or report waits for it. After minutes the broker ends.
// 2. The image is captured only while no shard is behind, so the store never has an image whose
//    creations and removals are not in the journals (SAFETY A3).
#pragma once

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "broker/kafka/network/network_loops.h"
#include "broker/model/loop_silence.h"
#include "broker/model/sharded.h"
#include "broker/partition/waiting/replica_watches.h"
#include "broker/shard/journal_set.h"
#include "broker/shard/shard.h"

namespace kronika::broker {

class Shards {
 public:
  static constexpr Duration kExchangePeriod = std::chrono::milliseconds(100);
  static constexpr Duration kExchangePeriodAtRest = std::chrono::milliseconds(500);

  struct Environment {
    BrokerSeams seams;
    Loop& running;       // ends with the last checkpoint
    ShardConfig config;  // as for a broker without further shards
    std::function<metadata::ImagePtr()> image;
    std::function<MainState()> state;
    std::function<std::set<BrokerId>()> live_brokers;
    std::function<void(const Error&)> on_disk_failure;
  };

  explicit Shards(Environment environment) : environment_(std::move(environment)) {}

  // Once, as the first step of a start. Before it there are none, and all() is empty.
  Status Make(const JournalSet& set);

  const Sharded<Shard>& all() const { return all_; }
  // Without the main one.
  std::size_t further() const { return map_.size() - 1; }
  Sharded<Partitions> partitions() const;
  // For the start, the metadata group and the internal topics. All else goes through all().
  Shard& main_shard() { return *members_.front().shard; }
  WaitLists& wait_lists() { return wait_lists_; }
  NetworkLoops& network() { return network_; }
  const SharedLimits& limits() const { return limits_; }
  const std::shared_ptr<FolderOwners>& folders() const { return folders_; }

  // By shard.
  const std::vector<ShardStatus>& statuses() const { return statuses_; }
  bool Any(bool ShardStatus::* flag) const { return std::ranges::any_of(statuses_, flag); }
  std::size_t Sum(std::size_t ShardStatus::* count) const {
    std::size_t sum = 0;
    for (const ShardStatus& status : statuses_) sum += status.*count;
    return sum;
  }
  // Zero unless that shard is silent.
  Duration SilenceOf(ShardId shard) const;

  // These three are for that shard's MainParts. The mailbox is its own end.
  Mailbox& MailboxOf(ShardId shard) { return *members_[shard].ends.second; }
  Remote<ShardStatus> StatusOf(ShardId shard);
  FolderTable::OnRetired FolderReleaseOf(ShardId shard);
  // For the simulator, whose loops share one thread.
  Shard& Inspect(ShardId shard) const { return *members_[shard].shard; }

  // Begins the periodic exchange, once the shards have been asked to start.
  void Start();
  // Before anything else on this loop acts on the image, so that no request overtakes it.
  void OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta);
  // A newer state than was known, for the shard that may have a replica of its group.
  void OnLeaderState(const raft::LeaderState& state);
  // Sends the broker's state now, ahead of all later messages. After an image, the network loops
  // learn of that here.
  void PublishState();
  // The main shard has recovered replicas that only an image of that index explains. Until then
  // its journal is all that says whose they are (replicas/start/start_plan.h).
  void AwaitImage(Index index) { awaited_index_ = index; }
  bool AreBehind() const;
  // One that is behind is silent, so that may last.
  bool IsSilentAndBehind() const;
  // Up to where the journals have what the records ask for.
  Index JournaledIndex() const;

  // A checkpoint that fails is logged; the next start then replays more.
  void TakeLastCheckpoints(Thunk done);
  void Close(Done<void> done);
  // Before the parts of the main loop are destroyed, and after the further shards' loops have
  // stopped. No message runs afterwards.
  void Abandon();

 private:
  struct Member {
    Mailbox::Ends ends;  // the main loop's, and the shard's
    std::unique_ptr<Shard> shard;
    LoopSilence silence = LoopSilence(kExchangePeriod);
    Duration unasked = {};  // since the last exchange
    // For each image that it has yet to journal, the index of the image before.
    std::deque<Index> behind = {};
  };

  ShardConfig ConfigOf(ShardId shard, const JournalSet& set) const;
  void AddNetworkLoops(const std::vector<ShardSeams>& further);
  void AwaitJournaled();
  void AwaitNoneBehind(Instant deadline, Thunk done);
  void Exchange();
  void OnHeard(ShardId shard);
  void TakeLastCheckpoint(ShardId shard, Thunk done);

  const Environment environment_;
  WaitLists wait_lists_;
  const std::shared_ptr<FolderOwners> folders_ = std::make_shared<FolderOwners>();
  SharedLimits limits_;
  std::vector<Member> members_;
  ShardMap map_{1, environment_.image};
  Sharded<Shard> all_{map_, {}};
  std::vector<ShardStatus> statuses_{1};
  NetworkLoops network_{{environment_.seams.loop, environment_.running, environment_.seams.log,
                         environment_.image, environment_.live_brokers}};
  Index sent_index_;
  Index awaited_index_;
};

}  // namespace kronika::broker
