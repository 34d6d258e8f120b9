// RemoteCalls: how a shard calls other brokers. It stands in for the main loop's raft::Calls in
// PeerCall::Send().
//
// On the shard's loop. As with raft::Calls, the caller guards `done`.
#pragma once

#include <cstdint>
#include <utility>

#include "base/mailbox.h"
#include "raft/calls.h"

namespace kronika::broker {

class RemoteCalls {
 public:
  explicit RemoteCalls(Remote<raft::Calls> main) : main_(std::move(main)) {}

  void Start(BrokerId to, std::uint32_t kind, Slice payload, Duration timeout,
             Done<Slice> done) const {
    main_.Ask<Slice>(
        [to, kind, payload = std::move(payload), timeout](raft::Calls& calls,
                                                          Callback<Slice> answer) mutable {
          calls.Start(to, kind, std::move(payload), timeout, std::move(answer));
        },
        std::move(done));
  }

 private:
  Remote<raft::Calls> main_;
};

}  // namespace kronika::broker
