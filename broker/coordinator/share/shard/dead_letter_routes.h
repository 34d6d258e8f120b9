// DeadLetterRoutes: the dead-letter topics, as the partitions of a shard reach them.
//
// On the shard's loop. It finds a route in the shard's image. Batches, and requests for a missing
// topic, go through the main loop (dead_letter_calls.h).
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/mailbox.h"
#include "broker/share/share_environment.h"

namespace kronika::broker {

class DeadLetterCalls;

class DeadLetterRoutes final : public DeadLetterTopics {
 public:
  struct Environment {
    Remote<DeadLetterCalls> calls;
    std::function<metadata::ImagePtr()> image;
    const metadata::BrokerSettings& settings;
    const metadata::ConfigMap& topic_defaults;  // of the node file
    BrokerId self;
  };
  explicit DeadLetterRoutes(Environment environment) : environment_(std::move(environment)) {}

  Result<DeadLetterRoute> Route(GroupId source, const std::string& topic) override;
  void Write(PartitionId target, const Slice& batch, Done<void> done) override;

 private:
  const Environment environment_;
};

}  // namespace kronika::broker
