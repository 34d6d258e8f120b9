// Confirmations: the transactions that want to open on a partition, and what their coordinators
// said. A transaction that opened unknown to its coordinator would never get a marker.
//
//   Await ─▶ asked ─▶ confirmed ─▶ its first batch is appended: forgotten
//              └────▶ refused ─▶ Await asks again
//   a marker that ends it, at any point ─▶ forgotten, and who waits is refused
//
// On the partition's loop; it lives no longer than one term's Leader.
// 1. An answer counts only if no marker for that transaction was appended since the question.
// 2. Those who wait for one answer are told in the order in which they came.
//
// Source: KIP-890.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/loop.h"
#include "broker/partition/partition.h"

namespace kronika::broker {

class Confirmations : public std::enable_shared_from_this<Confirmations> {
 public:
  static constexpr std::size_t kTransactionsMax = 10'000;
  static constexpr std::size_t kWaitingMax = 64;  // for one answer

  struct Opening {
    ProducerAndEpoch producer;
    std::int32_t sequence = INT32_MAX;  // the producer's first batch here has no higher one
  };
  // `done` runs without an error once the transaction is confirmed, possibly inside the call.
  void Await(const Opening& opening, Instant now, const AskCoordinator& ask, AppendDone done);
  bool IsConfirmed(ProducerAndEpoch producer) const;
  // The lowest sequence that tried to open this confirmed transaction. A batch that was refused
  // comes again, and a later one must not take its place.
  std::int32_t FirstSequence(ProducerAndEpoch producer) const;

  void OnOpened(ProducerAndEpoch producer);
  void OnMarker(const TransactionMarker& marker);
  // Those who wait get `refusal`. What is confirmed stays so.
  void RefuseWaiting(const AppendResult& refusal);

 private:
  struct Transaction {
    std::uint64_t question = 0;  // the number of the one under way; 0: none
    bool confirmed = false;
    std::int32_t first_sequence = INT32_MAX;
    Instant wanted_at;
    std::vector<AppendDone> waiting;
  };
  void OnAnswer(ProducerAndEpoch producer, std::uint64_t question, KafkaError error);
  void ForgetIdle(Instant now);

  std::map<ProducerAndEpoch, Transaction> transactions_;
  std::uint64_t questions_ = 0;
  Instant next_look_;
};

}  // namespace kronika::broker
