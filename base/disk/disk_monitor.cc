// See disk_monitor.h.
#include "base/disk/disk_monitor.h"

#include <algorithm>

namespace kronika {
namespace {

constexpr Duration kDescriptorPause = std::chrono::milliseconds(50);
constexpr Duration kRoomPause = std::chrono::milliseconds(500);
constexpr std::array kChangingKinds = {DiskCallKind::kWrite, DiskCallKind::kSync};

std::size_t LaneOf(const MonitoredCall& call) {
  return std::to_underlying(call.may_take_long ? DiskCallKind::kRead : call.kind);
}

}  // namespace

DiskMonitor::OpenEntry::OpenEntry(std::shared_ptr<Calls> all, MonitoredCall call, Instant now)
    : calls(std::move(all)),
      lane(calls->lanes.at(LaneOf(call))),
      at(lane.open.insert(lane.open.end(), {std::move(call), now})) {}

DiskMonitor::WaitingEntry::WaitingEntry(std::shared_ptr<Calls> all, const std::string& path)
    : calls(std::move(all)), at(calls->waiting.emplace(path, Waiting())) {}

DiskMonitor::WaitingEntry::~WaitingEntry() {
  if (at->second.for_room) --calls->waiting_for_room;
  calls->waiting.erase(at);
}

void DiskMonitor::OnReturned(std::unique_ptr<OpenEntry> entry, Error* error) {
  entry->lane.returned_at = scope_.Now();
  if (entry->at == entry->lane.open.begin()) entry->lane.oldest_returned_at = scope_.Now();
  const MonitoredCall& call = entry->at->call;
  if (error == nullptr) return;
  error->where.insert(0, options_.root);
  if (!call.handles_failed_sync && JudgeDiskError(call.kind, *error) == DiskReaction::kStop)
    return options_.stop(*error);
  if (error->code == ErrorCode::kIo && options_.on_io_error) options_.on_io_error();
}

std::optional<Duration> DiskMonitor::Wait(const MonitoredCall& call, const Error& error,
                                          std::unique_ptr<WaitingEntry>& entry) {
  const DiskReaction reaction = JudgeDiskError(call.kind, error);
  const bool for_room = reaction == DiskReaction::kWaitForRoom;
  if (!Waits(reaction) || (for_room && !options_.waits_for_room)) return std::nullopt;
  if (!entry) entry = std::make_unique<WaitingEntry>(calls_, *call.path);
  if (std::exchange(entry->at->second.for_room, for_room)) --calls_->waiting_for_room;
  if (for_room) {
    ++calls_->waiting_for_room;
    room_refusal_ = error;
    if (room_waits_.Next(scope_.Now()))
      log_.Warn("writes are waiting for room on the disk ({}: {})", error.where, error.text);
    return kRoomPause;
  }
  if (const auto waits = descriptor_waits_.Next(scope_.Now())) {
    log_.Warn(
        "out of file descriptors; file operations delayed since the last report: {} ({}: {}); "
        "raise the hard limit of open files (ulimit -Hn, LimitNOFILE=)",
        *waits, error.where, error.text);
  }
  return kDescriptorPause;
}

void DiskMonitor::MarkWaitingBelow(const std::string& folder, bool Waiting::* mark) {
  const std::string prefix = folder + "/";
  for (auto at = calls_->waiting.lower_bound(prefix);
       at != calls_->waiting.end() && at->first.starts_with(prefix); ++at)
    at->second.*mark = true;
}

void DiskMonitor::AbandonBelow(const std::string& folder) {
  MarkWaitingBelow(folder, &Waiting::abandoned);
}

void DiskMonitor::RecallFrom(const std::string& folder) {
  MarkWaitingBelow(folder, &Waiting::recalled);
  for (auto [at, end] = calls_->waiting.equal_range(folder); at != end; ++at)
    at->second.recalled = true;
}

// Writes and syncs are judged apart, since the page cache takes writes while the device hangs.
Duration DiskMonitor::OpenSince(Instant Lane::* since) const {
  Duration out{};
  for (const DiskCallKind kind : kChangingKinds) {
    const Lane& lane = calls_->lanes.at(std::to_underlying(kind));
    if (lane.open.empty()) continue;
    out = std::max(out, scope_.Now() - std::max(lane.open.front().began, lane.*since));
  }
  return out;
}

Duration DiskMonitor::Stalled() const {
  return OpenSince(&Lane::returned_at);
}

Duration DiskMonitor::Stuck() const {
  return OpenSince(&Lane::oldest_returned_at);
}

Duration DiskMonitor::Idle() const {
  Instant last;
  for (const DiskCallKind kind : kChangingKinds)
    last = std::max(last, calls_->lanes.at(std::to_underlying(kind)).returned_at);
  return scope_.Now() - last;
}

const OpenCall* DiskMonitor::Oldest(bool of_others) const {
  const OpenCall* out = nullptr;
  for (std::size_t kind = 0; kind < calls_->lanes.size(); ++kind) {
    const std::list<OpenCall>& open = calls_->lanes.at(kind).open;
    if (open.empty() || of_others != (kind == std::to_underlying(DiskCallKind::kRead))) continue;
    if (out == nullptr || open.front().began < out->began) out = &open.front();
  }
  return out;
}

std::optional<Error> DiskMonitor::RoomRefusal() const {
  return calls_->waiting_for_room > 0 ? std::optional(room_refusal_) : std::nullopt;
}

}  // namespace kronika
