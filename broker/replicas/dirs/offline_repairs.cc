// See offline_repairs.h.
#include "broker/replicas/dirs/offline_repairs.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/controller/testimony.h"
#include "broker/rpc/operations.h"
#include "broker/rpc/peer_calls.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

constexpr Duration kOfflineCheckPeriod = std::chrono::seconds(1);
constexpr Duration kTestimonyPatience = std::chrono::seconds(2);
constexpr Duration kReplacementPatience = std::chrono::seconds(5);
// A copy that takes longer does not hold up the next one. Its room stays reserved.
constexpr Duration kSlowRebuild = std::chrono::minutes(10);

// That with the fewest replicas, among those that have room, and at least half as much as any.
std::optional<DataDirId> ChooseDirToRebuildIn(const std::map<DataDirId, std::uint64_t>& room,
                                              const std::vector<std::size_t>& replicas,
                                              std::uint64_t bytes) {
  for (const auto& [dir, usable] : room) bytes = std::max(bytes, usable / 2);
  std::optional<DataDirId> chosen;
  for (const auto& [dir, usable] : room) {
    if (usable > bytes && (!chosen || replicas[dir] < replicas[*chosen])) chosen = dir;
  }
  return chosen;
}

}  // namespace

Duration OfflineRepairs::TimeLeft(const metadata::Image& image) const {
  constexpr std::int64_t kCenturyMs = std::int64_t{100} * 365 * 86'400'000;
  const std::int64_t wait_ms =
      metadata::NumberInForce(image, cluster_.self, "balance.repair.after.ms",
                              environment_.settings.balance_repair_after_ms);
  return offline_since_ + std::chrono::milliseconds(std::min(wait_ms, kCenturyMs)) - scope_.Now();
}

std::string OfflineRepairs::DescribeOutlook() const {
  const metadata::ImagePtr image = cluster_.image();
  if (image->balance_mode == metadata::BalanceMode::kOff)
    return "they are not rebuilt, because the balance mode is off (`kronika cluster balance`)";
  if (const Duration left = TimeLeft(*image); left > Duration::zero()) {
    return fmt::format(
        "those that other brokers have too are rebuilt on its other disks in {} s "
        "(balance.repair.after.ms); any others need this disk back",
        std::chrono::ceil<std::chrono::seconds>(left).count());
  }
  if (lacks_room_)
    return "none of its other disks has the room to rebuild them: add one, or reassign the "
           "partitions";
  return "they are being rebuilt on its other disks, as far as the other replicas have a quorum";
}

void OfflineRepairs::CheckLater() {
  scope_.RunAfterPeriod(kOfflineCheckPeriod, [this] { Check(); });
}

void OfflineRepairs::Check() {
  CheckLater();
  const metadata::ImagePtr image = cluster_.image();
  if (questions_ > 0 || image->balance_mode == metadata::BalanceMode::kOff ||
      TimeLeft(*image) > Duration::zero())
    return;
  ForgetEnded(*image);
  ++questions_;
  environment_.ask_offline(scope_.Guard([this, image](const Result<OfflineReplicas>& offline) {
    --questions_;
    if (offline) OnOffline(*image, *offline);
  }));
}

void OfflineRepairs::ForgetEnded(const metadata::Image& image) {
  std::erase_if(under_way_, [&](const auto& each) {
    const auto* members = image.FindMembers(each.first);
    const raft::ReplicaId now = members ? members->ReplicaOf(cluster_.self) : raft::ReplicaId();
    if (now == each.second.offline) return scope_.Now() - each.second.begun > kReplacementPatience;
    return !now.valid() || !members->wish;
  });
}

void OfflineRepairs::OnOffline(const metadata::Image& image, const OfflineReplicas& offline) {
  std::map<BrokerId, Repairs> by_leader;
  for (const auto& [group, files] : offline) {
    if (under_way_.contains(group)) continue;
    const raft::ReplicaId own = ReplicaRepairs::Repairable(image, group, cluster_.self);
    const raft::LeaderState* state = cluster_.leaders.Find(group);
    if (own.valid() && state && state->leader != kNoBroker && state->leader != cluster_.self)
      by_leader[state->leader].push_back({group, own, files});
  }
  lacks_room_ = lacks_room_ && !by_leader.empty();
  for (auto& [leader, repairs] : by_leader) AskLeader(leader, std::move(repairs));
}

void OfflineRepairs::AskLeader(BrokerId leader, Repairs repairs) {
  auto go_on = [this, repairs = std::move(repairs)](const Result<Testimony>& said) mutable {
    --questions_;
    if (!said || !cluster_.gate.Check()) return;
    const std::set<GroupId> safe(said->led_without.begin(), said->led_without.end());
    std::erase_if(repairs, [&](const Repair& each) { return !safe.contains(each.group); });
    StartThoseThatFit(repairs);
  };
  ++questions_;
  rpc::Testify::Send(cluster_.calls, leader, cluster_.self, kTestimonyPatience,
                     scope_.Guard(std::move(go_on)));
}

void OfflineRepairs::StartThoseThatFit(const Repairs& repairs) {
  std::map<DataDirId, std::uint64_t> room = environment_.usable_bytes();
  std::vector<std::size_t> replicas = environment_.placements.CountReplicas();
  std::size_t copying = 0;
  for (const auto& [group, each] : under_way_) {
    room[each.target] -= std::min(room[each.target], each.bytes);
    copying += scope_.Now() - each.begun < kSlowRebuild ? 1 : 0;
  }
  for (const Repair& repair : repairs) {
    if (copying >= kAtOnce) return;
    if (under_way_.contains(repair.group)) continue;
    const std::optional<DataDirId> target =
        ChooseDirToRebuildIn(room, replicas, repair.files.bytes);
    lacks_room_ = !target && under_way_.empty();
    if (!target) continue;
    room[*target] -= repair.files.bytes;
    ++replicas[*target];
    ++copying;
    AskController(repair, *target);
  }
}

void OfflineRepairs::AskController(const Repair& repair, DataDirId target) {
  under_way_[repair.group] = {repair.offline, repair.files.bytes, target, scope_.Now()};
  environment_.placements.Prefer(repair.files.folder, target);
  const op::ReplaceReplica::Request request{repair.group, repair.offline};
  cluster_.controller.Ask(
      CallKind::kReplaceReplica, Slice::CopyOf(EncodePayload(request)),
      scope_.Now() + kReplacementPatience, scope_.Guard([this](const Result<Slice>& answer) {
        if (answer && begun_++ == 0)
          cluster_.log.Warn("rebuilding the replicas of an offline data directory on other disks");
      }));
}

}  // namespace kronika::broker
