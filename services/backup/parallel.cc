// See parallel.h.
#include "services/backup/parallel.h"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "client/crew.h"

namespace kronika::backup {
namespace {

constexpr std::size_t kThreadsMax = 16;
constexpr std::chrono::milliseconds kReportInterval{50};

class Tally final : public SharedWork {
 public:
  Tally(std::size_t items, Watcher& watcher) : items_(items), watcher_(watcher) {}

  Status Run(const std::function<Status(SharedWork&)>& body) {
    std::size_t running = std::min(items_, kThreadsMax);
    std::condition_variable ended;
    const client::Crew crew(running, [&](std::size_t) {
      Status done = body(*this);
      const std::lock_guard lock(mutex_);
      if (status_) status_ = std::move(done);
      if (--running == 0) ended.notify_one();
    });
    for (std::unique_lock lock(mutex_);; ended.wait_for(lock, kReportInterval)) {
      for (const std::string& text : std::exchange(warnings_, {})) watcher_.Warn(text);
      if (status_) status_ = watcher_.Passed(std::exchange(bytes_, 0), std::exchange(offsets_, 0));
      if (running == 0) return status_;
    }
  }

  std::optional<std::size_t> Next() override {
    const std::lock_guard lock(mutex_);
    return status_ && next_ < items_ ? std::optional(next_++) : std::nullopt;
  }
  void Begin(Stage, std::int64_t) override {}
  Status Passed(std::uint64_t bytes, std::int64_t offsets) override {
    const std::lock_guard lock(mutex_);
    bytes_ += bytes;
    offsets_ += offsets;
    return status_ ? Status() : Fail(ErrorCode::kShutdown, "the operation was stopped");
  }
  void Warn(const std::string& text) override {
    const std::lock_guard lock(mutex_);
    warnings_.push_back(text);
  }

 private:
  const std::size_t items_;
  Watcher& watcher_;
  std::mutex mutex_;  // guards the rest
  std::size_t next_ = 0;
  std::uint64_t bytes_ = 0;
  std::int64_t offsets_ = 0;
  std::vector<std::string> warnings_;
  Status status_;
};

}  // namespace

Status InParallel(std::size_t items, Watcher& watcher,
                  const std::function<Status(SharedWork&)>& body) {
  return Tally(items, watcher).Run(body);
}

}  // namespace kronika::backup
