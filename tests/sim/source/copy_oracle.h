// Compares one replica of a mirrored partition with the history of its source. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/mirror/report.h"
#include "broker/model/active_producer.h"
#include "tests/sim/source/source_log.h"

namespace kronika::sim {

using TransactionStarts = std::map<std::int64_t, std::int64_t>;  // first offset to producer id

// What a reader with read_committed gets from `start` on.
struct MirrorCopy {
  std::int64_t start = 0;
  LoggedRecords records = {};
  TransactionStarts aborted = {};
};

// These return what is wrong, or nothing. A partition that still copies must have caught up.
std::string CheckCopiedRecords(const SourceLog& source, const MirrorCopy& copy,
                               const broker::MirrorPartitionReport& report, bool compacted);
// The next two are for a source that has removed no record.
std::string CheckCopiedTransactions(const SourceLog& source, const MirrorCopy& copy,
                                    const broker::MirrorPartitionReport& report);
// After the end of the mirror.
std::string CheckKeptProducers(const SourceLog& source,
                               const std::vector<broker::ActiveProducer>& kept,
                               const std::vector<metadata::ProducerIdRange>& forgotten);

}  // namespace kronika::sim
