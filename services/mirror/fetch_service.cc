// See fetch_service.h.
#include "services/mirror/fetch_service.h"

#include <fmt/format.h>

#include <utility>

#include "broker/mirror/mirrors.h"
#include "broker/node/broker.h"
#include "services/mirror/source_connection.h"
#include "services/mirror/source_profile.h"

namespace kronika::mirror {
namespace {

constexpr std::int32_t kMetadataChannel = -1;

}  // namespace

FetchService::FetchService(const host::Environment& environment, Parts parts)
    : Service({.name = "mirror", .threads = 1, .apis = {}}, environment),
      parts_(std::move(parts)),
      threads_(environment.threads) {}

FetchService::~FetchService() {
  FetchService::Stop();
}

void FetchService::Start() {
  parts_.broker.mirrors()->SetSource(this);
}

void FetchService::Stop() {
  if (broker::Mirrors* mirrors = parts_.broker.mirrors()) mirrors->SetSource(nullptr);
  links_.clear();
}

void FetchService::RunOnChannel(const metadata::MirrorLink& link, std::int32_t id, auto job,
                                auto done) {
  Channel& channel = links_[link.id].channels[id];
  if (!channel.connection) {
    if (idle_threads_.empty())
      idle_threads_.push_back(fmt::format("mirror-{}", ++threads_started_));
    channel.thread = std::move(idle_threads_.back());
    idle_threads_.pop_back();
    channel.connection = std::make_shared<SourceConnection>(
        link, [directory = parts_.profiles_dir, link] { return SourceOptions(directory, link); });
  }
  auto run = [to_loop = bridge(), connection = channel.connection, job = std::move(job),
              done = std::move(done)]() mutable {
    to_loop.Post(
        [done = std::move(done), result = job(*connection)]() mutable { done(std::move(result)); });
  };
  threads_.Submit(channel.thread, 1, std::move(run));
}

void FetchService::RunAtLeader(const metadata::MirrorLink& link, std::int32_t leader, auto job,
                               auto done) {
  const auto& addresses = links_[link.id].addresses;
  const auto found = addresses.find(leader);
  if (found == addresses.end()) {
    return bridge().Post([leader, done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kUnavailable, fmt::format("its broker {} is offline", leader)));
    });
  }
  auto addressed = [address = found->second, job = std::move(job)](SourceConnection& connection) {
    return job(connection, address);
  };
  RunOnChannel(link, leader, std::move(addressed), std::move(done));
}

void FetchService::Describe(const metadata::MirrorLink& link, std::vector<std::string> topics,
                            Callback<std::vector<Topic>> done) {
  auto job = [topics = std::move(topics)](SourceConnection& source) {
    return source.Describe(topics);
  };
  auto take = [this, id = link.id,
               done = std::move(done)](Result<SourceConnection::Described> described) mutable {
    if (!described) return done(std::unexpected(std::move(described).error()));
    if (const auto found = links_.find(id); found != links_.end()) {
      std::erase_if(found->second.channels, [&](const auto& each) {
        if (each.first == kMetadataChannel || described->brokers.contains(each.first)) return false;
        Close(each.second);
        return true;
      });
      found->second.addresses = std::move(described->brokers);
    }
    done(std::move(described->topics));
  };
  RunOnChannel(link, kMetadataChannel, std::move(job), std::move(take));
}

void FetchService::Locate(const metadata::MirrorLink& link, std::int32_t leader,
                          std::vector<Query> queries, Callback<std::vector<Located>> done) {
  auto job = [queries = std::move(queries)](SourceConnection& source, const HostPort& address) {
    return source.Locate(address, queries);
  };
  RunAtLeader(link, leader, std::move(job), std::move(done));
}

void FetchService::Fetch(const metadata::MirrorLink& link, std::int32_t leader,
                         std::vector<Query> queries, FetchLimits limits,
                         Callback<std::vector<Fetched>> done) {
  auto job = [queries = std::move(queries), limits](SourceConnection& source,
                                                    const HostPort& address) {
    return source.Fetch(address, queries, limits);
  };
  RunAtLeader(link, leader, std::move(job), std::move(done));
}

void FetchService::Release(const Uuid& link) {
  for (const auto& [id, channel] : links_[link].channels) Close(channel);
  links_.erase(link);
}

// The thread is idle only once a call that is still under way has ended.
void FetchService::Close(const Channel& channel) {
  threads_.Submit(channel.thread, 1, [this, to_loop = bridge(), channel] {
    to_loop.Post([this, thread = channel.thread] { idle_threads_.push_back(thread); });
  });
}

}  // namespace kronika::mirror
