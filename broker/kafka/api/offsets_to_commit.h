// What OffsetCommit and TxnOffsetCommit share: which offsets of a request can be stored.
//
// The broker's loop. A topic or partition that does not exist is refused (3), and so is a text
// longer than offset.metadata.max.bytes (12); the rest is stored. Offsets are kept by topic id,
// which most versions do not name: a leader epoch that the topic here never had says that a member
// read another one of that name, and its offset is refused as that one's (3). A client that is no
// member brings offsets from elsewhere, for example from another cluster: they are stored, and
// without an epoch that means nothing here.
#pragma once

#include <cstddef>
#include <string>

#include "broker/coordinator/group/state/calls.h"
#include "broker/kafka/request/services.h"

namespace kronika::broker {

// Adds `asked` to `call` with its topic filled in, or says why not. `topic` may be null.
KafkaError TakeOffset(const Services& services, const metadata::Image& image,
                      const metadata::Topic* topic, OffsetToCommit asked, CommitCall& call);

// Adds the offsets of either request to `call`. The response says which ones were refused.
template <class Request>
auto TakeOffsets(const Services& services, const Request& request, bool by_id, CommitCall& call) {
  auto response = MakeErrorResponse(request, KafkaError::kNone);
  const auto image = services.metadata->Image();
  for (std::size_t t = 0; t < request.topics.size(); ++t) {
    const auto& named = request.topics[t];
    const auto topic = by_id ? image->FindTopic(named.topic_id) : image->FindTopic(named.name);
    for (std::size_t p = 0; p < named.partitions.size(); ++p) {
      const auto& asked = named.partitions[p];
      OffsetToCommit item{
          .partition = asked.partition_index,
          .offset = {.offset = asked.committed_offset,
                     .leader_epoch = asked.committed_leader_epoch,
                     .metadata = std::string(asked.committed_metadata.value_or(""))}};
      // NOLINTBEGIN(clang-analyzer-cplusplus.Move): each iteration has a new `item`
      response.topics[t].partitions[p].error_code =
          by_id && !topic ? KafkaError::kUnknownTopicId
                          : TakeOffset(services, *image, topic.get(), std::move(item), call);
      // NOLINTEND(clang-analyzer-cplusplus.Move)
    }
  }
  return response;
}

// Gives the coordinator's answer to the partitions that were not refused before.
template <class Response>
void AnswerTaken(Response& response, KafkaError error) {
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) {
      if (partition.error_code == KafkaError::kNone) partition.error_code = error;
    }
  }
}

}  // namespace kronika::broker
