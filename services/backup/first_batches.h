// Whether the records of a running cluster can be copied, judged by each partition's first batch.
// Old message formats lie at the start of a log, since brokers never returned to them.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include "services/backup/formats/contents.h"
#include "services/backup/migration/differences.h"

namespace kronika::backup {

// kUnsupported: a partition begins with an old message format. kDenied: the topic may not be read.
Status CheckFirstBatches(client::Cluster& cluster, const StoredTopic& topic, Watcher& watcher);

// The same for each topic, as errors of a migration check, or as warnings of what was not checked.
Differences CheckMessageFormats(client::Cluster& cluster, const Contents& contents,
                                Watcher& watcher);

}  // namespace kronika::backup
