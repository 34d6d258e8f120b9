#include "broker/coordinator/transaction/transaction_parts.h"

#include <utility>

namespace kronika::broker {
namespace {

TransactionContext MakeContext(const TransactionParts::Environment& with, MarkerCalls& markers) {
  auto allocate = [&admin = with.admin](std::move_only_function<void(std::int64_t)> done) {
    admin.AllocateProducerId(
        [done = std::move(done)](ProducerIdentity given) mutable { done(given.id); });
  };
  return {.log = with.log,
          .options = {.abort_interval_ms = with.settings.transaction_abort_interval_ms,
                      .id_expiration_ms = with.settings.transactional_id_expiration_ms,
                      .id_check_interval_ms = with.settings.transactional_id_check_interval_ms},
          .send_markers = [&markers](MarkerJob job) { markers.Send(std::move(job)); },
          .allocate_producer_id = allocate};
}

}  // namespace

TransactionParts::TransactionParts(const Environment& with)
    : calls(with.running, with.peers, with.self),
      markers({with.replicas.loop, with.log, calls, with.leadership, with.replicas.image,
               with.partitions, with.process_nonce, with.on_blocked}),
      transactions(with.replicas, MakeContext(with, markers)),
      confirmer({with.replicas.loop, calls, with.leadership, with.replicas.image, transactions}) {}

}  // namespace kronika::broker
