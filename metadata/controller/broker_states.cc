// The comparisons and their words; see broker_states.h.
#include "metadata/controller/broker_states.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "metadata/controller/refuse.h"
#include "metadata/image/directory_claim.h"

namespace kronika::metadata {
namespace {

std::unexpected<Error> IsLeaving(BrokerId broker) {
  return Refused(
      fmt::format("broker {0} is being decommissioned: `kronika broker undrain {0}` cancels the "
                  "decommissioning",
                  broker.value));
}

// Partitions that would have more replicas than there are brokers for them.
struct TooWide {
  std::vector<std::string> names;
  TopicPtr topic;  // of the first one
};

TooWide WithoutRoom(const Image& image, BrokerId leaves, std::size_t brokers) {
  const auto stays = [&](const raft::ReplicaId& replica) {
    return replica.broker != leaves && TakesReplicas(*image.FindBroker(replica.broker));
  };
  TooWide out;
  image.topics.ForEach([&](const Uuid&, const TopicPtr& topic) {
    for (const auto& partition : topic->partitions) {
      const GroupMembers& members = partition->members;
      const auto& replicas = members.wish ? members.wish->voters : members.voters;
      if (replicas.size() <= brokers || std::ranges::all_of(replicas, stays)) continue;
      if (out.names.empty()) out.topic = topic;
      out.names.push_back(
          fmt::format("{}-{} ({})", topic->name, partition->number, replicas.size()));
    }
  });
  return out;
}

Status CheckRoom(const Image& image, BrokerId leaves) {
  std::vector<std::int32_t> others;
  image.brokers.ForEach([&](BrokerId id, const Broker& broker) {
    if (id != leaves && TakesReplicas(broker)) others.push_back(id.value);
  });
  if (others.empty())
    return Refused(fmt::format(
        "broker {} is the last one: no other broker could take over its partitions", leaves.value));
  TooWide wide = WithoutRoom(image, leaves, others.size());
  if (wide.names.empty()) return {};
  const std::string remedy =
      wide.topic->hidden
          ? fmt::format("purge the deleted topic: `kronika topic delete {} --now --id={}`",
                        wide.topic->name, wide.topic->id.ToString())
          : fmt::format("lower the replication factor: `kronika partition move {} --to {}`",
                        wide.topic->name, fmt::join(others, ","));
  return Refused(fmt::format(
      "without broker {} the cluster has {}, too few for the replicas of {}. Add a "
      "broker, or {}",
      leaves.value, Plural(others.size(), "broker"), FirstNames(std::move(wide.names)), remedy));
}

// The metadata group goes on without it, and nobody is a member twice (voters.h).
bool HasLeftMetadata(const Image& image, BrokerId broker) {
  const GroupMembers& members = image.metadata_group;
  const auto has = [broker](const std::vector<raft::ReplicaId>& replicas) {
    return std::ranges::find(replicas, broker, &raft::ReplicaId::broker) != replicas.end();
  };
  return members.wish ? !has(members.wish->voters) && !has(members.wish->learners)
                      : !has(members.voters) && !has(members.learners);
}

Status CheckTakenBack(const Image& image, const Broker& broker) {
  if (broker.state != BrokerState::kLeaving || !HasLeftMetadata(image, broker.id)) return {};
  return Refused(fmt::format(
      "broker {} has no replicas left, and its decommissioning can no longer be cancelled. To use "
      "the machine again, add it with an empty data directory and a new id",
      broker.id.value));
}

}  // namespace

Result<Records> ChangeBrokerState(const ControllerView& view, BrokerId broker, StateChange change) {
  const Broker* known = view.image.FindBroker(broker);
  if (!known) return Fail(ErrorCode::kNotFound, fmt::format("there is no broker {}", broker.value));
  const BrokerState state = known->state;
  const auto set = [&](BrokerState to) {
    return to == state ? Records{} : Records{BrokerStateSet{.broker = broker, .state = to}};
  };
  if (state == BrokerState::kGone) {
    if (change == StateChange::kDecommission) return Records{};
    return Refused(DecommissionedText(broker));
  }
  switch (change) {
    case StateChange::kDrain:
      if (state == BrokerState::kLeaving) return IsLeaving(broker);
      return set(BrokerState::kDrained);
    case StateChange::kUndrain:
      KRONIKA_TRY(CheckTakenBack(view.image, *known));
      return set(BrokerState::kServing);
    case StateChange::kDecommission:
      if (state != BrokerState::kLeaving) KRONIKA_TRY(CheckRoom(view.image, broker));
      return set(BrokerState::kLeaving);
  }
  std::unreachable();
}

std::map<BrokerId, BrokerState> StatesOf(const Image& image) {
  std::map<BrokerId, BrokerState> out;
  image.brokers.ForEach([&](BrokerId id, const Broker& broker) { out[id] = broker.state; });
  return out;
}

bool ShouldLead(const Image& image, BrokerId broker) {
  const Broker* known = image.FindBroker(broker);
  return !known || known->state == BrokerState::kServing;
}

std::string WhyItLeadsNothing(const Image& image, BrokerId broker) {
  const Broker* known = image.FindBroker(broker);
  if (!known || known->state == BrokerState::kServing) return "";
  if (known->state != BrokerState::kDrained)
    return fmt::format("broker {} {}", broker.value, WhyNoReplicas(*known));
  return fmt::format("broker {0} is drained; `kronika broker undrain {0}` returns it to service",
                     broker.value);
}

bool MostStayOn(const Image& image, const std::vector<BrokerId>& places) {
  const auto drained = std::ranges::count_if(places, [&](BrokerId id) {
    const Broker* known = image.FindBroker(id);
    return known && known->state == BrokerState::kDrained;
  });
  return 2 * static_cast<std::size_t>(drained) < places.size();
}

bool TakesReplicas(const Broker& broker) {
  return broker.registered && WhyNoReplicas(broker).empty();
}

std::string_view WhyNoReplicas(const Broker& broker) {
  switch (broker.state) {
    case BrokerState::kServing:
    case BrokerState::kDrained:
      return "";
    case BrokerState::kLeaving:
      return "is being decommissioned";
    case BrokerState::kGone:
      return "was decommissioned";
  }
  std::unreachable();
}

}  // namespace kronika::metadata
