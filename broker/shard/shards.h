// Shards: the main loop's side of a broker's shards. It owns them and their mailboxes, sends them
// the images and the broker's state, and keeps the status that each has last sent.
//
// On the main loop. The main shard is the only one so far (decision 0086).
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <vector>

#include "broker/model/sharded.h"
#include "broker/partition/waiting/replica_watches.h"
#include "broker/shard/shard.h"

namespace kronika::broker {

class Shards {
 public:
  static constexpr Duration kExchangePeriod = std::chrono::milliseconds(100);

  struct Environment {
    BrokerSeams seams;
    Loop& running;  // ends with the last checkpoint
    ShardConfig config;
    std::function<metadata::ImagePtr()> image;
    std::function<MainState()> state;
  };

  explicit Shards(Environment environment);

  const Sharded<Shard>& all() const { return all_; }
  Sharded<Partitions> partitions() const;
  // For the start, the metadata group and the internal topics. All else goes through all().
  Shard& main_shard() { return *main_shard_; }
  WaitLists& wait_lists() { return wait_lists_; }

  // By shard.
  const std::vector<ShardStatus>& statuses() const { return statuses_; }
  bool Any(bool ShardStatus::* flag) const { return std::ranges::any_of(statuses_, flag); }
  std::size_t Sum(std::size_t ShardStatus::* count) const {
    std::size_t sum = 0;
    for (const ShardStatus& status : statuses_) sum += status.*count;
    return sum;
  }
  // For that shard, to send its status to.
  Remote<ShardStatus> StatusOf(Shard& shard);

  // Begins the periodic exchange.
  void Start();
  // Before anything else on this loop acts on the image, so that no request overtakes it.
  void OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta);
  const metadata::ImagePtr& last_sent_image() const { return last_sent_image_; }
  // Sends the broker's state now, ahead of all later messages.
  void PublishState();

  // A checkpoint that fails is logged; the next start then replays more.
  void TakeLastCheckpoints(Thunk done);
  void Close(Done<void> done);
  // Before the parts of the main loop are destroyed. No message runs afterwards.
  void Abandon();

 private:
  const Environment environment_;
  const Mailbox::Ends ends_;  // the main loop's, and the main shard's
  WaitLists wait_lists_;
  const std::unique_ptr<Shard> main_shard_;
  const ShardMap map_{1, environment_.image};
  const Sharded<Shard> all_{map_, {RemoteTo(*ends_.first, *main_shard_)}};
  std::vector<ShardStatus> statuses_{map_.size()};
  metadata::ImagePtr last_sent_image_;
};

}  // namespace kronika::broker
