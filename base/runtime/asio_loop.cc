#include "base/runtime/asio_loop.h"

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <ctime>
#include <deque>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "base/runtime/timer_heap.h"
#include "base/runtime/worker_pool.h"

namespace kronika {
namespace {
using Clock = std::chrono::steady_clock;

Duration ThreadCpuTime() {
  timespec time = {};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
}

// Asio closes descriptors that it was given; this one is lent.
class ReadableWatch : public std::enable_shared_from_this<ReadableWatch> {
 public:
  ReadableWatch(boost::asio::io_context& context, int descriptor, Thunk ready)
      : descriptor_(context, descriptor), ready_(std::move(ready)) {}
  ~ReadableWatch() { descriptor_.release(); }

  void Wait() {
    descriptor_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                           [weak = weak_from_this()](const boost::system::error_code& error) {
                             auto self = weak.lock();
                             if (error || !self) return;
                             self->ready_();
                             if (self.use_count() > 1) self->Wait();
                           });
  }

 private:
  boost::asio::posix::stream_descriptor descriptor_;
  Thunk ready_;
};

}  // namespace

struct AsioLoop::Impl {
  using Task = LoopTask;

  explicit Impl(AsioLoopOptions options_in)
      : options(options_in),
        guard(boost::asio::make_work_guard(context)),
        timer(context),
        pool(std::make_unique<WorkerPool>("background", options_in.background_threads)) {}

  Instant ReadClock() const { return {Clock::now() - start}; }

  void BeginTurn(Instant began, TurnCause cause) {
    now = began;
    turns.Begin(began, cause);
  }

  Instant EndTurn() {
    const Instant ended = ReadClock();
    now.reset();
    turns.End(ended);
    return ended;
  }

  // Returns its end, which is the beginning of the next turn: one reading of the clock serves both.
  Instant RunTurn(Instant began, std::string_view what, Task task) {
    BeginTurn(began, {what, task.origin});
    task.thunk();
    task.thunk = nullptr;
    return EndTurn();
  }

  void Post(Task task) {
    bool wake = false;
    {
      std::lock_guard lock(mutex);
      posted.push_back(std::move(task));
      wake = !std::exchange(drain_queued, true);
    }
    if (wake) boost::asio::post(context, [this] { Drain(); });
  }

  // Runs at most a round of what was posted when it began.
  void Drain() {
    if (draining.empty()) {
      const std::lock_guard lock(mutex);
      draining.swap(posted);
    }
    Instant clock = ReadClock();
    for (std::size_t ran = 0; !draining.empty() && ran < options.posted_per_round_max && !stopped;
         ++ran) {
      Task task = std::move(draining.front());
      draining.pop_front();
      clock = RunTurn(clock, "a task posted", std::move(task));
    }
    const std::lock_guard lock(mutex);
    drain_queued = !draining.empty() || !posted.empty();
    if (drain_queued) boost::asio::post(context, [this] { Drain(); });
  }

  // Sets the one Asio timer to the earliest of ours; a timer that fires early or in vain is
  // harmless.
  void Arm() {
    if (timers.empty()) return;
    const Instant first = timers.first().when;
    if (armed && *armed <= first) return;
    armed = first;
    timer.expires_at(start + first.since_start);
    timer.async_wait([this](const boost::system::error_code& error) {
      if (!error) Fire();
    });
  }

  // `armed` stays meanwhile, so that the timers that are due arm nothing.
  void Fire() {
    const Instant due = ReadClock();
    Instant clock = due;
    const std::uint64_t last = timers.last_sequence();
    while (!timers.empty() && !stopped) {
      const TimerHeap::Key key = timers.first();
      // Timers set by these thunks wait for the next round, so that sockets have their chance.
      if (key.when > due || key.sequence > last) break;
      clock = RunTurn(clock, "a timer set", timers.RemoveFirst());
    }
    armed.reset();
    Arm();
  }

  const AsioLoopOptions options;
  const Clock::time_point start =
      options.clock_of != nullptr ? options.clock_of->impl_->start : Clock::now();
  boost::asio::io_context context{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> guard;
  boost::asio::steady_timer timer;
  std::optional<Instant> now;  // while a turn is timed
  TurnMeter turns{ThreadCpuTime};
  std::atomic<bool> stopped = false;
  std::atomic<std::thread::id> runner;  // the thread that is in RunUntil(), if any

  std::mutex mutex;  // guards the next two
  std::deque<Task> posted;
  bool drain_queued = false;

  std::deque<Task> draining;  // was posted before `posted`
  TimerHeap timers;
  std::optional<Instant> armed;
  std::unique_ptr<WorkerPool> pool;
};

AsioLoop::AsioLoop(AsioLoopOptions options) : impl_(std::make_unique<Impl>(options)) {}

AsioLoop::~AsioLoop() {
  impl_->pool.reset();
  // Thunks may own things whose destructors call the loop; they die while it still stands.
  impl_->draining.clear();
  while (true) {
    while (!impl_->timers.empty()) impl_->timers.RemoveFirst();
    std::deque<Impl::Task> posted;
    {
      std::lock_guard lock(impl_->mutex);
      posted.swap(impl_->posted);
    }
    if (posted.empty()) break;
  }
}

Instant AsioLoop::Now() const {
  if (!impl_->now) impl_->BeginTurn(impl_->ReadClock(), {"network I/O"});
  return *impl_->now;
}

std::int64_t AsioLoop::WallNowMs() const {
  auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(since_epoch).count();
}

void AsioLoop::Post(Thunk thunk, Origin origin) {
  impl_->Post({std::move(thunk), origin});
}

TimerId AsioLoop::RunAt(Instant when, Thunk thunk, Origin origin) {
  CheckOnLoop(*this, origin);
  const TimerId id = impl_->timers.Add(when, {std::move(thunk), origin});
  impl_->Arm();
  return id;
}

void AsioLoop::Cancel(TimerId id) {
  CheckOnLoop(*this);
  impl_->timers.Remove(id);
}

void AsioLoop::Background(Thunk work, Thunk done, Origin origin) {
  if (!impl_->pool) return;
  impl_->pool->Submit([this, origin, work = std::move(work), done = std::move(done)]() mutable {
    work();
    work = nullptr;
    Post(std::move(done), origin);
  });
}

void AsioLoop::NameTurn(std::string_view what) {
  if (!impl_->now) return impl_->BeginTurn(impl_->ReadClock(), {what});
  impl_->turns.Name(impl_->ReadClock(), {what});
}

Instant AsioLoop::EndOfPeriod(Duration period) const {
  return {(Now().since_start / period + 1) * period};
}

// Relaxed, so that the check orders nothing, and hides no race from ThreadSanitizer.
bool AsioLoop::IsCurrent() const {
  const std::thread::id runner = impl_->runner.load(std::memory_order_relaxed);
  return runner == std::this_thread::get_id() || runner == std::thread::id();
}

void AsioLoop::Run() {
  RunUntil([] { return false; }, Duration::max());
}

void AsioLoop::Stop() {
  // In this order: whoever sees the flag uses both up, and a stop of the context that came later
  // would end every run to come.
  impl_->context.stop();
  impl_->stopped = true;
}

bool AsioLoop::RunUntil(const std::function<bool()>& condition, Duration limit) {
  const Clock::time_point begin = Clock::now();
  const bool endless = limit > Clock::time_point::max() - begin;
  const auto end = endless ? Clock::time_point::max() : begin + limit;
  const auto outer = impl_->runner.exchange(std::this_thread::get_id(), std::memory_order_relaxed);
  bool holds = condition();
  while (!holds && !impl_->stopped && (endless || Clock::now() < end)) {
    impl_->now.reset();
    if (endless) {
      impl_->context.run_one();
    } else {
      impl_->context.run_one_until(end);
    }
    if (impl_->now) impl_->EndTurn();
    holds = condition();
  }
  // A Stop() from another thread counts even if it came before this call; it is used up here.
  if (impl_->stopped.exchange(false)) impl_->context.restart();
  impl_->runner.store(outer, std::memory_order_relaxed);
  return holds;
}

std::shared_ptr<void> AsioLoop::WatchReadable(int descriptor, Thunk ready, Origin origin) {
  auto timed = [this, origin, ready = std::move(ready)]() mutable {
    impl_->BeginTurn(impl_->ReadClock(), {"a file descriptor event", origin});
    ready();
  };
  auto watch = std::make_shared<ReadableWatch>(impl_->context, descriptor, std::move(timed));
  watch->Wait();
  return watch;
}

boost::asio::io_context& AsioLoop::context() {
  return impl_->context;
}

TurnMeter& AsioLoop::turns() {
  return impl_->turns;
}

}  // namespace kronika
