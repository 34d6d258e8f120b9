#include "tests/sim/cluster/cluster_growth.h"

#include <algorithm>

#include "broker/controller/addition_check.h"
#include "broker/rpc/operations.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr std::size_t kFounders = 3;

}  // namespace

// Whoever was let in is known where it is, too.
bool Expansion::Grown() {
  if (newcomers_ == 0) return true;
  return !cluster_.joiner() && std::ranges::any_of(cluster_.brokers(), [this](const auto& broker) {
    return broker->running() &&
           broker->broker().Image()->RegisteredBrokers().size() == cluster_.brokers().size();
  });
}

// True once the controller has taken it. The operator names the directory, or lets it be found.
bool Expansion::AskToAdd(const SimBroker& joiner) {
  const std::vector<SimBroker*> asked = cluster_.Responsive();
  if (asked.empty()) return false;
  asked_for_joiner_ = true;
  broker::AdditionRequest request{.broker = joiner.id()};
  if (cluster_.rng().Chance(0.5))
    request.directory.bytes[0] =
        static_cast<std::uint8_t>(cluster_.scenario().IndexOf(joiner.id()) + 1);
  SimBroker& chosen = *asked[cluster_.rng().Below(asked.size())];
  return cluster_
      .AskController(chosen, broker::CallKind::kAddBroker, broker::EncodePayload(request))
      .has_value();
}

void Expansion::TakeIn() {
  cluster_.AdmitJoiner();
  cluster_.Count("broker added");
  if (cluster_.brokers().size() == kFounders + newcomers_) cluster_.Count("two joined");
}

void Expansion::Pursue() {
  if (cluster_.Failed() || newcomers_ == 0) return;
  if (!cluster_.joiner()) {
    if (!Grown()) return;
    // Clients learn of it when it is there.
    if (cluster_.load().brokers() < cluster_.brokers().size()) cluster_.load().BrokerJoins();
    if (cluster_.brokers().size() == kFounders + newcomers_) return;
    cluster_.StartJoiner();
    asked_for_joiner_ = false;
  }
  cluster_.RunFor(milliseconds(cluster_.rng().Below(3000)));
  if (cluster_.joiner()->running() && !asked_for_joiner_) {
    if (cluster_.joiner()->broker().groups().Find(kMetadataGroup))
      return cluster_.Violation("a new broker took part before the operator's word");
    cluster_.Count("new broker refused");
  }
  if (cluster_.rng().Chance(0.2)) {
    cluster_.joiner()->Kill();
    cluster_.joiner()->Start();
  }
  if (AskToAdd(*cluster_.joiner())) TakeIn();
}

void Expansion::Finish() {
  if (newcomers_ == 0) return;
  const auto all = [this] {
    if (cluster_.Failed()) return true;
    Pursue();
    return cluster_.brokers().size() == kFounders + newcomers_ && Grown() &&
           cluster_.load().brokers() == cluster_.brokers().size();
  };
  if (!cluster_.RunUntilTrue(all, seconds(60)))
    cluster_.Violation("the new brokers have not joined within 60 s of the last fault:" +
                       cluster_.DescribeBrokers());
}

}  // namespace kronika::sim
