// A history of a queue, with its dead letters → what is wrong.
//
// Pure. A transaction counts as committed if its producer was told so, or if it asked for the
// commit and one of its records was delivered or is a dead letter.
// 1. Deliveries and dead letters are only of transactions whose commit was asked for before, each
//    at the offset that was acknowledged.
// 2. No record comes in a fetch that began after its acceptance or rejection was confirmed.
// 3. No record comes before its delivery time, or within the back-off of a confirmed release.
// 4. A committed record that the group's start offset has passed is accepted or a dead letter,
//    unless retention had taken it whenever the start offset was seen behind it. An acceptance
//    without an answer counts until another worker gets the record.
// 5. A dead letter is of a record that was rejected or has used its deliveries. It may have an
//    acceptance, too: brokers confirm any for a record that the start offset has passed.
#pragma once

#include <cstdint>

#include "cmd/verify/checker.h"
#include "cmd/verify/queue_history.h"

namespace kronika::verify {

// What became of the committed records; each that is not lost is in one of the first four.
struct QueueCounts {
  std::uint64_t accepted = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t expired = 0;  // unfinished when retention took them
  std::uint64_t waiting = 0;  // not below the group's start offset
  std::uint64_t committed = 0;
  std::uint64_t delayed = 0;
  std::uint64_t redeliveries = 0;
};

QueueCounts CheckQueue(const QueueHistory& history, Findings& findings);

}  // namespace kronika::verify
