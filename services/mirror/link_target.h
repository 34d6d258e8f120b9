// LinkTarget: the broker, for the thread of a job that works with a link (control/session.h).
//
// Created on the broker's loop, and called on other threads; calls block.
#pragma once

#include <map>

#include "services/host/loop_bridge.h"
#include "services/mirror/control/session.h"
#include "services/mirror/service_parts.h"

namespace kronika::mirror {

// On the loop. kUnavailable: the broker is not the controller.
Status CheckControlsLinks(const broker::Broker& broker);

// On the loop. Makes the broker answer AskForSwitch().
void ServeSwitchReports(broker::Broker& broker);

class LinkTarget final : public control::Target {
 public:
  // With kController, every call fails while the broker is not the controller.
  enum class Role : std::uint8_t { kAnyBroker, kController };

  LinkTarget(broker::Broker& broker, host::LoopBridge bridge, Role role);

  Result<metadata::ImagePtr> Image() override;
  Result<broker::MirrorLinkReport> Gather(const std::string& link) override;
  Status Change(const metadata::Caller& caller, const metadata::Records& records) override;
  Result<std::vector<std::string>> Follow(
      const Uuid& link, const std::vector<broker::FollowedTopic>& topics) override;
  std::int64_t OffsetMetadataMax() const override { return offset_metadata_max_; }
  Result<std::int64_t> AgreedWallMs() override;
  // The state of a planned switch that each broker has applied. Silent ones are missing.
  Result<std::map<BrokerId, metadata::SiteSwitch>> AskForSwitch();

 private:
  template <class T>
  Result<T> OnLoop(auto begin);

  broker::Broker& broker_;
  const host::LoopBridge bridge_;
  const Role role_;
  const std::int64_t offset_metadata_max_;
};

}  // namespace kronika::mirror
