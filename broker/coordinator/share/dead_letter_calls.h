// DeadLetterCalls: both ends of the call that takes a batch of dead letters to their topic.
//
// The broker's loop. Nothing is retried here: share/dead_letter_sender.h does that.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "base/scope.h"
#include "broker/coordinator/transaction/any_broker_calls.h"
#include "broker/model/leadership_view.h"
#include "broker/partition/partition.h"
#include "broker/rpc/admin_forwarder.h"
#include "broker/share/share_environment.h"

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

class DeadLetterCalls final : public DeadLetterTopics {
 public:
  struct Environment {
    Loop& loop;
    AnyBrokerCalls& calls;
    const LeadershipView& leadership;
    AdminForwarder& admin;
    std::function<metadata::ImagePtr()> image;
    std::function<Partition*(const Uuid& topic, std::int32_t partition)> partition;
    const metadata::BrokerSettings& settings;
    const metadata::ConfigMap& topic_defaults;  // of the node file
    BrokerId self;
  };
  explicit DeadLetterCalls(Environment environment);

  Result<DeadLetterRoute> Route(GroupId source, const std::string& topic) override;
  void Write(PartitionId target, const Slice& batch, Done<void> done) override;

 private:
  void Create(const std::string& topic);
  void Append(DeadLetterRequest request, Callback<DeadLetterResponse> answer) const;

  Environment environment_;
  std::set<std::string> creating_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
