// Session: what one round, promotion or comparison of a link works with. The source is the cluster
// that is copied, and the target is this one.
//
// On a thread of a mirror service, as is everything in this folder; calls block.
#pragma once

#include <algorithm>
#include <atomic>
#include <span>

#include "broker/mirror/changes.h"
#include "broker/mirror/report.h"
#include "client/crew.h"
#include "client/net/cluster.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::mirror::control {

// What the target offers besides the Kafka protocol; see broker/mirror/changes.h and mirrors.h.
class Target {
 public:
  virtual ~Target() = default;
  // In a round or a promotion, it fails once this broker is no longer the controller. Several
  // threads may call it at once.
  virtual Result<metadata::ImagePtr> Image() = 0;
  virtual Result<broker::MirrorLinkReport> Gather(const std::string& link) = 0;
  virtual Status Change(const metadata::Caller& caller, const metadata::Records& records) = 0;
  virtual Result<std::vector<std::string>> Follow(
      const Uuid& link, const std::vector<broker::FollowedTopic>& topics) = 0;
  // The value of offset.metadata.max.bytes.
  virtual std::int64_t OffsetMetadataMax() const = 0;
  // The clock that most brokers agree on.
  virtual Result<std::int64_t> AgreedWallMs() = 0;
};

struct Session {
  const metadata::MirrorLink& link;
  client::Cluster& source;
  client::Cluster& local;  // the target, asked in the cluster's own name
  Target& target;
  std::vector<std::string> problems = {};
  std::vector<std::string> notes = {};
  std::int64_t shared_producer_ids_end = INT64_MAX;  // see metadata::MirrorEnded

  // Records a failure that does not keep the other steps from running.
  void NoteFailure(std::string_view step, const Status& done) {
    if (!done) problems.push_back("cannot " + std::string(step) + ": " + done.error().Describe());
  }
  // Null after such a failure.
  template <class T>
  const T* ValueOrProblem(std::string_view step, const Result<T>& read) {
    if (!read) NoteFailure(step, std::unexpected(read.error()));
    return read ? &*read : nullptr;
  }
};

// Calls `send` with one request's worth of `items` at a time, and stops at the first failure.
template <class T>
Status InChunks(const std::vector<T>& items, std::size_t size, const auto& send) {
  for (std::span left(items); !left.empty();) {
    const auto chunk = left.first(std::min(size, left.size()));
    KRONIKA_TRY(send(std::vector<T>(chunk.begin(), chunk.end())));
    left = left.subspan(chunk.size());
  }
  return {};
}

// Calls `write(cluster, index)` for each index below `count`, and starts no more calls once one has
// returned false. Many writes run on several threads, so that they share the target's syncs.
void WriteConcurrently(client::Cluster& local, std::size_t count, const auto& write) {
  constexpr std::size_t kThreadsMax = 16;
  constexpr std::size_t kWritesPerThreadMin = 8;
  std::atomic<std::size_t> next = 0;
  const auto work = [&](client::Cluster& cluster) {
    for (std::size_t at = next++; at < count; at = next++) {
      if (!write(cluster, at)) next = count;
    }
  };
  const std::size_t threads = std::min(kThreadsMax, count / kWritesPerThreadMin);
  if (threads < 2) return work(local);
  const client::Crew crew(threads, [&](std::size_t) {
    client::Cluster own(local.options());
    work(own);
  });
}

}  // namespace kronika::mirror::control
