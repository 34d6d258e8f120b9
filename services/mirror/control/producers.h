// Reads the producers of both clusters for the comparison (comparison.h), and lets those that keep
// running move: each transactional id gets the producer id and epoch that it has at the source
// (safety rule M4).
#pragma once

#include <set>

#include "broker/mirror/promotion.h"
#include "client/transactions.h"
#include "services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

using SourceTransactions = std::vector<client::TransactionInfo>;
using ProducersInPartitions = std::set<std::pair<client::TopicPartition, std::int64_t>>;

struct ListedProducers {
  SourceTransactions transactions = {};  // all of the source's that have a producer
  // For those of them that this cluster knows too: the producer id that they have here.
  std::map<std::string, std::int64_t> here = {};
  std::vector<metadata::ProducerIdRange> own = {};  // that both clusters may have given out
  std::set<std::int64_t> active = {};               // those among `own` that the source's logs know
  // These two are read only once this cluster has had another link, whose source may have given
  // out the same ids. The producer ids of this cluster's transactional ids:
  std::set<std::int64_t> held_here = {};
  // The ids that write to a partition in both clusters, although neither topic is the other's copy.
  ProducersInPartitions shared = {};

  // Whether its producer id may be another producer's here. It is not if it belongs to the same
  // transactional id, as after a switch there and back.
  bool Collides(const client::TransactionInfo& info) const;
};

// All but `active`. This reads every transactional id of the source, so rounds do not call it.
Result<ListedProducers> ReadTransactionalIds(Session& session);
// The producer ids that the originals of `topics` know.
Result<std::set<std::int64_t>> ListProducersOf(Session& session, const client::ClusterInfo& source,
                                               const std::vector<metadata::TopicPtr>& topics);
// For `active`, in the originals of `topics`. A failure is a problem of the session.
std::set<std::int64_t> ReadActiveProducers(Session& session, const client::ClusterInfo& source,
                                           const std::vector<metadata::TopicPtr>& topics);

// The ids to copy when the topics of `ends` are promoted. Unless the whole link is, a transaction
// that is open only in other topics goes on at the source. kBusy: markers are still being written.
Result<SourceTransactions> SelectMovingIds(const ListedProducers& producers, const Ends& ends,
                                           bool whole_link);

// Skips the ids that collide, and counts the copied ones in `out`. The session's notes name those
// that a coordinator refuses.
Status AdoptTransactionalIds(Session& session, const ListedProducers& producers,
                             SourceTransactions ids, bool dry_run, broker::PromotionResponse& out);

}  // namespace kronika::mirror::control
