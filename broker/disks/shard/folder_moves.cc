// See folder_moves.h.
#include "broker/disks/shard/folder_moves.h"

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
  stalled_.erase(folder);
  const auto running = running_.find(folder);
  if (running != running_.end() && running->second->target() == target) {
    requests_[folder] = {group, target};
    return;
  }
  if (running != running_.end()) running->second->Cancel(Superseded());
  if (placements().Find(folder).dir == target) return EndRequest(folder);
  Request& request = requests_[folder];
  request = {.group = group, .target = target, .is_queued = request.is_queued};
  Enqueue(folder);
}

bool FolderMoves::Forget(const std::string& folder) {
  EndRequest(folder);
  const auto running = running_.find(folder);
  if (running != running_.end()) running->second->Cancel(Superseded());
  return running != running_.end();
}

void FolderMoves::StopAll() {
  is_stopped_ = true;
  for (const auto& [folder, move] : running_) move->Cancel(Superseded());
}

std::optional<ReplicaPlace::Move> FolderMoves::Find(const std::string& folder) const {
  const auto request = requests_.find(folder);
  if (request == requests_.end()) return std::nullopt;
  const auto running = running_.find(folder);
  const bool copies =
      running != running_.end() && running->second->target() == request->second.target;
  return {{request->second.target, copies ? running->second->copied_bytes() : 0, copies}};
}

void FolderMoves::Enqueue(const std::string& folder) {
  const auto request = requests_.find(folder);
  if (request == requests_.end() || std::exchange(request->second.is_queued, true)) return;
  queue_.push_back(folder);
  if (running_.size() < kAtOnce && queue_.size() == 1) scope_.Post([this] { StartSome(); });
}

void FolderMoves::StartSome() {
  while (!is_stopped_ && running_.size() < kAtOnce && !queue_.empty()) {
    const std::string folder = std::move(queue_.front());
    queue_.pop_front();
    const auto found = requests_.find(folder);
    if (found == requests_.end() || !std::exchange(found->second.is_queued, false)) continue;
    if (running_.contains(folder)) continue;  // its end puts it into the queue again
    const Request request = found->second;
    if (const std::string why = environment_.obstacle(request.target, request.group, 0);
        !why.empty()) {
      GiveUp(folder, why);
      continue;
    }
    auto& move = running_[folder];
    move = std::make_unique<FolderMove>(environment_.move, folder, request.group, request.target);
    move->Start([this, folder, target = request.target](const Status& outcome) {
      scope_.Post([=, this] { OnEnded(folder, target, outcome); });
    });
    if (!std::exchange(is_watching_, true)) scope_.RunAfter(kWatchPeriod, [this] { Watch(); });
  }
}

void FolderMoves::Watch() {
  is_watching_ = !running_.empty();
  if (is_watching_) scope_.RunAfter(kWatchPeriod, [this] { Watch(); });
  for (const auto& [folder, move] : running_) {
    const auto request = requests_.find(folder);
    if (request == requests_.end()) continue;
    std::string why =
        environment_.obstacle(move->target(), request->second.group, move->copied_bytes());
    if (!why.empty()) move->Cancel({ErrorCode::kNoSpace, std::move(why)});
  }
}

void FolderMoves::OnEnded(const std::string& folder, DataDirId target, const Status& outcome) {
  running_.erase(folder);
  if (outcome) {
    ++completed_;
    environment_.log.Info("{}: moved to {}", folder, placements().dirs()[target].path);
  }
  if (const auto found = requests_.find(folder); found != requests_.end()) {
    const Request& request = found->second;
    if (request.target == placements().Find(folder).dir) {
      EndRequest(folder);
    } else if (outcome || request.target != target ||
               outcome.error().code == ErrorCode::kShutdown) {
      Enqueue(folder);
    } else if (outcome.error().code == ErrorCode::kBusy) {
      RetryLater(folder, outcome.error());
    } else if (outcome.error().code == ErrorCode::kCorruption && !request.was_repaired) {
      RetryAfterRepair(folder, outcome.error());
    } else {
      GiveUp(folder, outcome.error().Describe());
    }
  }
  StartSome();
}

void FolderMoves::RetryLater(const std::string& folder, const Error& why) {
  Request& request = requests_.at(folder);
  const Duration before = request.pause;
  request.pause = std::clamp(2 * before, kRetryPauseMin, kRetryPauseMax);
  stalled_.insert(folder);
  scope_.RunAfter(request.pause, [this, folder] { Enqueue(folder); });
  if (request.pause < kRetryPauseMax) return;
  if (before < kRetryPauseMax) {
    environment_.log.Warn("{}: cannot move to {} yet: {}; it is retried every minute", folder,
                          placements().dirs()[request.target].path, why.text);
  }
  environment_.on_stalled(request.group);
}

void FolderMoves::RetryAfterRepair(const std::string& folder, const Error& damage) {
  Request& request = requests_.at(folder);
  request.was_repaired = true;
  stalled_.insert(folder);
  environment_.log.Warn("{}: cannot be read for its move: {}; checking and repairing it first",
                        folder, damage.Describe());
  auto go_on = [this, folder, group = request.group](const Status& repaired) {
    const auto found = requests_.find(folder);
    if (found == requests_.end() || found->second.group != group || running_.contains(folder))
      return;
    repaired ? Enqueue(folder) : GiveUp(folder, repaired.error().Describe());
  };
  environment_.repair(request.group, scope_.Guard(go_on));
}

void FolderMoves::EndRequest(const std::string& folder) {
  requests_.erase(folder);
  stalled_.erase(folder);
}

void FolderMoves::GiveUp(const std::string& folder, const std::string& why) {
  ++given_up_;
  environment_.log.Warn("{}: giving up its move to {}: {}", folder,
                        placements().dirs()[requests_.at(folder).target].path, why);
  EndRequest(folder);
  Store(folder, std::nullopt);
}

}  // namespace kronika::broker
