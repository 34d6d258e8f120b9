#include "broker/coordinator/transaction/confirm_calls.h"

#include <algorithm>

namespace kronika::broker {
namespace {

// Longer than a call waits for markers in the coordinator.
constexpr Duration kPatience = std::chrono::seconds(3);

// In the words of confirmer.h.
KafkaError ToConfirmation(const TransactionAnswer& answer, PartitionId partition) {
  using enum KafkaError;
  if (answer.error == kProducerFenced) return kInvalidProducerEpoch;
  if (answer.error == kNotCoordinator || answer.error == kCoordinatorLoadInProgress)
    return kCoordinatorNotAvailable;
  return answer.missing.contains(partition) ? kTransactionAbortable : answer.error;
}

}  // namespace

ConfirmCalls::ConfirmCalls(Environment environment) : environment_(std::move(environment)) {
  rpc::ConfirmTransactions::Serve(environment_.calls,
                                  [this](BrokerId, ConfirmPayload payload, Callback<Slice> done) {
                                    Serve(std::move(payload), std::move(done));
                                  });
}

void ConfirmCalls::Confirm(ConfirmRequest request, ConfirmationDone done) {
  CheckOnLoop(scope_);
  const metadata::TopicPtr topic = environment_.image()->FindTopic(request.topic);
  if (!topic) {
    return scope_.Post(
        [done = std::move(done)]() mutable { done(KafkaError::kCoordinatorNotAvailable); });
  }
  if (unsent_.empty()) {
    scope_.Post([this] {
      for (Question& question : std::exchange(unsent_, {})) Ask(std::move(question));
    });
  }
  const auto kind =
      request.add ? PartitionsCall::Kind::kAddByLeader : PartitionsCall::Kind::kVerify;
  const ConfirmPayload* last = unsent_.empty() ? nullptr : &unsent_.back().payload;
  const bool joins = last && last->call.producer == request.producer && last->call.kind == kind &&
                     last->transactional_id == request.transactional_id;
  if (!joins)
    unsent_.push_back({.payload = {std::move(request.transactional_id), {kind, request.producer}}});
  const PartitionId partition{request.topic, request.partition};
  unsent_.back().payload.call.partitions.Add(partition, topic->name, topic->created_at);
  unsent_.back().askers.emplace_back(partition, std::move(done));
}

void ConfirmCalls::Ask(Question question) {
  const auto place = environment_.transactions.PlaceOf(question.payload.transactional_id);
  const BrokerId coordinator =
      place ? environment_.leadership.Find(place->topic, place->number).leader : kNoBroker;
  if (coordinator == kNoBroker)
    return question.Finish(
        Fail(ErrorCode::kUnavailable, "no coordinator is available for the transactional id"));
  const auto asked = std::make_shared<Question>(std::move(question));
  rpc::ConfirmTransactions::Send(environment_.calls, coordinator, asked->payload, kPatience,
                                 [asked](const Result<Slice>& answer) { asked->Finish(answer); });
}

void ConfirmCalls::Question::Finish(const Result<Slice>& answer) {
  const std::set<PartitionId> ids = payload.call.partitions.Ids();
  const std::vector<PartitionId> asked(ids.begin(), ids.end());
  const auto errors = DecodeErrors(answer, asked.size(), KafkaError::kCoordinatorNotAvailable);
  for (auto& [partition, done] : askers) {
    const auto at = std::ranges::lower_bound(asked, partition) - asked.begin();
    done(errors[static_cast<std::size_t>(at)]);
  }
}

void ConfirmCalls::Serve(ConfirmPayload payload, Callback<Slice> done) {
  auto answered = [asked = payload.call.partitions.Ids(),
                   done = std::move(done)](const TransactionAnswer& answer) mutable {
    std::vector<KafkaError> errors;
    for (const PartitionId& partition : asked) errors.push_back(ToConfirmation(answer, partition));
    done(EncodeErrors(errors));
  };
  environment_.transactions.Call(payload.transactional_id, std::move(payload.call),
                                 std::move(answered));
}

}  // namespace kronika::broker
