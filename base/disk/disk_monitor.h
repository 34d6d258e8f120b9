// DiskMonitor carries out the error policy (error_policy.h) for one user of a disk, such as the
// journal, and knows which of that user's calls are open. monitored_disk.h puts it in front of a
// Files or a Kv.
//
// An *open* call has been handed to the disk and has not returned. A *waiting* call was refused for
// lack of room or of a descriptor, and is repeated until it succeeds; it is open only during an
// attempt. So a call that hangs and one that waits are never taken for each other.
//
// Called on its loop. Once it is destroyed, none of its calls completes.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/disk/error_policy.h"
#include "base/log.h"
#include "base/rarely.h"
#include "base/result.h"
#include "base/scope.h"

namespace kronika {

struct MonitoredCall {
  DiskCallKind kind = DiskCallKind::kRead;
  std::string_view verb;  // a literal, such as "sync"
  std::shared_ptr<const std::string> path;
  bool handles_failed_sync = false;  // as in OpenOptions
  bool may_take_long = false;        // on a sound disk, too
};

struct OpenCall {
  MonitoredCall call;
  Instant began;
};

class DiskMonitor {
 public:
  struct Options {
    // If not, the caller is told of a lack of room.
    bool waits_for_room = true;
    // Told of each error whose reaction is kStop, before the caller.
    std::function<void(const Error&)> stop;
    std::string root = {};  // goes in front of the `where` of each error
    // Told of each other kIo, before the caller.
    std::function<void()> on_io_error = nullptr;
  };

  DiskMonitor(Loop& loop, Log& log, Options options)
      : log_(log), options_(std::move(options)), scope_(loop) {}

  // For a call that is made once. It is open until the returned completion runs or is destroyed.
  template <class T>
  Done<T> Watch(MonitoredCall call, Done<T> done);
  // For a call that may have to wait. `attempt` takes a Done<T>, and makes the call or drops that.
  template <class T, class Attempt>
  void Repeat(MonitoredCall call, Attempt attempt, Done<T> done);
  // The waiting calls below `folder` fail with kNotFound at their next turn. Otherwise they would
  // keep removed files open, and bring the folder back.
  void AbandonBelow(const std::string& folder);
  // Those for `folder` and below it end at their next turn with an error that IsRecalled(), so that
  // their caller can make them on another disk.
  void RecallFrom(const std::string& folder);
  static bool IsRecalled(const Error& error) { return error.text == kRecalled; }

  // For how long writes, or else syncs, have been open without one of them returning.
  Duration Stalled() const;
  // For how long one write or sync has been the oldest. Its time in a queue does not count.
  Duration Stuck() const;
  // For how long no write or sync has returned, also if none is open.
  Duration Idle() const;
  // Of the writes and syncs, or with `of_others` of the reads and the calls that may take long.
  const OpenCall* Oldest(bool of_others = false) const;
  bool HasWaitingCalls() const { return !calls_->waiting.empty(); }
  // The latest refusal, while any call waits for room.
  std::optional<Error> RoomRefusal() const;
  const Options& options() const { return options_; }
  Lifetime::Watch watch() const { return scope_.watch(); }

 private:
  static constexpr std::string_view kRecalled = "the call was recalled while it waited";

  struct Lane {
    std::list<OpenCall> open;  // oldest first
    Instant returned_at;
    Instant oldest_returned_at;
  };
  struct Waiting {
    bool for_room = false;
    bool abandoned = false;
    bool recalled = false;
  };
  // Shared with the completions, which may outlive the monitor.
  struct Calls {
    std::array<Lane, 3> lanes;                    // by DiskCallKind
    std::multimap<std::string, Waiting> waiting;  // by path
    std::size_t waiting_for_room = 0;
  };
  // These two keep their entry in Calls for as long as they live.
  struct OpenEntry {
    OpenEntry(std::shared_ptr<Calls> calls, MonitoredCall call, Instant now);
    ~OpenEntry() { lane.open.erase(at); }
    OpenEntry(const OpenEntry&) = delete;
    OpenEntry& operator=(const OpenEntry&) = delete;

    const std::shared_ptr<Calls> calls;
    Lane& lane;
    const std::list<OpenCall>::iterator at;
  };
  struct WaitingEntry {
    WaitingEntry(std::shared_ptr<Calls> calls, const std::string& path);
    ~WaitingEntry();
    WaitingEntry(const WaitingEntry&) = delete;
    WaitingEntry& operator=(const WaitingEntry&) = delete;

    const std::shared_ptr<Calls> calls;
    const std::multimap<std::string, Waiting>::iterator at;
  };
  template <class T, class Attempt>
  struct Repeated {
    MonitoredCall call;
    Attempt attempt;
    Done<T> done;
    std::unique_ptr<WaitingEntry> waiting = nullptr;
  };

  template <class T, class Attempt>
  void Try(std::shared_ptr<Repeated<T, Attempt>> repeated);
  void MarkWaitingBelow(const std::string& folder, bool Waiting::* mark);
  // The longest time for which the oldest write or sync has been open since `since` of its lane.
  Duration OpenSince(Instant Lane::* since) const;
  // `error` is null after a success.
  void OnReturned(std::unique_ptr<OpenEntry> entry, Error* error);
  // The pause before the next attempt; none if the caller gets the error.
  std::optional<Duration> Wait(const MonitoredCall& call, const Error& error,
                               std::unique_ptr<WaitingEntry>& entry);

  Log& log_;
  const Options options_;
  const std::shared_ptr<Calls> calls_ = std::make_shared<Calls>();
  Error room_refusal_;
  Rarely room_waits_;
  Rarely descriptor_waits_;
  Scope scope_;
};

template <class T>
Done<T> DiskMonitor::Watch(MonitoredCall call, Done<T> done) {
  return scope_.Guard([this, done = std::move(done),
                       entry = std::make_unique<OpenEntry>(calls_, std::move(call), scope_.Now())](
                          Result<T> result) mutable {
    OnReturned(std::move(entry), result ? nullptr : &result.error());
    done(std::move(result));
  });
}

template <class T, class Attempt>
void DiskMonitor::Repeat(MonitoredCall call, Attempt attempt, Done<T> done) {
  Try(std::make_shared<Repeated<T, Attempt>>(
      Repeated<T, Attempt>{std::move(call), std::move(attempt), std::move(done)}));
}

template <class T, class Attempt>
void DiskMonitor::Try(std::shared_ptr<Repeated<T, Attempt>> repeated) {
  const auto finish = [repeated](Result<T> result) {
    repeated->waiting.reset();
    repeated->done(std::move(result));
  };
  if (repeated->waiting && repeated->waiting->at->second.abandoned) {
    return finish(Fail(ErrorCode::kNotFound, "its directory was removed while the call waited",
                       *repeated->call.path));
  }
  if (repeated->waiting && repeated->waiting->at->second.recalled)
    return finish(Fail(ErrorCode::kBusy, std::string(kRecalled), *repeated->call.path));
  repeated->attempt(Watch<T>(repeated->call, [this, repeated, finish](Result<T> result) {
    const auto pause =
        result ? std::nullopt : Wait(repeated->call, result.error(), repeated->waiting);
    if (!pause) return finish(std::move(result));
    scope_.RunAfter(*pause, [this, repeated] { Try(repeated); });
  }));
}

}  // namespace kronika
