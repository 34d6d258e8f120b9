// ConsoleAnswers: this broker's answers to the queries of console_query.h.
//
// On the main loop. Invariants:
// 1. An answer tells only of what its caller may describe.
// 2. What grows with groups or partitions is gathered in steps, and wakes no Raft group.
#pragma once

#include "broker/admin/metrics/shard_walks.h"
#include "broker/console/chart_sampler.h"
#include "broker/console/console_query.h"
#include "metadata/acl/acl.h"
#include "metadata/acl/caller.h"

namespace kronika::broker {

class ConsoleAnswers {
 public:
  // Both outlive it.
  ConsoleAnswers(Broker& broker, Server& server);

  // While clients are served. kDenied, kNotFound, kUnsupported, kUnavailable.
  void Answer(const ConsoleQuery& query, const metadata::Caller& caller,
              Callback<ConsoleRows> done);

 private:
  // Adds to the rows. True: they are complete.
  using Gather = std::function<Result<bool>(ConsoleRows&)>;
  // Adds the rows for a part of a topic. All shards have answered for it.
  using AddTopicRows = std::function<void(const TopicPart&, ConsoleRows&)>;

  bool MayDescribe(const metadata::Caller& caller, metadata::Resource resource) const;
  Status RequireDescribe(const metadata::Caller& caller, metadata::Resource resource) const;
  Result<ConsoleRows> OfBroker(ConsoleQuery::Kind kind, const metadata::Caller& caller) const;
  Result<ConsoleRows> OfTopic(const std::string& name, const metadata::Caller& caller) const;
  Result<ConsoleRows> OfGroup(const std::string& name, const metadata::Caller& caller) const;
  Gather GroupsOfTopic(const std::string& topic, const metadata::Caller& caller) const;
  void TopicSummaries(const std::vector<std::string>& names, const metadata::Caller& caller,
                      Callback<ConsoleRows> done);
  void ReplicaBounds(const std::vector<std::string>& ids, const metadata::Caller& caller,
                     Callback<ConsoleRows> done);
  Status RequireServing() const;
  void InSteps(Gather gather, Callback<ConsoleRows> done);
  // Leaves out the topics that `caller` may not describe.
  void WalkTopics(std::vector<Uuid> topics, const metadata::Caller& caller, AddTopicRows add,
                  Callback<ConsoleRows> done);

  Broker& broker_;
  const Server& server_;
  ChartSampler sampler_;
  Scope scope_;
};

}  // namespace kronika::broker
