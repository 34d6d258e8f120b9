// NetworkLoops: the main loop's side of a broker's network loops (network_loop.h). It owns them and
// their mailboxes, keeps their view of the cluster up to date, and chooses one for each connection.
//
// On the main loop.
// 1. A connection goes to the loop that has the fewest, and returns to the same one each time.
// 2. A loop that has not answered for 5 s is *silent*, and no connection moves to it. The main loop
//    serves those that it would have had.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "base/mailbox.h"
#include "broker/kafka/network/network_loop.h"
#include "broker/model/loop_silence.h"

namespace kronika::broker {

class NetworkLoops {
 public:
  static constexpr Duration kExchangePeriod = std::chrono::seconds(1);

  struct Environment {
    Loop& loop;
    Loop& running;  // a scope on it
    Log& log;
    std::function<metadata::ImagePtr()> image;
    std::function<std::set<BrokerId>()> live;
  };
  // `services` runs on the shard's loop.
  struct ShardAddress {
    Loop& loop;
    std::function<ShardServices&()> services;
  };

  explicit NetworkLoops(Environment environment) : environment_(std::move(environment)) {}

  // During the start. `shards` begins with the main one.
  void Add(Loop& loop, const Mailbox::Delay& delay, const std::vector<ShardAddress>& shards);
  // Once, before the first connection.
  void Serve(const RecordServices& services);
  // Before the shards are destroyed, and after the network loops have stopped.
  void Abandon();

  std::size_t size() const { return members_.size(); }
  // Zero unless that loop is silent.
  Duration SilenceOf(std::size_t position) const { return members_[position].silence.duration(); }
  // For the sockets of that loop: its two mailbox ends, the main loop's first, and its sink.
  const Mailbox::Ends& EndsOf(std::size_t position) const { return members_[position].to_main; }
  NetworkLoop& SinkOf(std::size_t position) const { return *members_[position].loop; }

  // After the shards' mailboxes have been flushed, so that no request overtakes the image.
  void PublishImage();
  SharedView& view() { return view_; }
  // Their questions to that shard fail with `why`, until this is called without one.
  void SetShardSilent(ShardId shard, const std::optional<Error>& why);

  bool CanTake(std::uint64_t connection) const { return Choose(connection).has_value(); }
  // Only if CanTake(). Returns the position of the loop, to which the stream is sent next.
  std::size_t Admit(std::uint64_t connection, Login login, ClientIdentity client);
  void Hurry(std::uint64_t connection);
  void OnClosed(std::uint64_t connection);

 private:
  struct Member {
    std::unique_ptr<NetworkLoop> loop;
    Mailbox::Ends to_main;                      // the main loop's end first
    std::vector<Mailbox::Ends> to_shards = {};  // the network loop's end first
    std::vector<Remote<ShardServices>> shards = {};
    std::size_t connections = 0;
    LoopSilence silence = LoopSilence(kExchangePeriod);
  };

  Remote<NetworkLoop> RemoteOf(std::size_t position) const;
  std::optional<std::size_t> Choose(std::uint64_t connection) const;
  void Exchange();
  void OnHeard(std::size_t position);

  const Environment environment_;
  SharedView view_;
  std::vector<Member> members_;
  std::unordered_map<std::uint64_t, std::size_t> positions_;  // by connection id
  std::weak_ptr<const metadata::Image> published_;
  bool is_serving_ = false;
};

}  // namespace kronika::broker
