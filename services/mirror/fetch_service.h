// FetchService is the broker's MirrorSource.
//
// Called on the broker's loop. Each link has a *channel*, which is a thread and a connection, for
// every source broker that it fetches from, and one more for metadata. The threads of a released
// link serve later channels.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "broker/mirror/source.h"
#include "services/host/service.h"
#include "services/mirror/service_parts.h"

namespace kronika::mirror {

class SourceConnection;

class FetchService final : public host::Service, private broker::MirrorSource {
 public:
  using Parts = ServiceParts;
  FetchService(const host::Environment& environment, Parts parts);
  ~FetchService() override;

  void Start() override;
  void Stop() override;

 private:
  struct Channel {
    std::string thread;
    std::shared_ptr<SourceConnection> connection;  // used only on that thread
  };
  struct Link {
    std::map<std::int32_t, HostPort> addresses;
    std::map<std::int32_t, Channel> channels;
  };

  void Describe(const metadata::MirrorLink& link, std::vector<std::string> topics,
                Callback<std::vector<Topic>> done) override;
  void Locate(const metadata::MirrorLink& link, std::int32_t leader, std::vector<Query> queries,
              Callback<std::vector<Located>> done) override;
  void Fetch(const metadata::MirrorLink& link, std::int32_t leader, std::vector<Query> queries,
             FetchLimits limits, Callback<std::vector<Fetched>> done) override;
  void Release(const Uuid& link) override;

  // Runs `job(connection)` on the channel's thread, then `done(result)` on the loop.
  void RunOnChannel(const metadata::MirrorLink& link, std::int32_t id, auto job, auto done);
  // The same for `job(connection, address)`.
  void RunAtLeader(const metadata::MirrorLink& link, std::int32_t leader, auto job, auto done);
  void Close(const Channel& channel);

  const Parts parts_;
  host::ServiceThreads& threads_;
  std::map<Uuid, Link> links_;
  std::vector<std::string> idle_threads_;
  std::size_t threads_started_ = 0;
};

}  // namespace kronika::mirror
