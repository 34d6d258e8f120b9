// DeadLetterCalls: both ends of the call that takes a batch of dead letters to their topic.
//
// On the main loop. Nothing is retried here: share/dead_letter_sender.h does that.
#pragma once

#include <set>
#include <string>

#include "base/scope.h"
#include "broker/coordinator/transaction/any_broker_calls.h"
#include "broker/model/leadership_view.h"
#include "broker/model/sharded.h"
#include "broker/partition/partition.h"
#include "broker/rpc/admin_forwarder.h"

namespace kronika::broker {

struct DeadLetterRequest {
  PartitionId target;
  Slice batch;
  static void Fields(auto& io, auto& self) { io(self.target, self.batch); }
};

struct DeadLetterResponse {
  KafkaError error = KafkaError::kNone;
  std::string text;
  static void Fields(auto& io, auto& self) {
    io(self.error, self.text);
    io.IgnoreRest();
  }
};

class DeadLetterCalls {
 public:
  struct Environment {
    Loop& loop;
    AnyBrokerCalls& calls;
    const LeadershipView& leadership;
    AdminForwarder& admin;
    Sharded<Partitions> partitions;
  };
  explicit DeadLetterCalls(Environment environment);

  // Asks the controller for a topic that takes dead letters, unless that is under way.
  void Create(const std::string& topic);
  // As DeadLetterTopics::Write().
  void Write(PartitionId target, const Slice& batch, Done<void> done);

 private:
  void Append(DeadLetterRequest request, Callback<DeadLetterResponse> answer) const;

  Environment environment_;
  std::set<std::string> creating_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
