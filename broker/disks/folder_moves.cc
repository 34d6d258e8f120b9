// See folder_moves.h.
#include "broker/disks/folder_moves.h"

#include <algorithm>

namespace kronika::broker {
namespace {

constexpr Duration kWatchPeriod = std::chrono::milliseconds(500);
constexpr Duration kRetryPauseMin = std::chrono::seconds(1);
constexpr Duration kRetryPauseMax = std::chrono::minutes(1);

Error Superseded() {
  return {ErrorCode::kShutdown, "it was cancelled"};
}

}  // namespace

void FolderMoves::Store(const std::string& folder, std::optional<DataDirId> target) {
  const Placement stored = placements().Find(folder);
  if (stored.wanted == target.value_or(stored.dir)) return;
  KvBatch batch;
  placements().Update(
      folder, [target](Placement& each) { each.wanted = target.value_or(each.dir); }, batch);
  environment_.move.kv.Apply(std::move(batch), Durability::kBuffered, [](const Status&) {});
}

void FolderMoves::Want(const std::string& folder, GroupId group, DataDirId target) {
  Store(folder, target);
  const auto running = running_.find(folder);
  if (running != running_.end() && running->second->target() == target) {
    wishes_[folder] = {group, target};
    return;
  }
  if (running != running_.end()) running->second->Cancel(Superseded());
  if (placements().Find(folder).dir == target) {
    wishes_.erase(folder);
    return;
  }
  Wish& wish = wishes_[folder];
  wish = {.group = group, .target = target, .is_queued = wish.is_queued};
  Enqueue(folder);
}

bool FolderMoves::Forget(const std::string& folder) {
  wishes_.erase(folder);
  const auto running = running_.find(folder);
  if (running != running_.end()) running->second->Cancel(Superseded());
  return running != running_.end();
}

void FolderMoves::StopAll() {
  is_stopped_ = true;
  for (const auto& [folder, move] : running_) move->Cancel(Superseded());
}

std::optional<ReplicaPlace::Move> FolderMoves::Find(const std::string& folder) const {
  const auto wish = wishes_.find(folder);
  if (wish == wishes_.end()) return std::nullopt;
  const auto running = running_.find(folder);
  const bool copies = running != running_.end() && running->second->target() == wish->second.target;
  return {{wish->second.target, copies ? running->second->copied_bytes() : 0}};
}

void FolderMoves::Enqueue(const std::string& folder) {
  const auto wish = wishes_.find(folder);
  if (wish == wishes_.end() || std::exchange(wish->second.is_queued, true)) return;
  queue_.push_back(folder);
  if (running_.size() < kAtOnce && queue_.size() == 1) scope_.Post([this] { StartSome(); });
}

void FolderMoves::StartSome() {
  while (!is_stopped_ && running_.size() < kAtOnce && !queue_.empty()) {
    const std::string folder = std::move(queue_.front());
    queue_.pop_front();
    const auto found = wishes_.find(folder);
    if (found == wishes_.end() || !std::exchange(found->second.is_queued, false)) continue;
    if (running_.contains(folder)) continue;  // its end puts it into the queue again
    const Wish wish = found->second;
    if (const std::string why = environment_.obstacle(wish.target, wish.group, 0); !why.empty()) {
      GiveUp(folder, why);
      continue;
    }
    auto& move = running_[folder];
    move = std::make_unique<FolderMove>(environment_.move, folder, wish.group, wish.target);
    move->Start([this, folder, target = wish.target](const Status& outcome) {
      scope_.Post([=, this] { OnEnded(folder, target, outcome); });
    });
    if (!std::exchange(is_watching_, true)) scope_.RunAfter(kWatchPeriod, [this] { Watch(); });
  }
}

void FolderMoves::Watch() {
  is_watching_ = !running_.empty();
  if (is_watching_) scope_.RunAfter(kWatchPeriod, [this] { Watch(); });
  for (const auto& [folder, move] : running_) {
    const auto wish = wishes_.find(folder);
    if (wish == wishes_.end()) continue;
    std::string why =
        environment_.obstacle(move->target(), wish->second.group, move->copied_bytes());
    if (!why.empty()) move->Cancel({ErrorCode::kNoSpace, std::move(why)});
  }
}

void FolderMoves::OnEnded(const std::string& folder, DataDirId target, const Status& outcome) {
  running_.erase(folder);
  if (outcome) {
    ++completed_;
    environment_.log.Info("{}: moved to {}", folder, placements().dirs()[target].path);
  }
  if (const auto found = wishes_.find(folder); found != wishes_.end()) {
    Wish& wish = found->second;
    if (wish.target == placements().Find(folder).dir) {
      wishes_.erase(found);
    } else if (outcome || wish.target != target || outcome.error().code == ErrorCode::kShutdown) {
      Enqueue(folder);
    } else if (outcome.error().code == ErrorCode::kBusy) {
      environment_.log.Debug("{}: its move waits: {}", folder, outcome.error().text);
      wish.pause = std::clamp(2 * wish.pause, kRetryPauseMin, kRetryPauseMax);
      scope_.RunAfter(wish.pause, [this, folder] { Enqueue(folder); });
    } else {
      GiveUp(folder, outcome.error().Describe());
    }
  }
  StartSome();
}

void FolderMoves::GiveUp(const std::string& folder, const std::string& why) {
  ++given_up_;
  environment_.log.Warn("{}: giving up its move to {}: {}", folder,
                        placements().dirs()[wishes_.at(folder).target].path, why);
  wishes_.erase(folder);
  Store(folder, std::nullopt);
}

}  // namespace kronika::broker
