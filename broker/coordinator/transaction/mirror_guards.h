// What keeps a transaction that began at a mirror's source from being committed here (safety rule
// M9). A request does not show whether its producer is in the middle of a transaction. So the
// coordinator asks whether the producer may have run at a source since the id was last used here,
// without a promotion having seen where it stopped. The id is then *in doubt*, until its producer
// aborts or is initialized again.
//
// Pure; any thread. metadata/image/link_events.h defines link events.
#pragma once

#include "broker/coordinator/transaction/calls.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// Whether the call would begin a transaction while a planned switch waits for the open ones to end
// (safety rule M11). It has to be repeated, here or at the switch's target.
bool WaitsForSwitch(const metadata::Image& image, const StoredTransaction& stored,
                    const TransactionCall& call);

// Otherwise nothing below applies.
bool HasHadLinks(const metadata::Image& image);

// kNone: the coordinator may take the call. kCoordinatorLoadInProgress: it has to wait for the end
// of a link. Any other error makes the producer abort, or fences it.
KafkaError CheckAgainstMirrors(const metadata::Image& image, const StoredTransaction& stored,
                               const TransactionCall& call);
LinkFacts FindLinkFacts(const metadata::Image& image, const StoredTransaction& stored,
                        const TransactionCall& call);

// Whether the caller has come from a mirror's source before a promotion has copied its producer id
// and epoch. It must retry, because clients treat the usual errors as fatal.
bool AwaitsPromotion(const metadata::Image& image, const StoredTransaction& stored,
                     const TransactionCall& call);

// Whether a promotion must leave the id as an earlier one fenced it. That one may have succeeded
// for some topics, and aborted the transaction's records in them.
bool KeepsFenceOfPromotion(const metadata::Image& image, const StoredTransaction& stored,
                           const TransactionCall& call);

// Whether the call may continue a transaction of an id that was copied before there were link
// events. Only a link that still exists can then tell of a failover.
bool UsesUncountedCopy(const metadata::Image& image, const StoredTransaction& stored,
                       const TransactionCall& call);
bool HasFailedOverLink(const metadata::Image& image);

}  // namespace kronika::broker
