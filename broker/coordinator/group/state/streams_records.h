// The records of streams groups, in Kafka's format.
//
// Pure. They add up to a StoredConsumerGroup that has a topology, and tasks in place of partitions.
// Source: Kafka's schemas of the record types 17 and 19 to 23.
#pragma once

#include "broker/coordinator/group/state/consumer_map.h"

namespace kronika::broker {

// A RecordMaker.
GroupRecord StreamsRecordOf(std::string_view name, const StoredConsumerGroup& group,
                            const ConsumerKey& key);
RecordFormat StreamsFormat();

}  // namespace kronika::broker
