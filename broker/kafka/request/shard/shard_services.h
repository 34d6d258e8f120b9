// ShardServices: what a Kafka handler finds in a shard, where its messages run
// (RecordServices::shards).
//
// On the shard's loop.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "base/loop.h"
#include "base/mailbox.h"
#include "broker/kafka/request/shard/refused_batches.h"
#include "broker/partition/partition.h"
#include "broker/partition/waiting/replica_watches.h"

namespace kronika::broker {

class TransactionConfirmer;

// Each loop that serves clients has one of its own in each shard.
struct ShardServices {
  struct Outside {
    Remote<WaitLists> wait_lists;
    Remote<TransactionConfirmer> confirmer;
    std::shared_ptr<EarlyRefusals> early_refusals;
  };

  // The main loop's.
  ShardServices(Loop& shard_loop, Mailbox& to_main, Partitions& replicas, Outside outside)
      : loop(shard_loop),
        confirmer(std::move(outside.confirmer)),
        asker(to_main),
        partitions(replicas),
        refused_batches(std::make_shared<RefusedBatches>(std::move(outside.early_refusals))),
        watches(std::move(outside.wait_lists)) {}
  ShardServices(const ShardServices& of_main, Mailbox& to_asker, WaitLists& wait_lists)
      : loop(of_main.loop),
        confirmer(of_main.confirmer),
        asker(to_asker),
        partitions(of_main.partitions),
        refused_batches(of_main.refused_batches),
        watches(RemoteTo(to_asker, wait_lists)) {}

  // Makes those of a network loop at their first use.
  ShardServices& ForNetworkLoop(std::size_t position, Mailbox& to_asker, WaitLists& wait_lists) {
    if (position >= of_network_loops_.size()) of_network_loops_.resize(position + 1);
    auto& own = of_network_loops_[position];
    if (!own) own = std::make_unique<ShardServices>(*this, to_asker, wait_lists);
    return *own;
  }

  Loop& loop;
  const Remote<TransactionConfirmer> confirmer;  // on the main loop
  Mailbox& asker;                                // to the loop that has the request
  Partitions& partitions;
  // Of all loops, since a producer that reconnects may get another one.
  const std::shared_ptr<RefusedBatches> refused_batches;
  ReplicaWatches watches;

 private:
  std::vector<std::unique_ptr<ShardServices>> of_network_loops_;
};

}  // namespace kronika::broker
