#include "tests/sim/operator/operator_commands.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/controller/absence_check.h"
#include "broker/controller/addition_check.h"
#include "broker/rpc/operations.h"
#include "tests/sim/operator/operator_advice.h"

namespace kronika::sim {

using metadata::StateChange;
using std::chrono::seconds;
using Verb = OperatorCommand::Verb;

namespace {

struct Question {
  broker::CallKind kind{};
  std::string payload;
};

Question QuestionOf(const OperatorCommand& command) {
  const auto state = [&](StateChange change) {
    return Question{broker::CallKind::kChangeState,
                    broker::EncodePayload(broker::StateRequest{command.broker, change})};
  };
  switch (command.verb) {
    case Verb::kReplace:
      return {
          broker::CallKind::kReplaceLostBroker,
          broker::EncodePayload(broker::ReplacementRequest{command.broker, command.directory, 0})};
    case Verb::kAdd:
      return {broker::CallKind::kAddBroker,
              broker::EncodePayload(broker::AdditionRequest{command.broker, command.directory})};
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
OperatorCommand OperatorCommands::AnyCommand() {
  constexpr Verb kVerbs[] = {Verb::kReplace,      Verb::kReplace,     Verb::kAdd,
                             Verb::kAdd,          Verb::kDrain,       Verb::kUndrain,
                             Verb::kDecommission, Verb::kDecommission};
  const auto any = [&] { return kVerbs[cluster_.rng().Below(std::size(kVerbs))]; };
  if (!habit_) habit_ = any();
  const auto last = static_cast<std::uint64_t>(cluster_.model().LastId().value);
  OperatorCommand out{.verb = cluster_.rng().Chance(0.4) ? *habit_ : any(),
                      .broker = {static_cast<std::int32_t>(1 + cluster_.rng().Below(last + 1))}};
  if (out.verb != Verb::kReplace && out.verb != Verb::kAdd) return out;
  const std::set<Applicant> asking = cluster_.Applicants();
  const bool names_it = out.verb == Verb::kReplace || cluster_.rng().Chance(0.5);
  if (names_it)
    out.directory = cluster_.directories()[cluster_.rng().Below(cluster_.directories().size())];
  if (names_it && cluster_.rng().Chance(0.05)) out.directory.bytes[1] = 1;  // nobody has it
  if (asking.empty()) return out;
  const Applicant& one =
      *std::next(asking.begin(), static_cast<std::ptrdiff_t>(cluster_.rng().Below(asking.size())));
  if (cluster_.rng().Chance(0.7)) out.broker = one.broker;
  if (names_it && cluster_.rng().Chance(0.7)) out.directory = one.directory;
  return out;
}

OperatorCommands::Answer OperatorCommands::Ask(const OperatorCommand& command) {
  const std::set<BrokerId> running = cluster_.Running();
  if (running.empty()) return {.unknown = true};
  const auto asked =
      std::next(running.begin(), static_cast<std::ptrdiff_t>(cluster_.rng().Below(running.size())));
  const Question question = QuestionOf(command);
  auto said = std::make_shared<std::optional<Result<Slice>>>();
  cluster_.MachineOf(*asked)->broker().controller().Ask(
      question.kind, Slice::CopyOf(question.payload), cluster_.scheduler().Now() + seconds(8),
      [said](Result<Slice> answer) { said->emplace(std::move(answer)); });
  cluster_.scheduler().RunUntilTrue([&] { return said->has_value(); }, seconds(10));
  if (!said->has_value()) return {.by = *asked, .unknown = true};
  const Result<Slice>& answer = **said;
  if (!answer && answer.error().code != ErrorCode::kAlreadyExists)
    return {
        .by = *asked, .unknown = IsUnknown(answer.error().code), .refusal = answer.error().text};
  Answer out{.by = *asked, .taken = true};
  if (command.verb != Verb::kAdd) return out;
  if (const auto outcome = broker::DecodePayload<broker::AdditionOutcome>(answer->bytes()))
    out.directory = outcome->directory;
  return out;
}

// It ran all the while, and most of those who vote did.
void OperatorCommands::CheckSilence(const OperatorCommand& command, const Surroundings& around) {
  const auto& voters = around.after->metadata_group.voters;
  const auto there = std::ranges::count_if(voters, [&](raft::ReplicaId voter) {
    return around.ran.contains(voter.broker) && around.runs.contains(voter.broker);
  });
  if (static_cast<std::size_t>(there) > voters.size() / 2 && !around.after->metadata_group.wish)
    cluster_.Violation(fmt::format("'{}' was not answered, and {} of {} voters run:{}",
                                   command.Describe(), there, voters.size(),
                                   DescribeGroups(cluster_.brokers())));
}

void OperatorCommands::CheckTaken(OperatorCommand command, const Answer& answer,
                                  const Surroundings& around) {
  if (const auto why_not = cluster_.model().WhyNot(command, around); !why_not.empty())
    return cluster_.Violation(
        fmt::format("'{}' was taken, although {}", command.Describe(), why_not));
  if (cluster_.model().Repeats(command)) return cluster_.Count("command repeated");
  cluster_.Count(fmt::format("{} taken", NameOf(command.verb)));
  if (command.directory.IsZero()) command.directory = answer.directory;
  cluster_.model().Take(command);
}

bool OperatorCommands::GiveCommand(const OperatorCommand& command) {
  Surroundings around = cluster_.LookBefore();
  const Answer answer = Ask(command);
  cluster_.log().Info("OPERATOR '{}': {}", command.Describe(),
                      answer.taken     ? "taken"
                      : answer.unknown ? "no answer"
                                       : answer.refusal);
  // What was not answered may be decided on a little later.
  if (answer.unknown) cluster_.scheduler().RunFor(seconds(5));
  cluster_.LookAfter(around);
  if (answer.unknown) {
    cluster_.model().MayTake(command, cluster_.model().WhyNot(command, around));
    if (around.runs.contains(answer.by)) CheckSilence(command, around);
    return false;
  }
  if (answer.taken) CheckTaken(command, answer, around);
  // Before a refusal is judged: here the model learns of commands that were taken unanswered.
  if (const auto differs = cluster_.model().Compare(*cluster_.newest()); !differs.empty())
    cluster_.Violation(fmt::format("after '{}' {}", command.Describe(), differs));
  if (!answer.taken) {
    cluster_.Count(fmt::format("{} refused", NameOf(command.verb)));
    if (const auto wrong = WrongAdvice(command, answer.refusal, cluster_.model(), around);
        !wrong.empty())
      cluster_.Violation(fmt::format("'{}' was refused with the wrong advice, {}: {}",
                                     command.Describe(), wrong, answer.refusal));
  }
  cluster_.Look();
  return answer.taken;
}

}  // namespace kronika::sim
