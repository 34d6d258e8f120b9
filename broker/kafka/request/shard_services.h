// ShardServices: what a Kafka handler finds in a shard, where its messages run (Services::shards).
//
// On the shard's loop.
#pragma once

#include <memory>
#include <utility>

#include "base/loop.h"
#include "base/mailbox.h"
#include "broker/kafka/request/refused_batches.h"
#include "broker/partition/partition.h"
#include "broker/partition/waiting/replica_watches.h"

namespace kronika::broker {

struct ShardServices {
  ShardServices(Loop& shard_loop, std::shared_ptr<Mailbox> to_main, Partitions& replicas,
                Remote<WaitLists> wait_lists)
      : loop(shard_loop),
        main(std::move(to_main)),
        partitions(replicas),
        watches(std::move(wait_lists)) {}

  Loop& loop;
  const std::shared_ptr<Mailbox> main;
  Partitions& partitions;
  RefusedBatches refused_batches;
  ReplicaWatches watches;
};

}  // namespace kronika::broker
