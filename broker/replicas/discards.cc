// See discards.h.
#include "broker/replicas/discards.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "metadata/controller/hidden_topics.h"

namespace kronika::broker {
namespace {

constexpr std::uint64_t kFreeBytesMin = std::uint64_t{256} << 20;  // also without a reserve
constexpr std::size_t kTopicsAtOnce = 1000;
constexpr Duration kDiscardTimeout = std::chrono::seconds(2);

}  // namespace

op::DeleteTopics::Request TopicsToDiscard(const metadata::Image& image, BrokerId self,
                                          std::uint64_t free_bytes,
                                          std::uint64_t disk_reserve_bytes) {
  const std::uint64_t reserves = KRONIKA_PLANTED("hidden-topics-fill-the-disk") ? 1 : 2;
  if (free_bytes >= std::max(reserves * disk_reserve_bytes, kFreeBytesMin)) return {};
  op::DeleteTopics::Request out;
  for (const auto& topic : metadata::HiddenTopics(image)) {
    if (out.size() < kTopicsAtOnce && metadata::HasReplicaOn(*topic, self))
      out.push_back({.id = topic->id, .intent = metadata::DeleteIntent::kDiscard});
  }
  return out;
}

void DiscardIfShortOfRoom(const DiscardEnvironment& environment, const metadata::Image& image,
                          std::uint64_t free_bytes) {
  auto topics =
      TopicsToDiscard(image, environment.self, free_bytes, environment.disk_reserve_bytes);
  if (topics.empty()) return;
  auto tell = [&log = environment.log, free_bytes](const Result<op::TopicResults>& results) {
    if (!results) return;
    for (const metadata::TopicResult& outcome : *results) {
      if (outcome.refusal) continue;
      log.Info("the deleted topic {} is removed for good: the disk has only {} bytes left",
               outcome.name, free_bytes);
    }
  };
  environment.admin.Call<op::DeleteTopics>(metadata::TheCluster(), std::move(topics),
                                           environment.loop.Now() + kDiscardTimeout,
                                           std::move(tell));
}

}  // namespace kronika::broker
