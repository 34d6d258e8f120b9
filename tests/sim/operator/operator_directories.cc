// What the operator formats and starts, rightly and wrongly: the new disk of a broker that lost its
// own, new brokers, and directories for an id that somebody has.
#include <fmt/format.h>

#include <algorithm>

#include "metadata/identity/additions.h"
#include "metadata/identity/founding_advice.h"
#include "tests/sim/operator/operator_cluster.h"

namespace kronika::sim {

using metadata::BrokerState;
using std::chrono::seconds;

namespace {

constexpr std::size_t kMachinesMax = 7;
constexpr std::size_t kNamesakesMax = 2;

}  // namespace

Uuid OperatorCluster::NewDirectory() {
  Uuid out;
  out.bytes[0] = static_cast<std::uint8_t>(directories_.size() + 1);
  directories_.push_back(out);
  return out;
}

// The one of the founding lies around somewhere; a live broker prints that of now.
metadata::FoundingText OperatorCluster::AnyText() {
  const metadata::FoundingText founding = plan_.FoundingText();
  if (rng_.Chance(0.3)) return founding;
  return metadata::FoundingTextOf(*newest_).value_or(founding);
}

metadata::Identity OperatorCluster::JoinerOf(BrokerId broker, const Uuid& directory) const {
  return metadata::JoinerIdentity(*metadata::FoundingTextOf(*newest_), broker, directory);
}

bool OperatorCluster::LoseDisk() {
  const bool all_are_there = std::ranges::all_of(
      model_.members(), [this](const auto& member) { return MachineOf(member.first) != nullptr; });
  if (lost_ || !all_are_there) return false;
  for (auto& broker : brokers_) Restart(*broker);
  const auto level = [this] {
    return newest_->metadata_group.voters.size() >= 3 && EveryReplicaLevel(brokers_) &&
           !MembersChange(*newest_);
  };
  if (!Await(level, seconds(60))) {
    Violation("not every replica is level within 60 s of the last command:" +
              DescribeGroups(brokers_));
    return true;
  }
  if (Failed()) return true;
  SimBroker& victim = *brokers_[rng_.Below(brokers_.size())];
  Count("disk lost");
  // Without --replace the text gives it a UUID that it had.
  const auto again = metadata::IdentityFrom(AnyText(), victim.id());
  if (again && rng_.Chance(0.25)) {
    Count("formatted without --replace");
    lost_ = {victim.id(), again->directory, true};
    victim.Reformat(*again);
  } else {
    lost_ = {victim.id(), NewDirectory()};
    victim.Reformat(JoinerOf(victim.id(), lost_->directory));
  }
  if (rng_.Chance(0.7)) victim.Start();  // else it is forgotten
  return true;
}

bool OperatorCluster::FormatNewcomer() {
  const auto last = static_cast<std::uint64_t>(model_.LastId().value);
  const BrokerId id{
      static_cast<std::int32_t>(rng_.Chance(0.6) ? last + 1 : 1 + rng_.Below(last + 2))};
  const metadata::FoundingText text = AnyText();
  const HostPort told{"sim", static_cast<std::uint16_t>(9191 + id.value)};
  if (const Status may = metadata::CheckNewcomer(text, id, told); !may) {
    Count("format refused");
    // A `broker add` that got no answer may have been taken since the model last looked.
    Look();
    if (!model_.Find(id) && newest_->FindBroker(id) == nullptr)
      Violation("--add with a free id is refused: " + may.error().text);
    return true;
  }
  if (MachineOf(id) || model_.Find(id)) {
    StartNamesake(metadata::JoinerIdentity(text, id, NewDirectory()), false);
    return true;
  }
  if (brokers_.size() + strangers_.size() + gone_.size() >= kMachinesMax) return false;
  Count("newcomer formatted");
  strangers_.push_back(std::make_unique<SimBroker>(
      scheduler_, network_, rng_, plan_, metadata::JoinerIdentity(text, id, NewDirectory())));
  if (rng_.Chance(0.8)) strangers_.back()->Start();
  return true;
}

bool OperatorCluster::FormatNamesake() {
  const auto last = static_cast<std::uint64_t>(model_.LastId().value);
  const BrokerId id{static_cast<std::int32_t>(1 + rng_.Below(last + 1))};
  if (!MachineOf(id) && !model_.Find(id)) return FormatNewcomer();
  const auto again = metadata::IdentityFrom(AnyText(), id);
  const bool stale = again && rng_.Chance(0.4);
  StartNamesake(stale ? *again : JoinerOf(id, NewDirectory()), stale);
  return true;
}

void OperatorCluster::StartNamesake(metadata::Identity identity, bool stale) {
  if (namesakes_.size() == kNamesakesMax) namesakes_.erase(namesakes_.begin());
  Count("second process with an id");
  identity.format_nonce = metadata::DrawNonce(rng_);
  namesakes_.push_back(
      std::make_unique<Namesake>(scheduler_, std::move(identity), stale,
                                 [this](const raft::PeerHello& hello) { OnKnock(hello); }));
  for (std::uint64_t starts = 1 + rng_.Below(3); starts > 0; --starts)
    namesakes_.back()->Start(metadata::DrawNonce(rng_));
}

// Who does not know the id may take it for a new one's, and who joins takes everybody.
void OperatorCluster::OnKnock(const raft::PeerHello& hello) {
  for (const BrokerId id : Running()) {
    broker::Broker& judge = MachineOf(id)->broker();
    if (id == hello.broker) continue;
    const bool knows = judge.Image()->FindBroker(hello.broker) != nullptr;
    const auto judged = judge.handshake().CheckHello(hello);
    if (judged && knows) {
      return Violation(fmt::format("broker {} takes another process for broker {}", id.value,
                                   hello.broker.value));
    }
  }
}

std::set<Applicant> OperatorCluster::Applicants() const {
  std::set<Applicant> out;
  for (const auto& namesake : namesakes_) out.insert(namesake->applicant());
  for (const auto& stranger : strangers_) {
    if (stranger->running()) out.insert({stranger->id(), stranger->directory()});
  }
  // One that was formatted again ends when it is refused.
  const SimBroker* replacement = lost_ ? MachineOf(lost_->broker) : nullptr;
  if (replacement && (replacement->running() || replacement->ended())) out.insert(*lost_);
  return out;
}

// Whatever was let in is of the cluster, and is started some time.
void OperatorCluster::LetIn() {
  for (const auto& [id, member] : model_.members()) {
    if (member.state != BrokerState::kGone) Welcome(id, member.directory);
  }
}

void OperatorCluster::Welcome(BrokerId broker, const Uuid& directory) {
  const Applicant let_in{broker, directory};
  if (lost_ == let_in) lost_.reset();
  const auto stranger =
      std::ranges::find(strangers_, broker, [](const auto& each) { return each->id(); });
  const auto namesake =
      std::ranges::find(namesakes_, let_in, [](const auto& each) { return each->applicant(); });
  SimBroker* machine = MachineOf(broker);
  if (namesake != namesakes_.end()) {
    // It goes on where the broker was.
    namesakes_.erase(namesake);
    if (lost_ && lost_->broker == broker) lost_.reset();
    if (machine) {
      machine->Reformat(JoinerOf(broker, directory));
      machine->Start();
    }
  }
  if (stranger == strangers_.end() || machine->directory() != directory) return;
  brokers_.push_back(std::move(*stranger));
  strangers_.erase(stranger);
}

void OperatorCluster::StartRightProcesses() {
  namesakes_.clear();
  for (auto* machines : {&brokers_, &strangers_})
    for (auto& machine : *machines) Restart(*machine);
  // Formatted without --replace, or given to another broker by a slip.
  if (lost_ && (lost_->stale || model_.OwnerOf(lost_->directory) != kNoBroker)) {
    lost_ = {lost_->broker, NewDirectory()};
    SimBroker& machine = *MachineOf(lost_->broker);
    machine.Reformat(JoinerOf(lost_->broker, lost_->directory));
    machine.Start();
  }
}

void OperatorCluster::StartOnNewDirectory(SimBroker& stranger) {
  stranger.Reformat(JoinerOf(stranger.id(), NewDirectory()));
  stranger.Start();
}

void OperatorCluster::DropStranger(BrokerId id) {
  std::erase_if(strangers_, [id](const auto& each) { return each->id() == id; });
}

}  // namespace kronika::sim
