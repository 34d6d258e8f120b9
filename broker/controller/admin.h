// Admin: AdminForwarder over the controller: asks it, then waits until this broker itself shows the
// outcome.
//
// On the worker's loop.
// 1. A call that the controller has answered succeeds at its deadline, even if this broker does
//    not show the outcome yet.
// 2. Producer ids come from blocks that the metadata log gave to this broker; a block is never
//    handed out twice, an unfinished one is dropped at a restart. So is one that is older than a
//    mirror link, because the source may use the same ids (safety rule M4).
#pragma once

#include <deque>
#include <functional>
#include <list>
#include <memory>

#include "base/scope.h"
#include "broker/leadership/elections.h"
#include "broker/model/metadata_view.h"
#include "broker/rpc/admin_forwarder.h"
#include "broker/rpc/controller_link.h"
#include "raft/leader_states.h"

namespace kronika::broker {

class Admin final : public AdminForwarder {
 public:
  struct Environment {
    Loop& loop;
    ControllerLink& controller;
    const MetadataView& metadata;
    const raft::LeaderStates& leaders;
    BrokerId self;
    Elections* elections;
  };

  explicit Admin(Environment environment) : environment_(environment) {}

  void ElectPreferred(std::vector<PartitionId> partitions, Instant deadline,
                      std::move_only_function<void(std::vector<ElectionOutcome>)> done) override {
    environment_.elections->ElectPreferred(partitions, deadline, std::move(done));
  }
  void AllocateProducerId(std::move_only_function<void(ProducerIdentity)> done) override;

  // A new image, or news of a leader: requests that wait for it are looked at again.
  void OnNews();

 private:
  struct Waiting {
    std::move_only_function<bool(const LocalView&)> reached;
    TimerId timer;
    Thunk done;
  };
  LocalView Local() const override { return {environment_.metadata.Image(), environment_.leaders}; }
  void Forward(ControllerCall call, Callback<std::pair<Index, Slice>> done) override;
  void WaitUntil(std::move_only_function<bool(const LocalView&)> reached, Instant deadline,
                 Thunk done) override;
  void Refill();

  Environment environment_;
  std::list<std::shared_ptr<Waiting>> waiting_;
  bool news_posted_ = false;
  std::int64_t next_producer_id_ = 0;
  std::int64_t producer_ids_left_ = 0;
  bool refilling_ = false;
  std::deque<std::move_only_function<void(ProducerIdentity)>> id_waiters_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
