// What the partitions of a broker stand on together; see replicas.h.
#include "broker/replicas/replicas.h"
#include "metadata/configs/live_configs.h"
#include "metadata/image/format_version.h"

namespace kronika::broker {

PartitionEnvironment Replicas::MakeEnvironment() {
  return {environment_.loop,
          environment_.files,
          environment_.kv,
          open_files_,
          tail_cache_,
          environment_.groups.leader_states(),
          environment_.log,
          counters_,
          environment_.groups.options().tick,
          [this](GroupId group, const Error& error) { FenceSoon(group, error); },
          [this](const Error& error) { environment_.groups.StoreFailed(error); },
          std::chrono::milliseconds(environment_.settings.replica_lag_max_ms),
          metadata::SettingsInForce(*image_, environment_.self, environment_.settings)
              .producer_id_expiration_ms,
          environment_.disk,
          [this](BrokerId broker) {
            return environment_.groups.RoomOf(broker) == raft::DiskRoom::kNearlyFull;
          },
          [this](BrokerId broker) { return environment_.groups.EntryBytesMaxOf(broker); },
          [this] { return image_->format_version >= metadata::kVersionOfPartialInstalls; },
          environment_.repair};
}

void Replicas::TakeConfigs(const metadata::Image& image) {
  const BrokerId self = environment_.self;
  topic_defaults_ = metadata::TopicDefaultsInForce(image, self, environment_.topic_defaults);
  const auto settings = metadata::SettingsInForce(image, self, environment_.settings);
  compactor_->SetSettings(settings);
  for (auto& [group, partition] : partitions_) {
    partition->log().SetProducerExpiration(settings.producer_id_expiration_ms);
    if (const auto place = image.FindGroup(group))
      partition->log().SetSettings(metadata::ResolveSettings(*place.topic, topic_defaults_));
  }
}

}  // namespace kronika::broker
