// See switch_plan.h.
#include "cmd/kronika/mirror/switch_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/text/name_list.h"
#include "cmd/kronika/mirror/report_view.h"

namespace kronika::cmd::mirrors {
namespace {

// The applications would wait for a copy that lags by more.
constexpr std::int64_t kSwitchLagMsMax = 5000;

std::unexpected<Error> RefuseSwitch(std::string cause) {
  return Fail(ErrorCode::kInvalidArgument, std::move(cause));
}

bool MirrorsCluster(const broker::MirrorReport& report, const std::string& cluster) {
  return std::ranges::any_of(report.links, [&](const broker::MirrorLinkReport& each) {
    return each.link.source_cluster == cluster && each.link.state != metadata::LinkState::kEnded;
  });
}

}  // namespace

Result<SwitchStep> FindNextStep(const broker::MirrorReport& target,
                                const broker::MirrorReport& source) {
  const metadata::SiteSwitch& state = source.site_switch;
  if (target.cluster == source.cluster)
    return RefuseSwitch("--admin and --old-admin belong to the same cluster");
  const metadata::MirrorLink* link = target.links.empty() ? nullptr : &target.links.front().link;
  if (link != nullptr && link->source_cluster != source.cluster) {
    return RefuseSwitch(
        fmt::format("--old-admin belongs to cluster {}, but the link's source is {}",
                    source.cluster, link->source_cluster));
  }
  const bool is_standby = state.phase == metadata::SwitchPhase::kStandby;
  const bool copies = link != nullptr && link->state != metadata::LinkState::kEnded;
  if (state.phase != metadata::SwitchPhase::kNone &&
      (state.target_cluster != target.cluster || (is_standby && copies)))
    return RefuseSwitch("the source has another switch: " + metadata::Describe(state));
  if (link != nullptr && state.in_progress() && link->name != state.link)
    return RefuseSwitch("the source has another switch: " + metadata::Describe(state));
  if (copies) return SwitchStep::kPromote;
  const bool is_reversed = MirrorsCluster(source, target.cluster);
  if (is_standby) return SwitchStep::kNone;
  if (state.in_progress() && (link != nullptr || is_reversed)) return SwitchStep::kReverse;
  if (link != nullptr)
    return RefuseSwitch("the link has been promoted or failed over; use `kronika mirror reverse`");
  if (is_reversed)
    return RefuseSwitch("--admin must name the standby; swap --admin and --old-admin");
  return RefuseSwitch("there is no such link; `kronika mirror status` lists the links");
}

Result<std::vector<std::string>> ChooseListeners(const mirror::inspect::Site& source,
                                                 const mirror::inspect::LinkClients& link,
                                                 const std::vector<std::string>& wanted) {
  std::set<std::string> all;
  std::set<std::string> of_link;
  for (const auto& [name, address] : source.listeners) {
    all.insert(name);
    if (std::ranges::contains(link.source_addresses, address)) of_link.insert(name);
  }
  if (of_link.empty() && wanted.empty())
    return RefuseSwitch(
        "cannot tell which listener the link uses; name the others with --listener");
  for (const std::string& name : wanted) {
    if (!all.contains(name)) {
      return RefuseSwitch(
          fmt::format("the source has no listener {}, only {}", name, fmt::join(all, ", ")));
    }
    if (of_link.contains(name))
      return RefuseSwitch(fmt::format("listener {} cannot be closed: the link uses it", name));
  }
  std::erase_if(all, [&](const std::string& name) {
    return wanted.empty() ? of_link.contains(name) : !std::ranges::contains(wanted, name);
  });
  if (!all.empty()) return std::vector(all.begin(), all.end());
  return RefuseSwitch(fmt::format(
      "the link uses {}, the source's only listener; give the applications one of their own, or "
      "stop them and use `kronika mirror promote`",
      *of_link.begin()));
}

SwitchObstacles FindObstacles(const broker::MirrorLinkReport& link,
                              const mirror::inspect::Site& target,
                              const mirror::inspect::LinkClients& clients,
                              const mirror::inspect::CompareResponse& compared, bool accept_loss) {
  using mirror::control::DifferenceKind;
  using mirror::control::Effect;
  if (link.link.state == metadata::LinkState::kPaused)
    return {.lasting = {"the link is paused; run `kronika mirror resume` first"}};
  mirror::control::Differences missing;
  mirror::control::Differences others;
  for (const auto& each : compared.differences)
    (each.kind == DifferenceKind::kTopicMissing ? missing : others).push_back(each);
  SwitchObstacles out{.lasting = DescribeDifferences(others, Effect::kBlocks),
                      .passing = DescribeDifferences(missing, Effect::kBlocks)};
  for (const std::string& loss : DescribeDifferences(others, Effect::kLoses)) {
    if (!accept_loss) out.lasting.push_back(loss + "; to switch without them, pass --accept-loss");
  }
  // Their topics would stay read-only, and the producers that move would be in doubt (rule M9).
  std::vector<std::string> links = target.unended_links;
  std::erase(links, link.link.name);
  if (!links.empty())
    out.lasting.push_back("the standby has other links that have not ended: " + FirstNames(links) +
                          "; end them first, or switch by hand");
  out.passing.insert(out.passing.end(), compared.problems.begin(), compared.problems.end());
  if (link.lag_ms < 0 || link.lag_ms > kSwitchLagMsMax) {
    out.passing.push_back(
        fmt::format("the link's lag is {}, and must be below {}; see `kronika mirror status`",
                    SecondsText(link.lag_ms), SecondsText(kSwitchLagMsMax)));
  }
  if (!clients.groups_in_use.empty()) {
    out.passing.push_back(
        "these groups have members in the standby, and would lose their offsets: " +
        FirstNames(clients.groups_in_use) + "; stop those members, or wait until they time out");
  }
  return out;
}

std::int64_t SharedProducerIdsEnd(const broker::MirrorLinkReport& link,
                                  const mirror::inspect::Site& target,
                                  const mirror::inspect::Site& source) {
  const auto is_reversed = [](const auto& topic) { return !topic.mirror.begins_at.empty(); };
  if (target.site_switch.target_cluster != link.link.source_cluster &&
      std::ranges::none_of(link.topics, is_reversed))
    return INT64_MAX;
  std::int64_t out = 0;
  for (const auto& ours : target.own_producer_ids) {
    for (const auto& theirs : source.own_producer_ids) {
      const std::int64_t end = std::min(ours.end, theirs.end);
      if (std::max(ours.first, theirs.first) < end) out = std::max(out, end);
    }
  }
  return out;
}

}  // namespace kronika::cmd::mirrors
