// TopicTraffic: what clients wrote to each topic and read from it through this broker.
//
// On one loop. The network loops' counts are added to the main loop's. Invariants:
// 1. At most kTopicsMax topics have counts of their own, the first that had traffic. All others
//    share one entry, so that the sum over all entries is right.
// 2. Topics are known by id: a new topic with an old name begins at 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "base/ids.h"

namespace kronika::broker {

class TopicTraffic {
 public:
  static constexpr std::size_t kTopicsMax = 1000;

  // Bytes are those of record batches on the wire.
  struct Counts {
    std::uint64_t produced_bytes = 0;
    std::uint64_t produced_records = 0;
    std::uint64_t fetched_bytes = 0;
    std::uint64_t fetched_records = 0;
  };

  explicit TopicTraffic(std::size_t topics_max = kTopicsMax) : topics_max_(topics_max) {}

  Counts& Of(const Uuid& topic) {
    if (const auto found = topics_.find(topic); found != topics_.end()) return found->second;
    return topics_.size() < topics_max_ ? topics_[topic] : others_;
  }
  std::map<Uuid, Counts> TakeTopics() { return std::exchange(topics_, {}); }
  void Add(const Uuid& topic, const Counts& more) {
    Counts& counts = Of(topic);
    counts.produced_bytes += more.produced_bytes;
    counts.produced_records += more.produced_records;
    counts.fetched_bytes += more.fetched_bytes;
    counts.fetched_records += more.fetched_records;
  }
  // The places of the topics for which is_deleted(id) holds become free.
  template <class IsDeleted>
  void Forget(IsDeleted is_deleted) {
    std::erase_if(topics_, [&](const auto& entry) { return is_deleted(entry.first); });
  }

  const std::map<Uuid, Counts>& topics() const { return topics_; }
  const Counts& others() const { return others_; }

 private:
  std::size_t topics_max_;
  std::map<Uuid, Counts> topics_;
  Counts others_;
};

}  // namespace kronika::broker
