// LinkService: on the controller's broker, copies what surrounds a mirror's records (topics,
// configs, ACLs, quotas, group offsets), promotes mirrors, and watches ended ones for late records.
// Other brokers forward promotions to it. The work itself is in control/.
//
// Called on the broker's loop. Invariants:
// 1. A link has one job at a time, so a round never overwrites what a promotion has written.
// 2. A link's rounds take at most a fifth of the time, but one that failed is retried sooner.
// 3. Nothing is stored: a new controller starts afresh.
#pragma once

#include <map>
#include <memory>

#include "base/scope.h"
#include "broker/mirror/promotion.h"
#include "services/host/service.h"
#include "services/mirror/service_parts.h"

namespace kronika::mirror {

class LinkService final : public host::Service {
 public:
  using Parts = ServiceParts;

  LinkService(const host::Environment& environment, Parts parts);

  void Start() override;
  void Stop() override;
  std::optional<broker::admin::HttpAnswer> Answer(
      const broker::admin::HttpRequest& request) override;

 private:
  class Worker;

  struct Order {
    metadata::Caller caller;
    broker::PromotionRequest request;
    static void Fields(auto& io, auto& self) {
      io(self.caller.principal, self.caller.address, self.caller.super_user, self.request);
    }
  };

  struct Link {
    std::shared_ptr<Worker> worker;  // shared with its job
    bool busy = false;
    Instant round_due = {};
    std::vector<std::string> problems;  // as last logged
    // The promotion that waits or runs, if `promoted` is set.
    Order order;
    client::Moment deadline;
    Done<Slice> promoted;
  };

  void Poll();
  Link& LinkOf(const Uuid& id);
  void StartRound(const Uuid& id, const std::string& name);
  void Forward(Order order, Callback<Slice> done);
  void QueuePromotion(Order order, Callback<Slice> done);
  void StartPromotion(const Uuid& id);

  const Parts parts_;
  bool running_ = false;
  std::map<Uuid, Link> links_;
  Scope scope_;
};

}  // namespace kronika::mirror
