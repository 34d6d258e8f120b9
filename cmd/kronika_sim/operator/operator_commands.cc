// The commands that the operator gives, and what is checked of each answer.
#include <fmt/format.h>

#include <algorithm>

#include "broker/controller/absence_check.h"
#include "broker/controller/addition_check.h"
#include "broker/rpc/calls.h"
#include "cmd/kronika_sim/operator/operator_advice.h"
#include "cmd/kronika_sim/operator/operator_world.h"
#include "cmd/kronika_sim/seeds/sim_log.h"

namespace kronika::sim {

using metadata::BrokerState;
using metadata::StateChange;
using std::chrono::seconds;
using Verb = OperatorCommand::Verb;

namespace {

// A directory that asked is remembered for five seconds, and a command may take eight.
constexpr Duration kAskedLately = seconds(15);
// Who speaks is known by then, and who is silent.
constexpr Duration kHeardWithin = seconds(3);

struct Question {
  broker::CallKind kind{};
  std::string payload;
};

Question QuestionOf(const OperatorCommand& command) {
  const auto state = [&](StateChange change) {
    return Question{broker::CallKind::kChangeState,
                    broker::EncodeStateRequest({command.broker, change})};
  };
  switch (command.verb) {
    case Verb::kReplace:
      return {broker::CallKind::kReplaceLostBroker,
              broker::EncodeReplacement({command.broker, command.directory, 0})};
    case Verb::kAdd:
      return {broker::CallKind::kAddBroker,
              broker::EncodeAddition({command.broker, command.directory})};
    case Verb::kDrain:
      return state(StateChange::kDrain);
    case Verb::kUndrain:
      return state(StateChange::kUndrain);
    case Verb::kDecommission:
      return state(StateChange::kDecommission);
  }
  std::unreachable();
}

bool IsUnknown(ErrorCode code) {
  return code == ErrorCode::kTimedOut || code == ErrorCode::kUnavailable ||
         code == ErrorCode::kNotLeader;
}

}  // namespace

// Mostly nearly right, as one does by a slip, and often what this operator always does.
OperatorCommand OperatorWorld::AnyCommand() {
  constexpr Verb kVerbs[] = {Verb::kReplace,      Verb::kReplace,     Verb::kAdd,
                             Verb::kAdd,          Verb::kDrain,       Verb::kUndrain,
                             Verb::kDecommission, Verb::kDecommission};
  const auto any = [&] { return kVerbs[rng_.Below(std::size(kVerbs))]; };
  if (!habit_) habit_ = any();
  const auto last = static_cast<std::uint64_t>(model_.LastId().value);
  OperatorCommand out{.verb = rng_.Chance(0.4) ? *habit_ : any(),
                      .broker = {static_cast<std::int32_t>(1 + rng_.Below(last + 1))}};
  if (out.verb != Verb::kReplace && out.verb != Verb::kAdd) return out;
  const std::set<Applicant> asking = Applicants();
  const bool names_it = out.verb == Verb::kReplace || rng_.Chance(0.5);
  if (names_it) out.directory = directories_[rng_.Below(directories_.size())];
  if (names_it && rng_.Chance(0.05)) out.directory.bytes[1] = 1;  // nobody has it
  if (asking.empty()) return out;
  const Applicant& one =
      *std::next(asking.begin(), static_cast<std::ptrdiff_t>(rng_.Below(asking.size())));
  if (rng_.Chance(0.7)) out.broker = one.broker;
  if (names_it && rng_.Chance(0.7)) out.directory = one.directory;
  return out;
}

OperatorWorld::Answer OperatorWorld::Ask(const OperatorCommand& command) {
  const std::set<BrokerId> running = Running();
  if (running.empty()) return {.unknown = true};
  const auto asked =
      std::next(running.begin(), static_cast<std::ptrdiff_t>(rng_.Below(running.size())));
  const Question question = QuestionOf(command);
  auto said = std::make_shared<std::optional<Result<Slice>>>();
  MachineOf(*asked)->broker().controller().Ask(
      question.kind, Slice::CopyOf(question.payload), scheduler_.Now() + seconds(8),
      [said](Result<Slice> answer) { said->emplace(std::move(answer)); });
  scheduler_.RunUntilTrue([&] { return said->has_value(); }, seconds(10));
  if (!said->has_value()) return {.by = *asked, .unknown = true};
  const Result<Slice>& answer = **said;
  if (!answer && answer.error().code != ErrorCode::kAlreadyExists)
    return {
        .by = *asked, .unknown = IsUnknown(answer.error().code), .refusal = answer.error().text};
  Answer out{.by = *asked, .taken = true};
  if (command.verb != Verb::kAdd) return out;
  if (const auto outcome = broker::DecodeAdditionOutcome(answer->bytes()))
    out.directory = outcome->directory;
  return out;
}

// It ran all the while, and most of those who vote did.
void OperatorWorld::CheckSilence(const OperatorCommand& command, const Surroundings& around) {
  const auto& voters = around.after->metadata_group.voters;
  const auto there = std::ranges::count_if(voters, [&](raft::ReplicaId voter) {
    return around.ran.contains(voter.broker) && around.runs.contains(voter.broker);
  });
  if (static_cast<std::size_t>(there) > voters.size() / 2 && !around.after->metadata_group.wish)
    Violation(fmt::format("'{}' was not answered, and {} of {} voters run:{}", command.Describe(),
                          there, voters.size(), DescribeGroups(brokers_)));
}

void OperatorWorld::CheckTaken(OperatorCommand command, const Answer& answer,
                               const Surroundings& around) {
  if (const auto why_not = model_.WhyNot(command, around); !why_not.empty())
    return Violation(fmt::format("'{}' was taken, although {}", command.Describe(), why_not));
  if (model_.Repeats(command)) return Count("command repeated");
  Count(fmt::format("{} taken", NameOf(command.verb)));
  if (command.directory.IsZero()) command.directory = answer.directory;
  model_.Take(command);
}

void OperatorWorld::LookAfter(Surroundings& around) {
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

// True once it is taken.
bool OperatorWorld::GiveCommand(const OperatorCommand& command) {
  Look();
  Surroundings around{.ran = Running(), .before = newest_};
  for (const auto& [applicant, asked] : asked_) {
    if (scheduler_.Now() - asked.since > kHeardWithin) around.asks.insert(applicant);
  }
  std::erase_if(ran_,
                [this](const auto& ran) { return scheduler_.Now() - ran.second > kHeardWithin; });
  const Answer answer = Ask(command);
  log_->Info("OPERATOR '{}': {}", command.Describe(),
             answer.taken     ? "taken"
             : answer.unknown ? "no answer"
                              : answer.refusal);
  // What was not answered may be decided on a little later.
  if (answer.unknown) scheduler_.RunFor(seconds(5));
  LookAfter(around);
  if (answer.unknown) {
    model_.MayTake(command, model_.WhyNot(command, around));
    if (around.runs.contains(answer.by)) CheckSilence(command, around);
    return false;
  }
  if (answer.taken) CheckTaken(command, answer, around);
  // Before a refusal is judged: here the model learns of commands that were taken unanswered.
  if (const auto differs = model_.Compare(*newest_); !differs.empty())
    Violation(fmt::format("after '{}' {}", command.Describe(), differs));
  if (!answer.taken) {
    Count(fmt::format("{} refused", NameOf(command.verb)));
    if (const auto wrong = WrongAdvice(command, answer.refusal, model_, around); !wrong.empty())
      Violation(fmt::format("'{}' was refused with the wrong advice, {}: {}", command.Describe(),
                            wrong, answer.refusal));
  }
  Look();
  return answer.taken;
}

}  // namespace kronika::sim
