#include "cmd/kronika_sim/operator/operator_world.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/rpc/calls.h"
#include "cmd/kronika_sim/seeds/sim_log.h"
#include "wal/record_builder.h"

namespace kronika::sim {

using metadata::BrokerState;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr std::uint64_t kSteps = 18;

}  // namespace

OperatorWorld::OperatorWorld(std::uint64_t seed, SeedArguments::Log log)
    : rng_(seed),
      network_rng_(rng_.Next()),
      scheduler_rng_(rng_.Next()),
      scheduler_(scheduler_rng_),
      log_(std::make_unique<SimLog>(scheduler_, log)),
      plan_(SmallPlan(rng_.Chance(0.5) ? 3 : 5)),
      model_(plan_.founders) {
  plan_.log = log_.get();
  // Nobody puts back an older directory here.
  log_->watch = [this](const std::string& text) {
    if (text.starts_with("the streams with") && text.find("rolled back") != std::string::npos)
      Violation("a healthy broker is called a copy: " + text);
  };
  plan_.violate = [this](const std::string& what) { Violation(what); };
  network_ = std::make_unique<raft::SimNetwork>(scheduler_, network_rng_);
  for (std::size_t i = 0; i < plan_.founders.size(); ++i) {
    directories_.push_back(plan_.founders[i].directory);
    brokers_.push_back(std::make_unique<SimBroker>(scheduler_, *network_, rng_, plan_, i));
  }
}

OperatorWorld::~OperatorWorld() {
  namesakes_.clear();
  for (auto* machines : {&brokers_, &strangers_, &gone_}) machines->clear();
}

void OperatorWorld::Violation(const std::string& what) {
  if (report_.violation.empty()) report_.violation = what;
}

SeedReport OperatorWorld::Run() {
  report_.required = {"disk lost",          "formatted without --replace", "format refused",
                      "newcomer formatted", "second process with an id",   "command repeated",
                      "broker gone"};
  for (const std::string command : {"replace", "add", "drain", "undrain", "decommission"})
    for (const char* outcome : {" taken", " refused"}) report_.required.insert(command + outcome);
  for (auto& broker : brokers_) broker->Start();
  const auto ready = [this] {
    return std::ranges::all_of(brokers_, [](const auto& broker) {
      return broker->running() && broker->broker().NotReadyReason().empty();
    });
  };
  if (!Await(ready, seconds(20))) Violation("the cluster did not start within 20 s");
  if (!Failed()) CreateTopic("t", 4);
  for (std::uint64_t step = 0; step < kSteps && !Failed(); ++step) {
    Write();
    Act();
    scheduler_.RunFor(milliseconds(rng_.Below(3000)));
    Look();
  }
  if (!Failed()) Recover();
  report_.events = scheduler_.events_run();
  report_.hash = scheduler_.Digest() ^ network_->digest();
  report_.counts["records acknowledged"] += oracle_.acknowledged();
  return report_;
}

// As RunUntilTrue, with a look at the cluster ten times a second.
bool OperatorWorld::Await(const std::function<bool()>& condition, Duration limit) {
  for (const Instant end = scheduler_.Now() + limit; scheduler_.Now() < end;) {
    scheduler_.RunFor(milliseconds(100));
    Look();
    if (Failed() || condition()) return true;
  }
  return false;
}

std::set<BrokerId> OperatorWorld::Running() const {
  std::set<BrokerId> out;
  for (const auto& broker : brokers_) {
    const bool is_new = lost_ && lost_->broker == broker->id();
    if (broker->running() && !is_new && !broker->broker().decommissioned())
      out.insert(broker->id());
  }
  return out;
}

SimBroker* OperatorWorld::MachineOf(BrokerId broker) const {
  for (const auto* machines : {&brokers_, &strangers_, &gone_}) {
    const auto found =
        std::ranges::find(*machines, broker, [](const auto& each) { return each->id(); });
    if (found != machines->end()) return found->get();
  }
  return nullptr;
}

const metadata::ImagePtr& OperatorWorld::Newest() {
  for (const BrokerId id : Running()) {
    const auto image = MachineOf(id)->broker().Image();
    if (!newest_ || image->applied > newest_->applied) newest_ = image;
  }
  return newest_;
}

// What all commands that were taken, and the steps that followed, have made of the cluster.
void OperatorWorld::Look() {
  if (!Newest()) return;
  if (const auto group = GroupWithoutMajority(*newest_); !group.empty())
    Violation(group + " has no majority of brokers that are neither drained nor gone:" +
              DescribeGroups(brokers_));
  model_.NoteGone(*newest_);
  for (auto& each : brokers_) {
    if (model_.Is(each->id(), BrokerState::kGone)) gone_.push_back(std::exchange(each, nullptr));
  }
  report_.counts["broker gone"] += std::erase(brokers_, nullptr);
  if (lost_ && model_.Is(lost_->broker, BrokerState::kGone)) lost_.reset();
  LetIn();
  const Instant now = scheduler_.Now();
  for (const BrokerId id : Running()) ran_[id] = now;
  const std::set<Applicant> asking = Applicants();
  for (const Applicant& applicant : asking)
    asked_.try_emplace(applicant, Asked{now, now}).first->second.last = now;
  // Who begins anew has to be heard anew.
  for (auto& [applicant, asked] : asked_) {
    if (!asking.contains(applicant)) asked.since = now;
  }
}

void OperatorWorld::CreateTopic(const std::string& name, std::int32_t partitions) {
  const std::string payload = broker::EncodeCreateTopics(
      {.topics = {{.name = name, .partitions = partitions, .replication_factor = 3}}});
  broker::Broker& asked = brokers_.front()->broker();
  asked.controller().Ask(broker::CallKind::kCreateTopics, Slice::CopyOf(payload),
                         scheduler_.Now() + seconds(10), [](Result<Slice>) {});
  const auto there = [&] {
    const auto topic = asked.Image()->FindTopic(name);
    if (topic) topics_[topic->id] = partitions;
    return topic && EveryReplicaLevel(brokers_);
  };
  if (!Await(there, seconds(20)))
    Violation(fmt::format("topic {} was not created within 20 s", name));
}

// One record to every partition that has a leader; what is acknowledged has to stay.
void OperatorWorld::Write() {
  for (const BrokerId id : Running()) {
    for (const auto& [topic, partitions] : topics_) {
      for (std::int32_t number = 0; number < partitions; ++number) {
        auto* partition = MachineOf(id)->broker().replicas().Find(topic, number);
        if (partition && partition->Status().leads) WriteTo(*partition, {topic, number}, id);
      }
    }
  }
}

void OperatorWorld::WriteTo(broker::Partition& partition, const LogId& log, BrokerId leader) {
  const std::string value = fmt::format("i{}:{}", log.partition, ++values_);
  oracle_.Sent(value);
  wal::RecordBuilder batch({});
  batch.Add({.timestamp = 1, .key = {}, .value = value, .headers = {}});
  partition.Append({.batch = batch.Build()}, [this, log, value, leader](auto result) {
    if (result.error != broker::KafkaError::kNone) return;
    acknowledged_by_.insert(leader);
    if (auto wrong = oracle_.Acknowledged(log, result.base_offset, value); !wrong.empty())
      Violation(wrong);
  });
}

void OperatorWorld::Act() {
  Look();
  SimBroker& any = *brokers_[rng_.Below(brokers_.size())];
  switch (rng_.Below(13)) {
    case 0:
    case 1:
    case 2:
      log_->Info("OPERATOR stops broker {}", any.id().value);
      return any.Kill();
    case 3:
    case 4:
    case 5:
      return Restart(any);
    case 6:
      return LoseDisk();
    case 7:
      return FormatNewcomer();
    case 8:
      return FormatNamesake();
    default:
      return TryCommand();
  }
}

// Whoever runs goes on.
void OperatorWorld::Restart(SimBroker& broker) {
  if (broker.alive() && !broker.ended()) return;
  log_->Info("OPERATOR starts broker {}", broker.id().value);
  broker.Start();
}

int RunOperator(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return OperatorWorld(seed, log).Run();
  });
}

}  // namespace kronika::sim
