// ConsoleAnswers: this broker's answers to the queries of console_query.h.
//
// On the broker's loop. Invariants:
// 1. An answer tells only of what its caller may describe.
// 2. What grows with groups or partitions is gathered in steps, and wakes no Raft group.
#pragma once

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

  bool MayDescribe(const metadata::Caller& caller, metadata::Resource resource) const;
  Status RequireDescribe(const metadata::Caller& caller, metadata::Resource resource) const;
  Result<ConsoleRows> OfBroker(ConsoleQuery::Kind kind, const metadata::Caller& caller) const;
  Result<ConsoleRows> OfTopic(const std::string& name, const metadata::Caller& caller) const;
  Result<ConsoleRows> OfGroup(const std::string& name, const metadata::Caller& caller) const;
  Gather GroupsOfTopic(const std::string& topic, const metadata::Caller& caller) const;
  Gather TopicSummaries(const std::vector<std::string>& topics,
                        const metadata::Caller& caller) const;
  Gather ReplicaBounds(const std::vector<std::string>& ids, const metadata::Caller& caller) const;
  void InSteps(Gather gather, Callback<ConsoleRows> done);

  Broker& broker_;
  const Server& server_;
  ChartSampler sampler_;
  Scope scope_;
};

}  // namespace kronika::broker
