// What the admin port tells of the cluster's brokers, and what an operator says of them; see
// broker_source.h.
#include "base/steps.h"
#include "broker/admin/broker_list.h"
#include "broker/admin/metrics/partition_walk.h"
#include "broker/admin/state_report.h"
#include "broker/controller/addition_check.h"
#include "broker/node/broker_source.h"
#include "broker/rpc/calls.h"
#include "metadata/controller/broker_states.h"
#include "metadata/identity/founding_advice.h"

namespace kronika::broker {
namespace {

// Longer than the controller looks for whoever asks to join.
constexpr Duration kPatience = std::chrono::seconds(10);

// 409: it is not to be done; 503: it may be asked again.
admin::HttpAnswer Refusal(const Error& error) {
  if (error.code == ErrorCode::kDenied) return {.status = 403, .body = error.text + "\n"};
  const bool refused = error.code == ErrorCode::kNotFound ||
                       error.code == ErrorCode::kInvalidArgument ||
                       error.code == ErrorCode::kUnsupported;
  return {.status = refused ? 409 : 503, .body = error.text + "\n"};
}

// A line, or nothing.
std::string AdviceAfter(metadata::StateChange change, const metadata::Image& image) {
  if (change != metadata::StateChange::kDecommission) return {};
  std::size_t stay = 0;
  image.brokers.ForEach([&](BrokerId, const metadata::Broker& broker) {
    stay += metadata::TakesReplicas(broker) ? 1 : 0;
  });
  if (stay == 1) return metadata::AdviceOnOne() + "\n";
  return stay == 2 ? metadata::AdviceOnTwo() + "\n" : "";
}

std::vector<admin::BrokerEntry> EntriesOf(const BrokerList& list, Broker& broker) {
  auto brokers = list.Entries(*broker.Image(), broker.leadership());
  if (broker.ControllerId() != kNoBroker) return brokers;
  // Nobody tells who is alive: what this broker hears itself has to do.
  const BrokerId self = broker.config().self.broker;
  for (auto& other : brokers) {
    other.alive =
        other.id == self || broker.groups().HeardWithin(other.id, metadata::Liveness::kLimit);
  }
  return brokers;
}

}  // namespace

void BrokerSource::Brokers(Done<std::vector<admin::BrokerEntry>> done) const {
  if (!running()) return done(Fail(ErrorCode::kUnavailable, "not while starting"));
  if (broker_->decommissioned()) {
    return done(
        Fail(ErrorCode::kUnavailable,
             "this broker was decommissioned, and hears of the cluster no more: ask another one"));
  }
  RunInSteps(broker_->loop(), answering_.watch(), "/v1/brokers",
             [&broker = *broker_, walk = PartitionWalk(*broker_->Image()), list = BrokerList(),
              done = std::move(done)]() mutable {
               const auto count = [&](const metadata::TopicPtr& topic, SomePartitions partitions) {
                 list.Count(*topic, partitions, broker.leadership());
               };
               if (!walk.Step(*broker.Image(), count)) return false;
               done(EntriesOf(list, broker));
               return true;
             });
}

admin::HttpAnswer BrokerSource::AddBroker(const AdditionRequest& request,
                                          const metadata::Caller& caller) const {
  if (!running()) return {.status = 503, .body = "not while starting\n"};
  admin::HttpAnswer out;
  out.later = [this, request, caller](admin::Tell tell) {
    broker_->controller().AskFor(
        caller, CallKind::kAddBroker, Slice::CopyOf(EncodeAddition(request)),
        broker_->loop().Now() + kPatience, [tell = std::move(tell)](Result<Slice> answer) {
          const auto outcome = answer ? DecodeAdditionOutcome(answer->bytes())
                                      : Result<AdditionOutcome>(std::unexpected(answer.error()));
          if (outcome) {
            return tell({.body = (outcome->was_there ? "known " : "added ") +
                                 outcome->directory.ToString() + "\n"});
          }
          tell(Refusal(outcome.error()));
        });
  };
  return out;
}

std::vector<admin::StateSummary> BrokerSource::States(const std::vector<BrokerId>& brokers) const {
  const auto image = broker_->Image();
  const auto bytes_here = [this](GroupId group) -> std::uint64_t {
    const auto* replica = broker_->replicas().FindGroup(group);
    return replica ? replica->LogBytes() : 0;
  };
  auto out = DescribeStates({*image, broker_->leadership(), bytes_here}, brokers);
  // Its metadata ends before the record that says so.
  for (auto& each : out) {
    if (each.id == id_ && broker_->decommissioned())
      each = {.id = id_, .state = std::string(NameOf(metadata::BrokerState::kGone))};
  }
  return out;
}

std::optional<admin::StateSummary> BrokerSource::StateOf(BrokerId broker) const {
  if (!running()) return std::nullopt;
  auto states = States({broker});
  return states.empty() ? std::nullopt : std::optional(std::move(states.front()));
}

admin::HttpAnswer BrokerSource::ChangeState(const StateRequest& request,
                                            const metadata::Caller& caller) const {
  if (!running()) return {.status = 503, .body = "not while starting\n"};
  admin::HttpAnswer out;
  out.later = [this, request, caller](admin::Tell tell) {
    broker_->admin().ChangeState(
        request, broker_->loop().Now() + kPatience, caller,
        [this, request, tell = std::move(tell)](Status done) {
          if (!done) return tell(Refusal(done.error()));
          tell({.body = "ok\n" + AdviceAfter(request.change, *broker_->Image())});
        });
  };
  return out;
}

admin::HttpAnswer BrokerSource::ReplaceBroker(const ReplacementRequest& request,
                                              const metadata::Caller& caller) const {
  if (!running()) return {.status = 503, .body = "not while starting\n"};
  admin::HttpAnswer out;
  out.later = [this, request, caller](admin::Tell tell) {
    broker_->controller().AskFor(
        caller, CallKind::kReplaceLostBroker, Slice::CopyOf(EncodeReplacement(request)),
        broker_->loop().Now() + kPatience, [tell = std::move(tell)](Result<Slice> answer) {
          const bool repeated = !answer && answer.error().code == ErrorCode::kAlreadyExists;
          if (repeated) return tell({.body = "ok\nwas so before\n"});
          if (answer) return tell({.body = "ok\n"});
          if (answer.error().code == ErrorCode::kUnsupported) {
            return tell({.status = 409,
                         .body = "the controller runs a version that replaces a broker without "
                                 "looking whether it is alive: upgrade every broker first\n"});
          }
          tell(Refusal(answer.error()));
        });
  };
  return out;
}

}  // namespace kronika::broker
