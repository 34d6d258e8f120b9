#include "tests/sim/operator/operator_namesake.h"

#include <utility>

#include "broker/membership/peer_guard.h"

namespace kronika::sim {

Namesake::Namesake(SimScheduler& scheduler, metadata::Identity identity, bool stale, Knock knock)
    : loop_(scheduler), identity_(std::move(identity)), stale_(stale), knock_(std::move(knock)) {
  KnockAgain();
}

void Namesake::Start(std::uint64_t process_nonce) {
  // Its journal was never written to.
  if (!identity_.lives.empty()) identity_.lives.back().journal_end = 0;
  metadata::BeginLife(identity_, process_nonce);
}

void Namesake::KnockAgain() {
  loop_.RunAfter(std::chrono::milliseconds(500), [this] { KnockAgain(); });
  if (identity_.lives.empty()) return;
  knock_(broker::HelloOf({.broker = identity_.broker,
                          .directory = identity_.directory,
                          .boot_epoch = identity_.boot_epoch,
                          .listeners = {},
                          .peer = {},
                          .rack = {},
                          .format_nonce = identity_.format_nonce,
                          .process_nonce = identity_.lives.back().process_nonce,
                          .lives = identity_.lives},
                         identity_.cluster));
}

}  // namespace kronika::sim
