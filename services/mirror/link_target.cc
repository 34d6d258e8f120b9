// See link_target.h.
#include "services/mirror/link_target.h"

#include <utility>

#include "broker/controller/admin.h"
#include "broker/mirror/mirrors.h"
#include "broker/node/broker.h"
#include "broker/rpc/payload_fields.h"
#include "broker/rpc/peer_calls.h"
#include "metadata/configs/broker_configs.h"

namespace kronika::mirror {
namespace {

constexpr Duration kLinkChangeTime = std::chrono::seconds(10);
constexpr Duration kSwitchReportTime = std::chrono::seconds(1);

}  // namespace

Status CheckControlsLinks(const broker::Broker& broker) {
  if (broker.ControllerId() == broker.config().self.broker) return {};
  return Fail(ErrorCode::kUnavailable, "the controller has changed; retry");
}

void ServeSwitchReports(broker::Broker& broker) {
  broker::rpc::ReportSwitch::Serve(
      broker.groups().calls(), [&broker](BrokerId, const Slice&, Callback<Slice> done) {
        done(Slice::CopyOf(broker::WritePayload(broker.Image()->site_switch)));
      });
}

LinkTarget::LinkTarget(broker::Broker& broker, host::LoopBridge bridge, Role role)
    : broker_(broker),
      bridge_(std::move(bridge)),
      role_(role),
      offset_metadata_max_(metadata::ResolveBrokerSettings(broker.config().broker_defaults)
                               .offsets_metadata_bytes_max) {}

// Code on the loop owns its arguments, as it may outlive a call.
template <class T>
Result<T> LinkTarget::OnLoop(auto begin) {
  auto run = [here = &broker_, role = role_, begin = std::move(begin)](Done<T> done) {
    const Status allowed = role == Role::kController ? CheckControlsLinks(*here) : Status();
    if (!allowed) return done(std::unexpected(allowed.error()));
    begin(*here, std::move(done));
  };
  return bridge_.Call<T>(std::move(run), client::Now() + 2 * kLinkChangeTime);
}

Result<metadata::ImagePtr> LinkTarget::Image() {
  return OnLoop<metadata::ImagePtr>([](broker::Broker& here, auto done) { done(here.Image()); });
}

Result<std::int64_t> LinkTarget::AgreedWallMs() {
  return OnLoop<std::int64_t>(
      [](broker::Broker& here, auto done) { done(here.groups().AgreedWallMs()); });
}

Result<broker::MirrorLinkReport> LinkTarget::Gather(const std::string& link) {
  const auto gather = [link](broker::Broker& here, auto done) {
    here.mirrors()->Gather(link, std::move(done));
  };
  KRONIKA_ASSIGN(auto report, OnLoop<broker::MirrorReport>(gather));
  if (report.links.empty()) return Fail(ErrorCode::kNotFound, "the mirror link was deleted");
  return std::move(report.links.front());
}

Status LinkTarget::Change(const metadata::Caller& caller, const metadata::Records& records) {
  return OnLoop<void>([caller, records](broker::Broker& here, auto done) {
    broker::ChangeMirrors(here.admin(), caller, records, here.loop().Now() + kLinkChangeTime,
                          std::move(done));
  });
}

Result<std::vector<std::string>> LinkTarget::Follow(
    const Uuid& link, const std::vector<broker::FollowedTopic>& topics) {
  return OnLoop<std::vector<std::string>>([link, topics](broker::Broker& here, auto done) {
    broker::FollowTopics(here.admin(), link, topics, here.loop().Now() + kLinkChangeTime,
                         std::move(done));
  });
}

Result<std::map<BrokerId, metadata::SiteSwitch>> LinkTarget::AskForSwitch() {
  using States = std::map<BrokerId, metadata::SiteSwitch>;
  struct Poll {
    States states;
    std::size_t left = 0;
    Done<States> done;
  };
  return OnLoop<States>([](broker::Broker& here, auto done) {
    const BrokerId self = here.config().self.broker;
    std::vector<BrokerId> others = here.Image()->RegisteredBrokers();
    std::erase(others, self);
    States own{{self, here.Image()->site_switch}};
    if (others.empty()) return done(std::move(own));
    const auto poll = std::make_shared<Poll>(Poll{std::move(own), others.size(), std::move(done)});
    for (const BrokerId id : others) {
      const auto take = [poll, id](const Result<Slice>& bytes) {
        if (bytes) {
          auto state = broker::ReadPayload<metadata::SiteSwitch>(bytes->bytes(), "malformed state");
          if (state) poll->states[id] = std::move(*state);
        }
        if (--poll->left == 0) poll->done(std::move(poll->states));
      };
      broker::rpc::ReportSwitch::Send(here.groups().calls(), id, Slice(), kSwitchReportTime, take);
    }
  });
}

}  // namespace kronika::mirror
