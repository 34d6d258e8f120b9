// A history of transactions, with the readings of all replicas at its end → what is wrong.
//
// Pure. A transaction counts as committed if its producer was told so, or if it asked for the
// commit and any reading has one of its records.
// 1. A reading has only records of transactions whose commit was asked for before it, each at the
//    offset that was acknowledged.
// 2. A reading has every committed record of its offsets. In the compacted topic a record may be
//    gone once the commit of a later one with its key was asked for.
// 3. The committed transactions consumed each input partition without gap or overlap, up to the
//    group's offset. With 1 and 2, every committed input below it was transformed exactly once.
#pragma once

#include <cstdint>
#include <map>

#include "cmd/verify/checker.h"
#include "cmd/verify/transaction_history.h"

namespace kronika::verify {

// By input partition: where the group goes on. Partitions that are left out are not compared.
using GroupOffsets = std::map<std::int32_t, std::int64_t>;

void CheckTransactions(const TransactionHistory& history, const GroupOffsets& offsets,
                       Findings& findings);

}  // namespace kronika::verify
