// See offline_repairs.h.
#include "broker/replicas/dirs/offline_repairs.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

constexpr Duration kOfflineCheckPeriod = std::chrono::seconds(1);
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

Duration OfflineRepairs::TimeLeft(const metadata::Image& image, DataDirId dir) const {
  if (WasReplaced(environment_.placements.dirs(), dir)) return {};
  constexpr std::int64_t kCenturyMs = std::int64_t{100} * 365 * 86'400'000;
  const std::int64_t wait_ms =
      metadata::NumberInForce(image, cluster_.self, "balance.repair.after.ms",
                              environment_.settings.balance_repair_after_ms);
  return offline_since_ + std::chrono::milliseconds(std::min(wait_ms, kCenturyMs)) - scope_.Now();
}

bool OfflineRepairs::IsAnyDue(const metadata::Image& image) const {
  const DataDirSpecs& specs = environment_.placements.dirs();
  for (DataDirId dir = 0; dir < specs.size(); ++dir) {
    if (!specs[dir].is_online() && TimeLeft(image, dir) <= Duration::zero()) return true;
  }
  return false;
}

std::string OfflineRepairs::DescribeOutlook(DataDirId dir) const {
  const metadata::ImagePtr image = cluster_.image();
  if (image->balance_mode == metadata::BalanceMode::kOff)
    return "they are not rebuilt, because the balance mode is off (`kronika cluster balance`)";
  if (const Duration left = TimeLeft(*image, dir); left > Duration::zero()) {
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
  if (questions_ > 0 || image->balance_mode == metadata::BalanceMode::kOff || !IsAnyDue(*image))
    return;
  ForgetEnded(*image);
  if (CountCopying() >= kAtOnce) return;
  ++questions_;
  environment_.ask_offline(next_,
                           scope_.Guard([this, image](const Result<OfflineReplicas>& offline) {
                             --questions_;
                             if (offline) OnOffline(*image, *offline);
                           }));
}

void OfflineRepairs::ForgetEnded(const metadata::Image& image) {
  std::erase_if(under_way_, [&](const auto& each) {
    const auto* members = image.FindMembers(each.first);
    const raft::ReplicaId now = members ? members->ReplicaOf(cluster_.self) : raft::ReplicaId();
    if (now == each.second.offline)
      return scope_.Now() - each.second.begun > ReplicaReplacer::kControllerPatience;
    return !now.valid() || !members->wish;
  });
}

void OfflineRepairs::OnOffline(const metadata::Image& image, const OfflineReplicas& offline) {
  const bool is_all = next_ == GroupId() && offline.size() < kPerCheck;
  next_ = offline.size() < kPerCheck ? GroupId() : GroupId{offline.rbegin()->first.value + 1};
  std::map<BrokerId, Repairs> by_leader;
  for (const auto& [group, files] : offline) {
    if (TimeLeft(image, environment_.placements.Find(files.folder).dir) > Duration::zero())
      continue;
    const raft::ReplicaId own = replacer_.FindReplaceable(image, group);
    const BrokerId leader = replacer_.FindOtherLeader(group);
    if (own.valid() && leader != kNoBroker && !under_way_.contains(group))
      by_leader[leader][group] = {own, files};
  }
  if (is_all && by_leader.empty()) lacks_room_ = false;
  for (auto& [leader, repairs] : by_leader) AskLeader(leader, std::move(repairs));
}

void OfflineRepairs::AskLeader(BrokerId leader, Repairs repairs) {
  std::vector<GroupId> groups;
  for (const auto& [group, repair] : repairs) groups.push_back(group);
  ++questions_;
  replacer_.AskLeader(leader, std::move(groups),
                      [this, repairs = std::move(repairs)](const Result<Spares>& spares) {
                        --questions_;
                        if (spares) StartThoseThatFit(*spares, repairs);
                      });
}

std::size_t OfflineRepairs::CountCopying() const {
  return static_cast<std::size_t>(std::ranges::count_if(under_way_, [this](const auto& each) {
    return scope_.Now() - each.second.begun < kSlowRebuild;
  }));
}

void OfflineRepairs::StartThoseThatFit(const Spares& spares, const Repairs& repairs) {
  std::map<DataDirId, std::uint64_t> room = environment_.usable_bytes();
  std::vector<std::size_t> replicas = environment_.placements.CountReplicas();
  for (const auto& [group, each] : under_way_)
    room[each.target] -= std::min(room[each.target], each.bytes);
  std::size_t copying = CountCopying();
  for (const ReplicaReplacer::Spare& spare : spares) {
    if (copying >= kAtOnce) return;
    const Repair& repair = repairs.at(spare.group());
    const std::optional<DataDirId> target =
        ChooseDirToRebuildIn(room, replicas, repair.files.bytes);
    lacks_room_ = !target && under_way_.empty();
    if (!target) continue;
    if (!Start(spare, repair, *target)) return;
    room[*target] -= repair.files.bytes;
    ++replicas[*target];
    ++copying;
  }
}

// The preference stays after an error, since the controller may have decided all the same.
bool OfflineRepairs::Start(const ReplicaReplacer::Spare& spare, const Repair& repair,
                           DataDirId target) {
  environment_.placements.Prefer(repair.files.folder, target);
  const bool is_asked = replacer_.Replace(spare, repair.offline, [this](const Status& placed) {
    if (placed && !std::exchange(has_begun_, true))
      cluster_.log.Warn("rebuilding the replicas of an offline data directory on other disks");
  });
  if (is_asked)
    under_way_[spare.group()] = {repair.offline, repair.files.bytes, target, scope_.Now()};
  return is_asked;
}

}  // namespace kronika::broker
