// AbsenceInquiry: asks every live broker which of the groups that it leads can do without some
// brokers, and judges by absence_check.h whether one may be drained or leave. On the main loop.
//
// Leaders move, and a new one has not heard its followers yet, so an objection that may pass is
// looked into again until kPatience is over.
#pragma once

#include <functional>

#include "broker/controller/absence_check.h"
#include "broker/controller/live_inquiry.h"
#include "raft/group_manager.h"

namespace kronika::broker {

class AbsenceInquiry {
 public:
  static constexpr Duration kPatience = std::chrono::seconds(4);

  struct Environment {
    Loop& loop;
    raft::GroupManager& groups;  // for the peers and their calls
    Sharded<raft::GroupManager> shards;
    std::function<metadata::ImagePtr()> image;
    BrokerId self;
  };

  explicit AbsenceInquiry(Environment environment) : environment_(std::move(environment)) {}

  // Lets other brokers ask what this one leads.
  void Serve();
  // kInvalidArgument with one line for people: the broker's state may not change so.
  void Ask(const StateRequest& request, Callback<void> done);

 private:
  Environment environment_;
  LiveInquiry inquiry_{environment_.loop, environment_.groups};
};

}  // namespace kronika::broker
