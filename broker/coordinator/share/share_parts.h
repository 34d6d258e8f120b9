// ShareParts: the classes of this folder, put together for one broker. The broker's loop.
#pragma once

#include "broker/coordinator/group/group_coordinator.h"
#include "broker/coordinator/share/dead_letter_calls.h"
#include "broker/coordinator/share/share_calls.h"
#include "broker/coordinator/share/share_sessions.h"

namespace kronika::broker {

struct ShareParts {
  struct Environment {
    Loop& loop;
    Log& log;
    AnyBrokerCalls& calls;
    const LeadershipView& leadership;
    AdminForwarder& admin;
    GroupCoordinator& groups;
    std::function<metadata::ImagePtr()> image;
    ShareSessions::FindPartition partition;  // also of a hidden topic
    const metadata::BrokerSettings& settings;
    const metadata::ConfigMap& topic_defaults;
    BrokerId self;
    DeletionGate& gate;
  };
  explicit ShareParts(const Environment& with);

  DeadLetterCalls dead_letters;
  ShareEnvironment for_partitions;
  ShareSessions sessions;
  ShareCalls calls;
};

}  // namespace kronika::broker
