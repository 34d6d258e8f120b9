// See broker_hand_over.h.
#include "broker/leadership/broker_hand_over.h"

#include <algorithm>
#include <utility>

#include "base/plural.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

constexpr Duration kStoppingPatience = std::chrono::seconds(1);

}  // namespace

BrokerHandOver::BrokerHandOver(Environment environment) : environment_(std::move(environment)) {
  rpc::Stopping::Serve(environment_.groups.calls(),
                       [this](BrokerId from, Nothing, Done<Nothing> answer) {
                         stopping_peers_.insert(from);
                         environment_.publish_view();
                         answer(Nothing());
                       });
}

void BrokerHandOver::Begin(Duration limit, Thunk done) {
  began_ = scope_.Now();
  until_ = began_ + limit;
  done_ = std::move(done);
  scope_.RunAt(until_ + kLastRoundMax, [this] {
    if (IsOver()) End();
  });
  environment_.publish_view();
  for (ShardId shard = 0; shard < progress_.size(); ++shard) {
    environment_.shards[shard].Ask<std::size_t>(
        [](HandOver& part, Callback<std::size_t> answer) { part.Begin(std::move(answer)); },
        scope_.Guard([this, shard](const Result<std::size_t>& led) {
          progress_[shard].led_at_first = led.value_or(0);
          progress_[shard].is_silent = !led;
          // The others hear of it first: of several that stop together none hands over to another.
          ScheduleRound(shard);
        }));
  }
  AnnounceShutdown();
}

void BrokerHandOver::AnnounceShutdown() {
  for (const auto& peer : environment_.groups.peers().All()) {
    if (!peer.connected) continue;
    rpc::Stopping::Send(environment_.groups.calls(), peer.id, {}, kStoppingPatience,
                        [](const auto&) {});
  }
}

void BrokerHandOver::ScheduleRound(ShardId shard) {
  scope_.RunAfter(HandOver::kPause, [this, shard] { AskForRound(shard); });
}

void BrokerHandOver::AskForRound(ShardId shard) {
  const auto is_done = [&](const ShardProgress& other) {
    return &other == &progress_[shard] || other.is_silent ||
           (other.round && other.round->partitions == 0);
  };
  const HandOver::Order order{.until = until_,
                              .others_are_done = std::ranges::all_of(progress_, is_done)};
  environment_.shards[shard].Ask<HandOverRound>(
      [order](HandOver& part, Callback<HandOverRound> answer) {
        part.RunRound(order, std::move(answer));
      },
      scope_.Guard([this, shard](const Result<HandOverRound>& round) { OnRound(shard, round); }));
}

void BrokerHandOver::OnRound(ShardId shard, const Result<HandOverRound>& round) {
  progress_[shard].is_silent = !round;
  if (round) progress_[shard].round = *round;
  if (IsOver()) return End();
  if (!round || !round->last) ScheduleRound(shard);
}

bool BrokerHandOver::IsOver() const {
  const auto has_finished = [](const ShardProgress& each) {
    return each.round && (each.round->is_done() || each.round->last);
  };
  if (scope_.Now() < until_ + kLastRoundMax) return std::ranges::all_of(progress_, has_finished);
  // The main shard cannot stall unless this loop does. With many partitions, its last round may be
  // the only one that it completes.
  return progress_[kMainShard].is_silent || has_finished(progress_[kMainShard]);
}

void BrokerHandOver::End() {
  scope_.End();
  std::size_t led = 0, left = 0, stay = 0;
  for (const ShardProgress& each : progress_) {
    led += each.led_at_first;
    left += each.round ? each.round->still_led() : each.led_at_first;
    stay += each.round ? each.round->stay : 0;
  }
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(scope_.Now() - began_);
  environment_.log.Info(
      "transferred {} of {} in {} ms before shutdown; {} not transferred, including {} with no "
      "other eligible replica",
      led - std::min(led, left), Plural(led, "leadership"), took.count(), left, stay);
  std::exchange(done_, nullptr)();
}

}  // namespace kronika::broker
