// What a promotion does for producers that keep running: it gives each transactional id the
// producer id and epoch that it has at the source (safety rule M4).
#pragma once

#include "broker/mirror/promotion.h"
#include "cmd/client/transactions.h"
#include "cmd/services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

using SourceTransactions = std::vector<client::TransactionInfo>;

// The ids to copy when the topics of `ends` are promoted. Unless the whole link is, a transaction
// that is open only in other topics goes on at the source. kBusy: markers are still being written.
Result<SourceTransactions> ReadTransactionalIds(Session& session, const Ends& ends,
                                                bool whole_link);

// Counts them in `out`, and names those that are fenced or skipped in the session's notes.
Status AdoptTransactionalIds(Session& session, const SourceTransactions& ids, bool dry_run,
                             broker::PromotionResponse& out);

// Notes for a dry run that is refused, for example because the producers are still running.
std::vector<std::string> NameBusyProducers(Session& session, const Ends& ends, bool whole_link);

// The producers of `topics` at the source whose ids this cluster may have given out too.
Result<std::set<std::int64_t>> FindCollidingProducers(
    Session& session, const client::ClusterInfo& source,
    const std::vector<metadata::TopicPtr>& topics);

}  // namespace kronika::mirror::control
