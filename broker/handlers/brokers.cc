// The routes that list brokers, and add, replace, drain and decommission them; see handlers.h.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "base/steps.h"
#include "broker/admin/metrics/partition_walk.h"
#include "broker/handlers/broker_list.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/state_report.h"
#include "broker/handlers/stop_check.h"
#include "broker/rpc/operations.h"
#include "metadata/controller/broker_states.h"
#include "metadata/identity/founding_advice.h"

namespace kronika::broker {
namespace {

// Enough for an election.
constexpr Duration kQuorumPatience = std::chrono::seconds(5);

void GetFounding(Handlers& handlers, const admin::ExchangeOf<admin::route::kFounding>& call) {
  const auto text = metadata::FoundingTextOf(*handlers.broker().Image());
  if (!text) return call.Refuse({503, text.error().text});
  call.respond(api::Founding{text->cluster.ToString(), metadata::PrintFoundingText(*text)});
}

std::vector<api::BrokerEntry> EntriesOf(const BrokerList& list, Broker& broker) {
  auto brokers = list.Entries(*broker.Image(), broker.leadership());
  if (broker.ControllerId() != kNoBroker) return brokers;
  // No controller reports who is alive: what this broker hears itself has to do.
  const BrokerId self = broker.config().self.broker;
  for (auto& other : brokers) {
    other.alive = other.id == self ||
                  broker.groups().peers().HeardWithin(other.id, metadata::Liveness::kLimit);
  }
  return brokers;
}

void ListBrokers(Handlers& handlers, const admin::ExchangeOf<admin::route::kBrokers>& call) {
  Broker& broker = handlers.broker();
  if (broker.decommissioned()) {
    return call.Refuse(
        {503,
         "this broker was decommissioned and no longer receives metadata: use another broker"});
  }
  RunInSteps(broker.loop(), handlers.watch(), "/v1/brokers",
             [&broker, call, walk = PartitionWalk(*broker.Image()), list = BrokerList()]() mutable {
               const auto count = [&](const metadata::TopicPtr& topic, SomePartitions partitions) {
                 list.Count(*topic, partitions, broker.leadership());
               };
               if (!walk.Step(*broker.Image(), count)) return false;
               call.respond(api::Brokers{EntriesOf(list, broker)});
               return true;
             });
}

// The sizes of the replicas on this broker.
using BytesByGroup = std::map<GroupId, std::uint64_t>;

// Those of a shard that does not answer are left out, like the replicas on other brokers.
void AddReplicaBytes(BytesByGroup& bytes, const TopicPart& part) {
  for (std::size_t i = 0; i < part.partitions.size(); ++i) {
    const Result<LocalReplica>& here = part.replicas[i];
    if (here && here->log_bytes > 0) bytes[part.partitions[i]->group] = here->log_bytes;
  }
}

std::vector<api::StateSummary> StatesOf(Broker& broker, const std::vector<BrokerId>& brokers,
                                        const BytesByGroup& bytes) {
  const auto image = broker.Image();
  const auto bytes_here = [&bytes](GroupId group) -> std::uint64_t {
    const auto found = bytes.find(group);
    return found != bytes.end() ? found->second : 0;
  };
  auto out = DescribeStates({*image, broker.leadership(), bytes_here}, brokers);
  // Its metadata ends before the record that says so.
  for (auto& each : out) {
    if (each.id == broker.config().self.broker && broker.decommissioned())
      each = {.id = each.id, .state = std::string(NameOf(metadata::BrokerState::kGone))};
  }
  return out;
}

void GetBrokerState(Handlers& handlers, const admin::ExchangeOf<admin::route::kBrokerState>& call) {
  auto respond = [&handlers, call](std::vector<api::StateSummary> states) {
    if (!states.empty()) return call.respond(std::move(states.front()));
    if (const api::Readiness now = handlers.Ready(); !now.ready)
      return call.Refuse({503, "this broker is not ready: " + now.reason});
    call.Refuse({404, fmt::format("there is no broker {}", call.request.broker.value)});
  };
  Broker& broker = handlers.broker();
  // Until the listeners open, the image may be passing through states that are long over.
  if (!broker.started() || !(handlers.parts().server.serving() || broker.decommissioned()))
    return respond({});
  FindStates(handlers.OwnerOfWalk("/v1/brokers/N/state"), broker, {call.request.broker}, respond);
}

void CanStopBroker(Handlers& handlers, const admin::ExchangeOf<admin::route::kCanStop>& call) {
  Broker& broker = handlers.broker();
  if (const api::Readiness now = handlers.Ready(); !now.ready)
    return call.Refuse({503, "this broker is not ready: " + now.reason});
  if (broker.Image()->FindBroker(call.request.broker) == nullptr) {
    return call.Refuse({404, fmt::format("there is no broker {}; see `kronika broker list`",
                                         call.request.broker.value)});
  }
  auto check_partitions = [&broker, call, owner = handlers.watch()](const Result<Quorum>& quorum) {
    if (owner.ended()) return;
    if (!quorum) return call.Refuse(RefusalOf(quorum.error()));
    std::vector<BrokerId> others;
    for (const QuorumMember& member : quorum->members) {
      if (member.heard && member.broker != call.request.broker) others.push_back(member.broker);
    }
    CollectFencedGroups(
        broker, others, [&broker, call, owner, known = *quorum](FencedByBroker fenced) {
          if (owner.ended()) return;
          auto check =
              std::make_unique<StopCheck>(broker, call.request.broker, known, std::move(fenced));
          RunInSteps(broker.loop(), owner, "/v1/brokers/N/can-stop",
                     [call, check = std::move(check)] {
                       if (!check->Gather()) return false;
                       call.respond(check->TakeVerdict());
                       return true;
                     });
        });
  };
  broker.admin().Call<op::DescribeQuorum>(call.caller, {}, broker.loop().Now() + kQuorumPatience,
                                          std::move(check_partitions));
}

void AdmitBroker(Handlers& handlers, const admin::ExchangeOf<admin::route::kAddBroker>& call) {
  const AdditionRequest request{call.request.broker, call.request.directory.value_or(Uuid{})};
  handlers.broker().admin().Call<op::AddBroker>(
      call.caller, request, handlers.Deadline(), [call](const Result<AdditionOutcome>& outcome) {
        if (!outcome) return call.Refuse(RefusalOf(outcome.error()));
        call.respond(api::Addition{outcome->directory, outcome->was_there});
      });
}

admin::HttpError RefusalOfReplacement(const Error& error, bool is_own) {
  admin::HttpError out = RefusalOf(error);
  if (is_own && out.status == 503) {
    out.text +=
        ". This broker cannot confirm its own replacement: run the command on another broker's "
        "host";
  }
  return out;
}

void ReplaceDirectory(Handlers& handlers,
                      const admin::ExchangeOf<admin::route::kReplaceBroker>& call) {
  const ReplacementRequest request{call.request.broker, call.request.directory,
                                   call.request.losses_accepted};
  const bool is_own = request.broker == handlers.broker().config().self.broker;
  handlers.broker().admin().Call<op::ReplaceLostBroker>(
      call.caller, request, handlers.Deadline(), [call, is_own](const Result<Nothing>& outcome) {
        if (outcome || outcome.error().code == ErrorCode::kAlreadyExists)
          return call.respond(api::Replacement{.was_replaced = !outcome});
        call.Refuse(RefusalOfReplacement(outcome.error(), is_own));
      });
}

std::vector<std::string> AdviceAfter(metadata::StateChange change, const metadata::Image& image) {
  if (change != metadata::StateChange::kDecommission) return {};
  std::size_t stay = 0;
  image.brokers.ForEach([&](BrokerId, const metadata::Broker& broker) {
    stay += metadata::TakesReplicas(broker) ? 1 : 0;
  });
  if (stay == 1) return {metadata::AdviceOnOne()};
  if (stay == 2) return {metadata::AdviceOnTwo()};
  return {};
}

template <metadata::StateChange kChange>
void ChangeBrokerState(Handlers& handlers, const admin::ExchangeOf<admin::route::kDrain>& call) {
  Broker& broker = handlers.broker();
  const StateRequest request{call.request.broker, kChange, call.request.offline_accepted};
  broker.admin().Call<op::ChangeState>(
      call.caller, request, handlers.Deadline(), [&broker, call](const Result<Nothing>& outcome) {
        if (!outcome) return call.Refuse(RefusalOf(outcome.error()));
        call.respond(api::Accepted{AdviceAfter(kChange, *broker.Image())});
      });
}

}  // namespace

void FindStates(const WalkOwner& owner, Broker& broker, const std::vector<BrokerId>& brokers,
                std::move_only_function<void(std::vector<api::StateSummary>)> done) {
  const auto image = broker.Image();
  const auto may_have_replicas = [&](BrokerId id) {
    const metadata::Broker* known = image->FindBroker(id);
    return known != nullptr && known->state != metadata::BrokerState::kGone;
  };
  if (std::ranges::none_of(brokers, may_have_replicas)) return done(StatesOf(broker, brokers, {}));
  const auto bytes = std::make_shared<BytesByGroup>();
  const auto add = [bytes](std::span<const TopicPart> parts) {
    for (const TopicPart& part : parts) AddReplicaBytes(*bytes, part);
    return Status();
  };
  WalkLocalReplicas(owner,
                    {broker.shards().partitions(), [&broker] { return broker.Image(); },
                     PartitionWalk(*image), add},
                    [&broker, brokers, bytes, done = std::move(done)](const Status&) mutable {
                      done(StatesOf(broker, brokers, *bytes));
                    });
}

void ServeBrokers(Handlers& handlers) {
  using enum Handlers::Requires;
  using metadata::StateChange;
  namespace route = admin::route;
  handlers.Serve(route::kFounding, kStarted, &GetFounding);
  handlers.Serve(route::kBrokers, kStarted, &ListBrokers);
  handlers.Serve(route::kBrokerState, kNothing, &GetBrokerState);
  handlers.Serve(route::kCanStop, kNothing, &CanStopBroker);
  handlers.Serve(route::kAddBroker, kStarted, &AdmitBroker);
  handlers.Serve(route::kReplaceBroker, kStarted, &ReplaceDirectory);
  handlers.Serve(route::kDrain, kStarted, &ChangeBrokerState<StateChange::kDrain>);
  handlers.Serve(route::kUndrain, kStarted, &ChangeBrokerState<StateChange::kUndrain>);
  handlers.Serve(route::kDecommission, kStarted, &ChangeBrokerState<StateChange::kDecommission>);
}

}  // namespace kronika::broker
