// How a Broker makes the parts that repair and balance its replicas; see broker.h.
#include <algorithm>
#include <utility>

#include "broker/balance/balancer.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/mirror/mirrors.h"
#include "broker/node/broker.h"
#include "broker/node/controller_parts.h"
#include "broker/node/disk_parts.h"
#include "broker/node/fenced_groups.h"
#include "broker/recovery/survivor.h"
#include "broker/replicas/deletion_guard.h"

namespace kronika::broker {

void Broker::MakeRepairs() {
  const RepairEnvironment repairs{member_,
                                  seams_.log,
                                  groups_->calls(),
                                  *controller_link_,
                                  groups_->leader_states(),
                                  [this] { return machine_->image(); },
                                  config_.self.broker,
                                  *deletion_guard_};
  repairs_ = std::make_unique<ReplicaRepairs>(
      repairs, std::bind_front(AskForFenced, std::cref(shards_->all()), OfflineFences::kLeftOut));
  ServeFencedGroups(*this);
  repairs_->Start();
  disk_parts_ = std::make_unique<DiskParts>(
      DiskParts::Environment{balancing_, data_dirs_, *shards_, repairs, settings_});
  balancer_ = std::make_unique<Balancer>(
      LoadReports::Environment{
          balancing_, groups_->calls(), shards_->all().To<ShardLoad>(std::mem_fn(&Shard::load)),
          [this] { return data_dirs_.Sum(*Image(), config_.self.broker); },
          [this] { return machine_->image(); },
          [this](BrokerId peer) { return survivor_->AwaitsOperator(peer); }, config_.self.broker,
          [this] { return bucket_parts_->owner && bucket_parts_->owner->MayUpload(); },
          [this] { return mirrors() && mirrors()->InFirstCopy(); }},
      *service_, seams_.log);
  controller_parts_->calls.SetBalancer(std::bind_front(&Balancer::Describe, balancer_.get()));
}

}  // namespace kronika::broker
