// SourceSession is the client's side of a fetch session (KIP-227): after the first request it names
// only the partitions that have changed. It also splits the responses into checked batches.
//
// Pure; one thread at a time. After any failure the caller replaces it with a new one.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/mirror/source.h"
#include "broker/model/partition_id.h"
#include "proto/kafka/fetch.h"

namespace kronika::mirror {

class SourceSession {
 public:
  using Source = broker::MirrorSource;

  // Without `limits.in_session`, only a new object may make the request.
  kafka::FetchRequest MakeRequest(const std::vector<Source::Query>& queries,
                                  const Source::FetchLimits& limits);
  // Of the last request, and without an error at its top level.
  std::vector<Source::Fetched> TakeResponse(const kafka::FetchResponse& response);

 private:
  struct Entry {
    std::string topic;
    std::int64_t offset = -1;
    std::int32_t leader_epoch = -1;
    std::size_t bytes = 0;
    std::size_t query = 0;
    std::uint64_t request = 0;  // the last one that included it
  };

  std::int32_t id_ = 0;  // 0: the source keeps no session
  std::int32_t epoch_ = 0;
  std::uint64_t requests_ = 0;
  std::map<broker::PartitionId, Entry> entries_;
  std::map<std::string, Uuid, std::less<>> ids_;  // responses before version 13 have only names
};

}  // namespace kronika::mirror
