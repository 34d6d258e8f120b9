// TransactionParts: the classes of this folder, put together for one broker. On the main loop.
#pragma once

#include "broker/coordinator/transaction/confirm_calls.h"
#include "broker/coordinator/transaction/marker_calls.h"
#include "broker/rpc/admin_forwarder.h"
#include "metadata/configs/broker_configs.h"

namespace kronika::broker {

struct TransactionParts {
  struct Environment {
    Transactions::Environment replicas;
    Scope& running;  // calls to and from brokers end with it
    Log& log;
    raft::Calls& peers;
    const LeadershipView& leadership;
    AdminForwarder& admin;
    const metadata::BrokerSettings& settings;
    BrokerId self;
    Sharded<Partitions> partitions;  // to which markers are written
    std::uint64_t process_nonce = 0;
    MarkerCalls::OnBlocked on_blocked = nullptr;
  };
  explicit TransactionParts(const Environment& with);

  AnyBrokerCalls calls;
  MarkerCalls markers;
  Transactions transactions;
  ConfirmCalls confirmer;
};

}  // namespace kronika::broker
