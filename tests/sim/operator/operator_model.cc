#include "tests/sim/operator/operator_model.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "tests/sim/brokers/replica_levels.h"

namespace kronika::sim {

using metadata::BrokerState;
using Verb = OperatorCommand::Verb;

namespace {

std::string NameOfGroup(const metadata::Image& image, GroupId id) {
  const auto place = image.FindGroup(id);
  return place ? fmt::format("{}-{}", place.topic->name, place.partition->number)
               : "the metadata group";
}

using Counts = std::function<bool(BrokerId)>;

// Of voters, and of learners whose votes went with their disks: they come back with the new ones.
bool MostCount(const metadata::Image& image, std::vector<raft::ReplicaId> voters,
               const std::vector<raft::ReplicaId>& learners, const Counts& counts) {
  std::ranges::copy_if(learners, std::back_inserter(voters), [&](raft::ReplicaId learner) {
    return image.FindBroker(learner.broker)->replaced_at != Index{};
  });
  const auto there =
      std::ranges::count_if(voters, [&](raft::ReplicaId voter) { return counts(voter.broker); });
  return static_cast<std::size_t>(there) > voters.size() / 2;
}

// The first group that has a replica on `of` (any group: kNoBroker) and no majority that counts, as
// it is or as it is to be.
std::string FirstWithout(const metadata::Image& image, BrokerId of, const Counts& counts) {
  for (const GroupId id : AllGroups(image)) {
    const metadata::GroupMembers& members = *image.FindMembers(id);
    if (of != kNoBroker && !members.ReplicaOf(of).valid()) continue;
    if (MostCount(image, members.voters, members.learners, counts) &&
        (!members.wish || MostCount(image, members.wish->voters, members.wish->learners, counts)))
      continue;
    return NameOfGroup(image, id);
  }
  return "";
}

// Empty if all had one at one end of the command: members may have changed meanwhile.
std::string Lost(const Surroundings& around, BrokerId of, const Counts& counts) {
  const std::string before = FirstWithout(*around.before, of, counts);
  return before.empty() ? "" : FirstWithout(*around.after, of, counts);
}

}  // namespace

std::string_view NameOf(Verb verb) {
  constexpr std::string_view kNames[] = {"replace", "add", "drain", "undrain", "decommission"};
  return kNames[std::to_underlying(verb)];
}

std::string OperatorCommand::Describe() const {
  return fmt::format("{} {}{}", NameOf(verb), broker.value,
                     directory.IsZero() ? "" : " --uuid " + directory.ToString());
}

OperatorModel::OperatorModel(const std::vector<metadata::FoundingVoter>& founders) {
  for (const auto& founder : founders) members_[founder.broker] = {.directory = founder.directory};
}

const OperatorModel::Member* OperatorModel::Find(BrokerId broker) const {
  const auto found = members_.find(broker);
  return found == members_.end() ? nullptr : &found->second;
}

bool OperatorModel::Is(BrokerId broker, BrokerState state) const {
  const Member* member = Find(broker);
  return member && member->state == state;
}

BrokerId OperatorModel::OwnerOf(const Uuid& directory) const {
  for (const auto& [id, member] : members_) {
    if (member.directory == directory) return id;
  }
  return kNoBroker;
}

std::vector<BrokerId> OperatorModel::Others(BrokerId broker, const metadata::Image& image) const {
  std::vector<BrokerId> out = image.RegisteredBrokers();
  std::erase_if(out, [&](BrokerId id) {
    return id == broker || Is(id, BrokerState::kLeaving) || Is(id, BrokerState::kGone);
  });
  return out;
}

bool OperatorModel::Repeats(const OperatorCommand& command) const {
  const Member* member = Find(command.broker);
  if (!member) return false;
  switch (command.verb) {
    case Verb::kReplace:
      return member->directory == command.directory;
    case Verb::kAdd:
      return member->state != BrokerState::kGone &&
             (command.directory.IsZero() || member->directory == command.directory);
    case Verb::kDrain:
      return member->state == BrokerState::kDrained;
    case Verb::kUndrain:
      return member->state == BrokerState::kServing;
    case Verb::kDecommission:
      return member->state == BrokerState::kLeaving || member->state == BrokerState::kGone;
  }
  std::unreachable();
}

std::string OperatorModel::WhyNoReplacement(const OperatorCommand& command,
                                            const Surroundings& around) const {
  const BrokerId broker = command.broker;
  if (!around.asked.contains({broker, command.directory})) return "that directory does not ask";
  if (around.ran.contains(broker)) return "the broker is alive";
  const std::string lost =
      Lost(around, broker, [&](BrokerId id) { return id != broker && around.heard.contains(id); });
  return lost.empty() ? "" : lost + " is lost with it";
}

std::string OperatorModel::WhyNoAddition(const OperatorCommand& command,
                                         const Surroundings& around) const {
  if (Find(command.broker)) return "the id was used";
  const auto asks = std::ranges::count(around.asks, command.broker, &Applicant::broker);
  if (command.directory.IsZero()) {
    if (asks > 1) return "two directories ask";
    const auto asked = std::ranges::count(around.asked, command.broker, &Applicant::broker);
    return asked == 0 ? "nobody asks" : "";
  }
  if (OwnerOf(command.directory) != kNoBroker) return "the directory is another broker's";
  // One that nobody has seen may be started later.
  const bool another = std::ranges::any_of(around.asks, [&](const Applicant& applicant) {
    return applicant.directory == command.directory && applicant.broker != command.broker;
  });
  const bool asks_itself = around.asked.contains({command.broker, command.directory});
  return !asks_itself && (another || asks > 0) ? "another directory asks" : "";
}

std::string OperatorModel::WhyNoAbsence(const OperatorCommand& command,
                                        const Surroundings& around) const {
  const BrokerId broker = command.broker;
  if (command.verb == Verb::kDrain) {
    if (Is(broker, BrokerState::kLeaving)) return "it is being decommissioned";
    const std::string off = Lost(around, broker, [&](BrokerId id) {
      return id != broker && !Is(id, BrokerState::kDrained) && around.heard.contains(id);
    });
    return off.empty() ? "" : off + " has no majority without it";
  }
  const bool is_used = around.after->HasPartitionOn(broker);
  const std::size_t others = Others(broker, *around.after).size();
  return is_used && others < 3 ? "there are too few others" : "";
}

std::string OperatorModel::WhyNot(const OperatorCommand& command,
                                  const Surroundings& around) const {
  if (Repeats(command)) return "";
  if (command.verb == Verb::kAdd) return WhyNoAddition(command, around);
  if (!Find(command.broker)) return "there is no such broker";
  if (Is(command.broker, BrokerState::kGone)) return "the broker is gone";
  if (command.verb == Verb::kReplace) return WhyNoReplacement(command, around);
  return command.verb == Verb::kUndrain ? "" : WhyNoAbsence(command, around);
}

void OperatorModel::Take(const OperatorCommand& command) {
  if (Repeats(command)) return;
  Member& member = members_[command.broker];
  switch (command.verb) {
    case Verb::kReplace:
    case Verb::kAdd:
      member.directory = command.directory;
      return;
    case Verb::kDrain:
      member.state = BrokerState::kDrained;
      return;
    case Verb::kUndrain:
      member.state = BrokerState::kServing;
      return;
    case Verb::kDecommission:
      member.state = BrokerState::kLeaving;
      return;
  }
}

void OperatorModel::MayTake(const OperatorCommand& command, std::string why_not) {
  unanswered_.push_back({command, std::move(why_not)});
}

void OperatorModel::NoteGone(const metadata::Image& image) {
  for (auto& [id, member] : members_) {
    const metadata::Broker* known = image.FindBroker(id);
    if (member.state == BrokerState::kLeaving && known && known->state == BrokerState::kGone)
      member.state = BrokerState::kGone;
  }
}

bool OperatorModel::Agrees(const metadata::Image& image, BrokerId broker) const {
  const metadata::Broker* known = image.FindBroker(broker);
  const Member* member = Find(broker);
  if (!known || !member) return !known && !member;
  return *member == Member{.directory = known->directory, .state = known->state};
}

std::string OperatorModel::Settle(const metadata::Image& image) {
  for (auto& [command, why_not] : std::exchange(unanswered_, {})) {
    if (Agrees(image, command.broker)) continue;
    OperatorModel with = *this;
    OperatorCommand done = command;
    const metadata::Broker* known = image.FindBroker(command.broker);
    if (done.verb == Verb::kAdd && done.directory.IsZero() && known)
      done.directory = known->directory;
    with.Take(done);
    with.NoteGone(image);
    if (!with.Agrees(image, command.broker)) continue;
    if (!why_not.empty())
      return fmt::format("'{}' was taken, although {}", command.Describe(), why_not);
    *this = std::move(with);
  }
  return "";
}

std::string OperatorModel::Compare(const metadata::Image& image) {
  NoteGone(image);
  if (auto wrong = Settle(image); !wrong.empty()) return wrong;
  std::set<BrokerId> all;
  for (const auto& [id, member] : members_) all.insert(id);
  image.brokers.ForEach([&](BrokerId id, const metadata::Broker&) { all.insert(id); });
  for (const BrokerId id : all) {
    if (Agrees(image, id)) continue;
    const metadata::Broker* known = image.FindBroker(id);
    return fmt::format("broker {} is {} in the cluster, which no command asked for", id.value,
                       known ? fmt::format("{} with directory {}", NameOf(known->state),
                                           known->directory.ToString())
                             : "not");
  }
  return "";
}

std::string GroupWithoutMajority(const metadata::Image& image) {
  return FirstWithout(image, kNoBroker, [&](BrokerId id) {
    const BrokerState state = image.FindBroker(id)->state;
    return state != BrokerState::kDrained && state != BrokerState::kGone;
  });
}

}  // namespace kronika::sim
