#include "tests/sim/operator/operator_cluster.h"

#include <algorithm>
#include <utility>

namespace kronika::sim {

using metadata::BrokerState;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// A directory that asked is remembered for five seconds, and a command may take eight.
constexpr Duration kAskedLately = seconds(15);
// Who speaks is known by then, and who is silent.
constexpr Duration kHeardWithin = seconds(3);

}  // namespace

OperatorCluster::OperatorCluster(std::uint64_t seed, SeedArguments::Log log)
    : SimEnvironment(seed, log, /*with_clients=*/false),
      plan_(SmallPlan(rng_.Chance(0.5) ? 3 : 5)),
      model_(plan_.founders) {
  plan_.log = &log_;
  plan_.has_shards = HasShards(seed);
  plan_.groups_syncs = GroupsSyncs(seed);
  plan_.journal.run_bytes_min = RunBytesMin(seed);
  plan_.journal.replay_memory_bytes = ReplayMemoryBytes(seed);
  plan_.journal.forced_run_mode_period = ForcedRunModePeriod(seed);
  // Nobody puts back an older directory here.
  log_.watch = [this](const std::string& text) {
    if (text.starts_with("closed the connections to") &&
        text.find("rolled back") != std::string::npos)
      Violation("a healthy broker is called a copy: " + text);
  };
  plan_.violate = [this](const std::string& what) { Violation(what); };
  for (std::size_t i = 0; i < plan_.founders.size(); ++i) {
    directories_.push_back(plan_.founders[i].directory);
    brokers_.push_back(std::make_unique<SimBroker>(scheduler_, network_, rng_, plan_, i));
  }
}

OperatorCluster::~OperatorCluster() {
  namesakes_.clear();
  for (auto* machines : {&brokers_, &strangers_, &gone_}) machines->clear();
}

bool OperatorCluster::Await(const std::function<bool()>& condition, Duration limit) {
  for (const Instant end = scheduler_.Now() + limit; scheduler_.Now() < end;) {
    scheduler_.RunFor(milliseconds(100));
    Look();
    if (Failed() || condition()) return true;
  }
  return false;
}

std::set<BrokerId> OperatorCluster::Running() const {
  std::set<BrokerId> out;
  for (const auto& broker : brokers_) {
    const bool is_new = lost_ && lost_->broker == broker->id();
    if (broker->running() && !is_new && !broker->broker().decommissioned())
      out.insert(broker->id());
  }
  return out;
}

SimBroker* OperatorCluster::MachineOf(BrokerId broker) const {
  for (const auto* machines : {&brokers_, &strangers_, &gone_}) {
    const auto found =
        std::ranges::find(*machines, broker, [](const auto& each) { return each->id(); });
    if (found != machines->end()) return found->get();
  }
  return nullptr;
}

const metadata::ImagePtr& OperatorCluster::Newest() {
  for (const BrokerId id : Running()) {
    const auto image = MachineOf(id)->broker().Image();
    if (!newest_ || image->applied > newest_->applied) newest_ = image;
  }
  return newest_;
}

void OperatorCluster::Look() {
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

void OperatorCluster::Restart(SimBroker& broker) {
  if (broker.alive() && !broker.ended()) return;
  log_.Info("OPERATOR starts broker {}", broker.id().value);
  broker.Start();
}

Surroundings OperatorCluster::LookBefore() {
  Look();
  Surroundings around{.ran = Running(), .before = newest_};
  for (const auto& [applicant, asked] : asked_) {
    if (scheduler_.Now() - asked.since > kHeardWithin) around.asks.insert(applicant);
  }
  std::erase_if(ran_,
                [this](const auto& ran) { return scheduler_.Now() - ran.second > kHeardWithin; });
  return around;
}

void OperatorCluster::LookAfter(Surroundings& around) {
  const std::set<Applicant> still = Applicants();
  std::erase_if(around.asks, [&](const Applicant& each) { return !still.contains(each); });
  std::erase_if(asked_, [this](const auto& asked) {
    return scheduler_.Now() - asked.second.last > kAskedLately;
  });
  for (const auto& [applicant, asked] : asked_) around.asked.insert(applicant);
  around.asked.insert(still.begin(), still.end());
  around.runs = Running();
  around.heard = around.runs;
  for (const auto& [id, when] : ran_) around.heard.insert(id);
  around.after = Newest();
}

SeedReport OperatorCluster::TakeReport() {
  report_.events = scheduler_.events_run();
  report_.hash = scheduler_.Digest() ^ network_.digest();
  return std::move(report_);
}

}  // namespace kronika::sim
