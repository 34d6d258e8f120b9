// See shards.h.
#include "broker/shard/shards.h"

#include <utility>

namespace kronika::broker {
namespace {

Mailbox::Ends ConnectMainShard(const BrokerSeams& seams) {
  return seams.mailbox_delay ? Mailbox::Connect(seams.loop, seams.loop, seams.mailbox_delay)
                             : Mailbox::ConnectDirectly();
}

}  // namespace

Shards::Shards(Environment environment)
    : environment_(std::move(environment)),
      ends_(ConnectMainShard(environment_.seams)),
      main_shard_(std::make_unique<Shard>(kMainShard, environment_.seams, environment_.config,
                                          ends_.second)) {}

Sharded<Partitions> Shards::partitions() const {
  return all_.To<Partitions>(std::mem_fn(&Shard::replicas));
}

Remote<ShardStatus> Shards::StatusOf(Shard& shard) {
  return RemoteTo(shard.main(), statuses_[shard.id()]);
}

void Shards::Start() {
  environment_.running.RunAfterPeriod(kExchangePeriod, [this] { Start(); });
  PublishState();
  all_.SendAll([](Shard& shard) { shard.SendStatus(); });
}

void Shards::OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) {
  last_sent_image_ = image;
  all_.SendAll([image, changes = std::make_shared<const metadata::Delta>(delta)](Shard& shard) {
    shard.OnImage(image, *changes);
  });
}

void Shards::PublishState() {
  all_.SendAll([state = environment_.state()](Shard& shard) { shard.OnState(state); });
}

void Shards::TakeLastCheckpoints(Thunk done) {
  all_.AskAll<void>(
      [](Shard& shard, Callback<void> answer) { shard.TakeLastCheckpoint(std::move(answer)); },
      [this, done = std::move(done)](const std::vector<Status>& outcomes) mutable {
        for (const Status& outcome : outcomes) {
          if (outcome) continue;
          environment_.seams.log.Info(
              "stopping without a final checkpoint; the next start replays the journal: {}",
              outcome.error().Describe());
        }
        done();
      });
}

void Shards::Close(Done<void> done) {
  all_.AskAll<void>([](Shard& shard, Callback<void> answer) { shard.Close(std::move(answer)); },
                    [done = std::move(done)](const std::vector<Status>& outcomes) mutable {
                      const auto failed = std::ranges::find_if_not(outcomes, &Status::has_value);
                      done(failed == outcomes.end() ? Status() : *failed);
                    });
}

void Shards::Abandon() {
  ends_.first->Close();
  ends_.second->Close();
  wait_lists_.EndAll();
  main_shard_->Abandon();
}

}  // namespace kronika::broker
