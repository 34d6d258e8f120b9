// ConfirmCalls: both ends of the call by which a partition's leader asks a transaction's
// coordinator.
//
// The broker's loop. The partitions that one producer names in a row are one call, and so one
// record of the coordinator's. Nothing is retried here: the client does that.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "base/scope.h"
#include "broker/coordinator/transaction/any_broker_calls.h"
#include "broker/coordinator/transaction/confirmer.h"
#include "broker/coordinator/transaction/peer_payloads.h"
#include "broker/coordinator/transaction/transactions.h"
#include "broker/model/leadership_view.h"

namespace kronika::broker {

class ConfirmCalls final : public TransactionConfirmer {
 public:
  struct Environment {
    Loop& loop;
    AnyBrokerCalls& calls;
    const LeadershipView& leadership;
    std::function<metadata::ImagePtr()> image;
    Transactions& transactions;
  };
  explicit ConfirmCalls(Environment environment);

  void Confirm(ConfirmRequest request, ConfirmationDone done) override;

 private:
  struct Question {
    ConfirmPayload payload;
    std::vector<std::pair<PartitionId, ConfirmationDone>> askers = {};
    void Finish(const Result<Slice>& answer);
  };
  void Ask(Question question);
  void Serve(ConfirmPayload payload, Callback<Slice> done);

  Environment environment_;
  std::vector<Question> unsent_;  // of this turn
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
