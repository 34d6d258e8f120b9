// What Produce and Fetch need to know of the cluster on a network loop: the metadata image, and the
// leaders that an error refers the client to. The main loop writes a SharedView, and each network
// loop reads it through a NetworkView of its own.
//
// An image is published before the main loop answers anybody by it, and a network loop takes the
// newest one before each request. So a request never meets an older image than its client has seen
// on this broker, and a right that was revoked has ended on all loops.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <set>

#include "base/locked.h"
#include "broker/model/leadership_view.h"
#include "broker/model/metadata_view.h"
#include "metadata/image/delta.h"

namespace kronika::broker {

// Any thread.
class SharedView {
 public:
  struct Leader {
    BrokerId broker = kNoBroker;
    std::int32_t epoch = -1;
  };

  void SetImage(metadata::ImagePtr image);
  void SetLeader(GroupId group, Leader leader);
  void ForgetDeletedGroups(const metadata::Delta& delta);

 private:
  friend class NetworkView;

  Locked<metadata::ImagePtr> image_;
  std::atomic<std::uint64_t> images_ = 0;  // counts them, so that a request needs no lock
  Locked<std::map<GroupId, Leader>> leaders_;
};

// On its network loop. It knows neither the controller nor which replicas are in sync.
class NetworkView final : public MetadataView, public LeadershipView {
 public:
  explicit NetworkView(SharedView& shared) : shared_(shared) {}

  // Only between requests: the gate and its handler have to see the same image.
  void Refresh();
  void SetLive(std::set<BrokerId> live) { live_ = std::move(live); }

  metadata::ImagePtr Image() const override { return image_; }
  PartitionLeadership Find(const Uuid& topic, std::int32_t partition) const override;
  bool IsLive(BrokerId broker) const override { return live_.contains(broker); }
  BrokerId Controller() const override { return kNoBroker; }

 private:
  SharedView& shared_;
  metadata::ImagePtr image_;
  std::uint64_t images_seen_ = 0;
  std::set<BrokerId> live_;
};

}  // namespace kronika::broker
