// SourceConnection makes the calls of broker::MirrorSource over one connection to a link's source.
//
// One thread at a time, and never the loop: every call blocks.
// 1. Each new connection has to show the link's cluster id before it is used (safety rule M2).
// 2. A response that names topics without their ids counts only if the same broker still has those
//    ids afterwards.
// 3. It waits for as long as the source's last response asked it to (KIP-219).
// 4. A partition is fetched only over the connection that located it, since the source may have
//    restarted (M2). Otherwise its error is kFetchSessionIdNotFound, which asks for a new Locate().
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/net/cluster.h"
#include "services/mirror/source_session.h"

namespace kronika::mirror {

class SourceConnection {
 public:
  using Source = broker::MirrorSource;
  using Queries = std::vector<Source::Query>;
  // Called for each new connection, so that a changed password needs no restart.
  using ReadOptions = std::function<Result<client::ClientOptions>()>;
  struct Described {
    std::vector<Source::Topic> topics;
    std::map<std::int32_t, HostPort> brokers;
  };

  SourceConnection(metadata::MirrorLink link, ReadOptions read_options)
      : link_(std::move(link)), read_options_(std::move(read_options)) {}

  // Tries the link's addresses, and the brokers that the source has named before.
  Result<Described> Describe(const std::vector<std::string>& topics);
  Result<std::vector<Source::Located>> Locate(const HostPort& address, const Queries& queries);
  Result<std::vector<Source::Fetched>> Fetch(const HostPort& address, const Queries& queries,
                                             const Source::FetchLimits& limits);

 private:
  Status Connect(const HostPort& address);
  // Closes the connection after an error.
  template <class Request>
  Result<typename Request::Response> Call(const Request& request, kafka::VersionRange versions);
  Result<Described> ReadMetadata(const std::vector<std::string>& topics);
  Result<std::set<Uuid>> ReadTopicIds(const std::set<std::string>& topics);
  Status ReadEpochEnds(const Queries& queries, std::vector<Source::Located>& out);
  Status ReadOffsets(const Queries& queries, std::int64_t timestamp,
                     std::vector<Source::Located>& out);

  const metadata::MirrorLink link_;
  const ReadOptions read_options_;
  std::optional<client::Connection> connection_;
  client::Moment connected_at_;
  client::Moment throttled_until_;
  SourceSession session_;
  std::set<std::pair<Uuid, std::int32_t>> located_;  // over `connection_`
  std::map<std::int32_t, HostPort> brokers_;
  std::size_t candidate_ = 0;  // for Describe()
};

}  // namespace kronika::mirror
