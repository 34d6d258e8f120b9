// See confirmations.h.
#include "broker/partition/confirmations.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kronika::broker {
namespace {

constexpr Duration kIdleMax = std::chrono::minutes(2);  // Java's delivery.timeout.ms

AppendResult TooManyWait() {
  return {
      .error = KafkaError::kNotEnoughReplicas,
      .text = "too many batches are waiting for verification by transaction coordinators; retry"};
}

}  // namespace

void Confirmations::Await(const Opening& opening, Instant now, const AskCoordinator& ask,
                          AppendDone done) {
  const ProducerAndEpoch producer = opening.producer;
  ForgetIdle(now);
  if (transactions_.size() >= kTransactionsMax && !transactions_.contains(producer))
    return done(TooManyWait());
  Transaction& transaction = transactions_[producer];
  transaction.wanted_at = now;
  transaction.first_sequence = std::min(transaction.first_sequence, opening.sequence);
  if (transaction.confirmed) return done({});
  if (transaction.waiting.size() >= kWaitingMax) return done(TooManyWait());
  transaction.waiting.push_back(std::move(done));
  if (transaction.question != 0) return;
  transaction.question = ++questions_;
  ask(producer, [alive = weak_from_this(), producer, question = questions_](KafkaError error) {
    if (const auto self = alive.lock()) self->OnAnswer(producer, question, error);
  });
}

void Confirmations::OnAnswer(ProducerAndEpoch producer, std::uint64_t question, KafkaError error) {
  const auto found = transactions_.find(producer);
  if (found == transactions_.end() || found->second.question != question) return;
  found->second.question = 0;
  found->second.confirmed = error == KafkaError::kNone;
  for (AppendDone& done : std::exchange(found->second.waiting, {})) done({.error = error});
}

bool Confirmations::IsConfirmed(ProducerAndEpoch producer) const {
  const auto found = transactions_.find(producer);
  return found != transactions_.end() && found->second.confirmed;
}

std::int32_t Confirmations::FirstSequence(ProducerAndEpoch producer) const {
  return transactions_.at(producer).first_sequence;
}

void Confirmations::OnOpened(ProducerAndEpoch producer) {
  if (IsConfirmed(producer)) transactions_.erase(producer);
}

void Confirmations::OnMarker(const TransactionMarker& marker) {
  std::vector<std::pair<AppendDone, KafkaError>> voided;
  auto at = transactions_.lower_bound({marker.producer_id, INT16_MIN});
  while (at != transactions_.end() && at->first.id == marker.producer_id &&
         marker.Ends(at->first.epoch)) {
    const KafkaError error = at->first.epoch < marker.producer_epoch
                                 ? KafkaError::kInvalidProducerEpoch
                                 : KafkaError::kInvalidTxnState;
    for (AppendDone& done : at->second.waiting) voided.emplace_back(std::move(done), error);
    at = transactions_.erase(at);
  }
  for (auto& [done, error] : voided)
    done({.error = error, .text = "the transaction ended before this batch could be appended"});
}

void Confirmations::RefuseWaiting(const AppendResult& refusal) {
  std::vector<AppendDone> refused;
  for (auto& [producer, transaction] : transactions_) {
    transaction.question = 0;
    std::ranges::move(transaction.waiting, std::back_inserter(refused));
    transaction.waiting.clear();
  }
  for (AppendDone& done : refused) done(refusal);
}

void Confirmations::ForgetIdle(Instant now) {
  if (now < next_look_) return;
  next_look_ = now + kIdleMax;
  std::erase_if(transactions_, [now](const auto& entry) {
    return entry.second.waiting.empty() && now - entry.second.wanted_at > kIdleMax;
  });
}

}  // namespace kronika::broker
