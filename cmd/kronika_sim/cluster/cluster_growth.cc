// New brokers that join while everything else goes wrong.
//
//   formatted, started ─▶ refused by all ─▶ `broker add` through a live broker
//   ─▶ one of the cluster, with all that happens to it ─▶ registered: clients and partitions come
//   ─▶ five vote
//
// Nobody takes part before the operator's word.
#include <fmt/format.h>

#include <algorithm>

#include "broker/controller/addition_check.h"
#include "broker/rpc/calls.h"
#include "cmd/kronika_sim/cluster/cluster_world.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr std::size_t kFounders = 3;

}  // namespace

// Whoever was let in is known where it is, too.
bool ClusterWorld::Grown() {
  if (newcomers_ == 0) return true;
  return !stranger_ && std::ranges::any_of(brokers_, [this](const auto& broker) {
    return broker->running() &&
           broker->broker().Image()->RegisteredBrokers().size() == brokers_.size();
  });
}

void ClusterWorld::StartStranger() {
  const auto number = static_cast<std::int32_t>(brokers_.size() + 1);
  Uuid directory;
  directory.bytes[0] = static_cast<std::uint8_t>(number);
  const metadata::FoundingText founding{
      .cluster = plan_.cluster, .voters = plan_.founders, .others = {}};
  stranger_ =
      std::make_unique<SimBroker>(scheduler_, *network_, rng_, plan_,
                                  metadata::JoinerIdentity(founding, BrokerId{number}, directory));
  stranger_->Start();
  asked_for_stranger_ = false;
}

// One that was let in may lead before the operator hears that it was.
SimPort* ClusterWorld::PortOf(BrokerId id) {
  if (id.value <= std::ssize(brokers_)) return BrokerOf(id).port();
  return stranger_ && stranger_->id() == id ? stranger_->port() : nullptr;
}

// True once the controller has taken it. The operator names the directory, or lets it be found.
bool ClusterWorld::AskToAdd(const SimBroker& stranger) {
  std::vector<SimBroker*> asked;
  for (auto& broker : brokers_) {
    if (broker->running() && !broker->paused()) asked.push_back(broker.get());
  }
  if (asked.empty()) return false;
  asked_for_stranger_ = true;
  broker::AdditionRequest request{.broker = stranger.id()};
  if (rng_.Chance(0.5))
    request.directory.bytes[0] = static_cast<std::uint8_t>(request.broker.value);
  auto taken = std::make_shared<std::optional<bool>>();
  asked[rng_.Below(asked.size())]->broker().controller().Ask(
      broker::CallKind::kAddBroker, Slice::CopyOf(broker::EncodeAddition(request)),
      scheduler_.Now() + seconds(6),
      [taken](Result<Slice> answer) { *taken = answer.has_value(); });
  scheduler_.RunUntilTrue([&] { return taken->has_value(); }, seconds(8));
  return taken->value_or(false);
}

void ClusterWorld::TakeIn() {
  brokers_.push_back(std::move(stranger_));
  Count("broker added");
  if (brokers_.size() == kFounders + newcomers_) Count("two joined");
}

// One step of it, whatever else is wrong.
void ClusterWorld::PursueGrowth() {
  if (Failed() || newcomers_ == 0) return;
  if (!stranger_) {
    if (!Grown()) return;
    // Clients learn of it when it is there.
    if (load_->brokers() < brokers_.size()) load_->BrokerJoins();
    if (brokers_.size() == kFounders + newcomers_) return;
    StartStranger();
  }
  scheduler_.RunFor(milliseconds(rng_.Below(3000)));
  if (stranger_->running() && !asked_for_stranger_) {
    if (stranger_->broker().groups().Find(kMetadataGroup))
      return Violation("a new broker took part before the operator's word");
    Count("new broker refused");
  }
  if (rng_.Chance(0.2)) {
    stranger_->Kill();
    stranger_->Start();
  }
  if (AskToAdd(*stranger_)) TakeIn();
}

void ClusterWorld::EndGrowth() {
  if (newcomers_ == 0) return;
  const auto all = [this] {
    if (Failed()) return true;
    PursueGrowth();
    return brokers_.size() == kFounders + newcomers_ && Grown() &&
           load_->brokers() == brokers_.size();
  };
  if (!scheduler_.RunUntilTrue(all, seconds(60)))
    Violation("the new brokers have not joined within 60 s of the last fault:" + DescribeBrokers());
}

}  // namespace kronika::sim
