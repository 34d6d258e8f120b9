// A small metadata log for tests: records in, image out, entry by entry.
#pragma once

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "metadata/controller/controller.h"
#include "metadata/controller/voters.h"
#include "metadata/image/format_version.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

inline Uuid TestUuid(std::uint8_t number) {
  Uuid uuid;
  uuid.bytes.fill(number);
  return uuid;
}

inline BrokerRegistered Registration(std::int32_t id, std::uint64_t boot_epoch = 1,
                                     std::string rack = "") {
  const auto port = static_cast<std::uint16_t>(id);
  return {.broker = {id},
          .directory = TestUuid(static_cast<std::uint8_t>(id)),
          .boot_epoch = boot_epoch,
          .listeners = {{.name = "PLAINTEXT", .address = {.host = "h", .port = port}}},
          .peer = {.host = "p", .port = port},
          .rack = std::move(rack),
          .format_nonce = 7000 + static_cast<std::uint64_t>(id),
          .process_nonce = boot_epoch};
}

class World {
 public:
  // Founded with brokers 1 to `founders`; their directories are TestUuid(id).
  explicit World(std::int32_t founders, std::uint32_t version = kFormatVersion) {
    for (std::int32_t id = 1; id <= founders; ++id) {
      const Uuid directory = TestUuid(static_cast<std::uint8_t>(id));
      voters.push_back({.broker = {id}, .peer = {.host = "p", .port = 1}, .directory = directory});
    }
    image = FoundingImage(TestUuid(200), voters);
    Must({ClusterFounded{.cluster = TestUuid(200), .voters = voters},
          FormatVersionSet{.version = version}});
  }

  // A founded world whose brokers have registered.
  static World Registered(std::int32_t founders, std::uint32_t version = kFormatVersion) {
    World world(founders, version);
    for (std::int32_t id = 1; id <= founders; ++id)
      world.Must(*RegisterBroker(*world.image, Registration(id)));
    return world;
  }

  Status Apply(const Records& records) {
    auto next = metadata::Apply(*image, image->applied + 1, records);
    if (!next) return std::unexpected(next.error());
    image = *next;
    return {};
  }

  // Applies what must be valid; gives the entry's index.
  Index Must(const Records& records) {
    const auto applied = Apply(records);
    EXPECT_TRUE(applied) << applied.error().Describe();
    return image->applied;
  }

  ControllerView View() const {
    ControllerView view{.image = *image, .live = image->RegisteredBrokers(), .settings = {}};
    std::erase_if(view.live, [this](BrokerId broker) { return silent.contains(broker); });
    return view;
  }

  // What the controller decides next without being asked.
  Records Due(std::size_t groups_max = 100) const {
    if (auto members = NextMetadataMembers(View())) return {std::move(*members)};
    return PlanReplacements(*image, groups_max);
  }

  TopicResult Create(TopicRequest request) {
    if (request.id.IsZero())
      request.id = TestUuid(static_cast<std::uint8_t>(100 + image->topics.size()));
    auto plan = CreateTopics(View(), {&request, 1});
    // For tests of replay: the controllers of those versions skipped no group ids.
    if (image->format_version < kVersionOfShards && !plan.records.empty()) {
      GroupId next = image->next_group;
      for (auto& each : std::get<TopicCreated>(plan.records.back()).partitions)
        each.group = {next.value++};
    }
    if (!plan.records.empty()) Must(plan.records);
    return plan.results.front();
  }

  ImagePtr image;
  std::vector<FoundingVoter> voters;
  std::set<BrokerId> silent;  // registered, and not live
};

}  // namespace kronika::metadata
