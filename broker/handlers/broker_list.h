// The brokers that the cluster ever had, as this one knows them. Pure; on the worker's loop.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "broker/api/brokers.h"
#include "broker/model/leadership_view.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// Takes the partitions in as many parts as its owner likes.
class BrokerList {
 public:
  void Count(const metadata::Topic& topic, std::span<const metadata::PartitionPtr> partitions,
             const LeadershipView& leadership);
  // By id.
  std::vector<api::BrokerEntry> Entries(const metadata::Image& image,
                                        const LeadershipView& leadership) const;

 private:
  struct Counts {
    std::size_t replicas = 0;
    std::size_t leads = 0;
  };
  std::map<BrokerId, Counts> counts_;
};

}  // namespace kronika::broker
