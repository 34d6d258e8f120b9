// TopicCreator: topics that come into being because somebody asked for them: auto-creation from
// Metadata, the internal topics of the coordinators, and those of Kafka Streams applications.
//
// One loop. Invariants:
// 1. One creation per name is under way, at most `kPendingMax` in all; what is above that is not
//    started and the client asks again.
// 2. Nobody waits for a creation here: the client retries until the topic is there.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "broker/rpc/admin_forwarder.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/configs/topic_policy.h"
#include "metadata/image/image.h"
#include "proto/kafka/constants.h"

namespace kronika::broker {

using kafka::kOffsetsTopic;
using kafka::kTransactionTopic;

// Kafka's rule for topic names: 1 to 249 of letters, digits, '.', '_' and '-', but not "." or "..".
bool IsValidTopicName(std::string_view name);

class TopicCreator {
 public:
  static constexpr std::size_t kPendingMax = 1000;
  using Ended = std::function<void(const Result<op::TopicResults>&)>;

  TopicCreator(Loop& loop, Log& log, AdminForwarder& admin, metadata::BrokerSettings settings)
      : loop_(loop), log_(log), admin_(admin), settings_(settings) {}

  // Starts the creation of `name` unless it is under way; an internal topic gets its own settings.
  // `registered` is the number of brokers that replicas can be placed on. An internal topic is
  // made with the cluster's rights, any other with the caller's. `ended` is called only if this
  // call starts the creation.
  void Want(std::string_view name, std::size_t registered, const metadata::Caller& caller,
            Ended ended = nullptr);
  // Starts the creation of all `specs` in one call, with the caller's rights. WouldStart holds for
  // each, and their number is within room(). Refusals are kept for a few seconds.
  void WantAll(std::vector<metadata::TopicRequest> specs, const metadata::Caller& caller,
               Ended ended);
  // Why WantAll has failed for the topic a moment ago; empty if it has not.
  std::string_view RecentRefusal(std::string_view name);
  std::size_t room() const { return kPendingMax - pending_.size(); }
  bool WouldStart(std::string_view name) const {
    return pending_.size() < kPendingMax && !pending_.contains(name);
  }
  std::size_t pending() const { return pending_.size(); }
  // The topic policies of `image`, until the next call. Clients ask for a forbidden topic again and
  // again, so they are parsed only when a broker config has changed. `node_file` never changes.
  const metadata::TopicPolicies& PoliciesOf(const metadata::Image& image,
                                            const metadata::ConfigMap& node_file);

 private:
  using BrokerConfigs = decltype(metadata::Image::broker_configs);

  metadata::TopicRequest SpecOf(std::string_view name, std::size_t registered) const;

  Loop& loop_;
  Log& log_;
  AdminForwarder& admin_;
  const metadata::BrokerSettings settings_;
  std::set<std::string, std::less<>> pending_;
  std::map<std::string, std::string, std::less<>> refusals_;  // by topic, kPendingMax at most
  Instant refusals_end_ = {};                                 // when all of them are forgotten
  std::optional<metadata::TopicPolicies> policies_;
  BrokerConfigs policies_from_;
};

}  // namespace kronika::broker
