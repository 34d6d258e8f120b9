// What is asked of a share group's coordinator, and what it asks of the partitions' leaders.
//
// Plain values. Source: KIP-932.
#pragma once

#include <memory>
#include <vector>

#include "broker/coordinator/group/state/consumer_calls.h"
#include "broker/model/partition_id.h"
#include "broker/share/share_state.h"

namespace kronika::broker {

// A field without a value means "as before". The answer is a ConsumerHeartbeatAnswer.
struct ShareHeartbeatCall {
  std::string group;
  std::string member;
  std::int32_t epoch = kJoinEpoch;
  std::optional<std::string> rack = {};
  std::optional<SubscribedNames> topics = {};
  std::string client_id = {};
  std::string client_host = {};
};

// The answer is a ManyAnswer, with an error for each start.
struct ResetSharesCall {
  struct Start {
    std::string topic;
    std::int32_t partition = 0;
    std::int64_t offset = 0;
  };
  std::string group;
  std::vector<Start> starts = {};
};

// The answer is a ManyAnswer, with an error for each topic.
struct DeleteSharesCall {
  std::string group;
  std::vector<std::string> topics = {};
};

// A partition's part of a call between brokers. Only changes have an epoch. In a request for a
// description, start 0 says that the group reads the partition from its beginning.
struct ShareTarget {
  static constexpr std::int64_t kDelete = -1;
  PartitionId partition;
  ShareEpoch epoch = {};
  std::int64_t start = kDelete;
};

// Recorded resets and deletions. They are sent for as long as the group keeps the order.
struct ShareOrder {
  std::uint64_t job = 0;  // the coordinator hears of the end as of a GroupJob's
  std::string group;
  Index metadata_index = {};  // an image as new as this has had all the topics
  std::vector<ShareTarget> targets = {};
  std::set<PartitionId> refused = {};  // for good; the sender fills it
};

}  // namespace kronika::broker
