// Changes that are one question to the controller and take effect with one index; see admin.h.
#include <algorithm>
#include <utility>

#include "broker/controller/absence_check.h"
#include "broker/controller/admin.h"

namespace kronika::broker {

KafkaError ToKafka(metadata::RefusalCode code) {
  switch (code) {
    case metadata::RefusalCode::kInvalidTopicName:
      return KafkaError::kInvalidTopicException;
    case metadata::RefusalCode::kTopicExists:
      return KafkaError::kTopicAlreadyExists;
    case metadata::RefusalCode::kUnknownTopic:
      return KafkaError::kUnknownTopicOrPartition;
    case metadata::RefusalCode::kUnknownTopicId:
      return KafkaError::kUnknownTopicId;
    case metadata::RefusalCode::kInvalidPartitions:
      return KafkaError::kInvalidPartitions;
    case metadata::RefusalCode::kInvalidReplicationFactor:
      return KafkaError::kInvalidReplicationFactor;
    case metadata::RefusalCode::kInvalidReplicaAssignment:
      return KafkaError::kInvalidReplicaAssignment;
    case metadata::RefusalCode::kInvalidConfig:
      return KafkaError::kInvalidConfig;
    case metadata::RefusalCode::kInvalidRequest:
      return KafkaError::kInvalidRequest;
    case metadata::RefusalCode::kPolicyViolation:
      return KafkaError::kPolicyViolation;
    case metadata::RefusalCode::kNoReassignment:
      return KafkaError::kNoReassignmentInProgress;
    case metadata::RefusalCode::kUnsupportedVersion:
      return KafkaError::kUnsupportedVersion;
    case metadata::RefusalCode::kTopicDenied:
      return KafkaError::kTopicAuthorizationFailed;
    case metadata::RefusalCode::kClusterDenied:
      return KafkaError::kClusterAuthorizationFailed;
    case metadata::RefusalCode::kUnknownUser:
      return KafkaError::kResourceNotFound;
    case metadata::RefusalCode::kUnknownMechanism:
      return KafkaError::kUnsupportedSaslMechanism;
    case metadata::RefusalCode::kUnacceptableCredential:
      return KafkaError::kUnacceptableCredential;
  }
  std::unreachable();
}

// `done` gets what the controller answered behind the index, once that is applied here.
void Admin::Change(Question question, Done<Slice> done) {
  environment_.controller.AskFor(
      question.caller, question.kind, std::move(question.payload), question.deadline,
      [this, owner = scope_.watch(), deadline = question.deadline,
       done = std::move(done)](Result<Slice> answer) mutable {
        if (owner.ended() || !answer) return done(std::move(answer));
        const std::size_t head = EncodeIndex({}).size();
        const auto index = DecodeIndex(answer->bytes().first(std::min(head, answer->size())));
        if (!index) return done(std::unexpected(index.error()));
        auto reached = [this, index = *index] {
          return environment_.metadata.Image()->applied >= index;
        };
        WaitUntil(std::move(reached), deadline, {},
                  [rest = answer->Sub(head, answer->size() - head),
                   done = std::move(done)](std::vector<TopicOutcome>) mutable { done(rest); });
      });
}

namespace {

// Of a change that nothing more is told of.
Done<Slice> WithoutAnswer(Done<void> done) {
  return [done = std::move(done)](Result<Slice> answer) mutable {
    if (!answer) return done(std::unexpected(std::move(answer).error()));
    done({});
  };
}

}  // namespace

void Admin::RaiseVersion(VersionCall call, Done<void> done) {
  const RaiseVersionPayload payload{.version = static_cast<std::uint32_t>(call.version),
                                    .validate_only = call.validate_only};
  Change({CallKind::kRaiseVersion, Slice::CopyOf(EncodeRaiseVersion(payload)), call.deadline,
          call.caller},
         WithoutAnswer(std::move(done)));
}

void Admin::DescribeQuorum(Instant deadline, const metadata::Caller& caller, Done<Quorum> done) {
  environment_.controller.AskFor(caller, CallKind::kDescribeQuorum, Slice(), deadline,
                                 [done = std::move(done)](Result<Slice> answer) mutable {
                                   if (!answer) return done(std::unexpected(answer.error()));
                                   done(DecodeQuorum(answer->bytes()));
                                 });
}

void Admin::ChangeState(const StateRequest& request, Instant deadline,
                        const metadata::Caller& caller, Done<void> done) {
  Change({CallKind::kChangeState, Slice::CopyOf(EncodeStateRequest(request)), deadline, caller},
         WithoutAnswer(std::move(done)));
}

namespace {

// The controller refused some of the `asked`, none, or did not answer.
std::vector<ChangeOutcome> ToOutcomes(const Result<Slice>& answer, std::size_t asked) {
  const auto refusals = answer ? DecodeRefusals(answer->bytes()) : std::unexpected(answer.error());
  std::vector<ChangeOutcome> out(asked);
  for (std::size_t i = 0; i < asked; ++i) {
    if (!refusals) {
      out[i] = {FromError(refusals.error()), refusals.error().text};
    } else if (i < refusals->size() && (*refusals)[i]) {
      out[i] = {ToKafka((*refusals)[i]->code), (*refusals)[i]->text};
    }
  }
  return out;
}

}  // namespace

void Admin::MovePartitions(MovesCall call,
                           std::move_only_function<void(std::vector<ChangeOutcome>)> done) {
  const MovePartitionsPayload payload{.moves = std::move(call.moves),
                                      .factor_may_change = call.factor_may_change};
  Change({CallKind::kMovePartitions, Slice::CopyOf(EncodeMovePartitions(payload)), call.deadline,
          call.caller},
         [asked = payload.moves.size(), done = std::move(done)](Result<Slice> answer) mutable {
           done(ToOutcomes(answer, asked));
         });
}

void Admin::AlterConfigs(ConfigsCall call,
                         std::move_only_function<void(std::vector<ChangeOutcome>)> done) {
  const AlterConfigsPayload payload{.changes = std::move(call.changes),
                                    .validate_only = call.validate_only};
  Change({CallKind::kAlterConfigs, Slice::CopyOf(EncodeAlterConfigs(payload)), call.deadline,
          call.caller},
         [asked = payload.changes.size(), done = std::move(done)](Result<Slice> answer) mutable {
           done(ToOutcomes(answer, asked));
         });
}

namespace {

// More than an entry of the metadata log holds, and less than a frame between brokers.
constexpr std::size_t kAccessCallBytesMax = 4 << 20;

// The controller's answer is about those of `outcomes` that have no error yet.
void AddAnswer(const Result<Slice>& answer, std::vector<AccessOutcome>& outcomes) {
  auto results = answer ? DecodeAccessResults(answer->bytes()) : std::unexpected(answer.error());
  const auto asked = std::ranges::count(outcomes, KafkaError::kNone, &AccessOutcome::error);
  if (results && std::ssize(*results) != asked)
    results = Fail(ErrorCode::kCorruption, "the controller's answer does not fit the question");
  std::size_t next = 0;
  for (AccessOutcome& outcome : outcomes) {
    if (outcome.error != KafkaError::kNone) continue;
    if (!results) {
      outcome = {FromError(results.error()), results.error().text};
    } else if (auto& result = (*results)[next++]; result.refusal) {
      outcome = {ToKafka(result.refusal->code), result.refusal->text};
    } else {
      outcome.removed = std::move(result.removed);
    }
  }
}

}  // namespace

void Admin::ChangeAccess(AccessCall call,
                         std::move_only_function<void(std::vector<AccessOutcome>)> done) {
  std::vector<AccessOutcome> outcomes;
  std::vector<metadata::AccessChange> sound;
  for (auto& change : call.changes) {
    const auto wrong = metadata::CheckAccessChange(change);
    outcomes.push_back(wrong ? AccessOutcome{ToKafka(wrong->code), wrong->text} : AccessOutcome{});
    if (!wrong) sound.push_back(std::move(change));
  }
  auto finish = [outcomes = std::move(outcomes),
                 done = std::move(done)](Result<Slice> answer) mutable {
    AddAnswer(answer, outcomes);
    done(std::move(outcomes));
  };
  Slice payload = Slice::CopyOf(EncodeAccessChanges(sound));
  if (payload.size() > kAccessCallBytesMax) {
    return environment_.loop.Post([finish = std::move(finish)]() mutable {
      finish(Fail(ErrorCode::kInvalidArgument,
                  "too much for one request, so nothing was changed: send fewer changes"));
    });
  }
  Change({CallKind::kChangeAccess, std::move(payload), call.deadline, call.caller},
         std::move(finish));
}

}  // namespace kronika::broker
