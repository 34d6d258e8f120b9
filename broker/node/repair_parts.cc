// See repair_parts.h.
#include "broker/node/repair_parts.h"

#include <functional>

#include "broker/bucket/bucket_parts.h"
#include "broker/mirror/mirrors.h"
#include "broker/node/broker.h"
#include "broker/node/fenced_groups.h"
#include "broker/recovery/survivor.h"
#include "broker/replicas/deletion_guard.h"

namespace kronika::broker {
namespace {

RepairEnvironment RepairEnvironmentOf(const RepairParts::Environment& environment) {
  Broker& broker = environment.broker;
  return {environment.member,
          environment.log,
          broker.groups().calls(),
          broker.controller(),
          broker.groups().leader_states(),
          [&broker] { return broker.Image(); },
          broker.config().self.broker,
          broker.deletion_guard()};
}

LoadReports::Environment LoadEnvironmentOf(const RepairParts::Environment& environment) {
  Broker& broker = environment.broker;
  const BrokerId self = broker.config().self.broker;
  return {environment.balancing,
          broker.groups().calls(),
          broker.shards().all().To<ShardLoad>(std::mem_fn(&Shard::load)),
          [&broker, &dirs = environment.dirs, self] { return dirs.Sum(*broker.Image(), self); },
          [&broker] { return broker.Image(); },
          [&broker](BrokerId peer) { return broker.survivor().AwaitsOperator(peer); },
          self,
          [&bucket = broker.bucket_parts()] { return bucket.owner && bucket.owner->MayUpload(); },
          [&broker] { return broker.mirrors() && broker.mirrors()->InFirstCopy(); }};
}

}  // namespace

RepairParts::RepairParts(const Environment& environment)
    : replicas(RepairEnvironmentOf(environment),
               std::bind_front(AskForFenced, std::cref(environment.broker.shards().all()),
                               OfflineFences::kLeftOut)),
      disks({environment.balancing, environment.dirs, environment.broker.shards(),
             RepairEnvironmentOf(environment), environment.settings}),
      balancer(LoadEnvironmentOf(environment), environment.service, environment.log) {
  ServeFencedGroups(environment.broker);
  replicas.Start();
}

}  // namespace kronika::broker
