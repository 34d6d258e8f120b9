// See remote_keys.h.
#include "broker/kafka/login/remote_keys.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {

RemoteKeys::RemoteKeys(Loop& loop, Log& log, Options options, Fetch fetch)
    : log_(log),
      rules_(std::move(options.rules)),
      refresh_interval_(options.refresh_interval),
      fetch_(std::move(fetch)),
      keys_(std::make_shared<const SigningKeys>(std::move(options.stored_keys))),
      fetched_ms_(keys_->empty() ? loop.WallNowMs() : options.stored_ms),
      scope_(loop) {
  StartFetch();
}

bool RemoteKeys::AwaitRefresh(Refreshed done) {
  if (waiting_.size() >= kWaitingMax) {
    done(KeyRefresh::kFailed);
    return true;
  }
  if (waiting_.empty() && !fetching_) ScheduleFetch(/*early=*/true);
  waiting_.push_back(std::move(done));
  return true;
}

std::int64_t RemoteKeys::AgeSeconds() const {
  return std::max<std::int64_t>(scope_.WallNowMs() - fetched_ms_, 0) / 1000;
}

std::string RemoteKeys::LastingProblem() const {
  constexpr std::uint64_t kFailuresTolerated = 2;
  return failures_ > kFailuresTolerated || keys_->empty() ? problem_ : "";
}

void RemoteKeys::ScheduleFetch(bool early) {
  constexpr Duration kEarlyInterval = std::chrono::seconds(10);
  const Duration pause = early ? std::min(kEarlyInterval, refresh_interval_) : refresh_interval_;
  scope_.Cancel(timer_);
  timer_ = scope_.RunAt(std::max(fetch_ended_ + pause, scope_.Now()), [this] { StartFetch(); });
}

void RemoteKeys::StartFetch() {
  fetching_ = true;
  waiting_before_fetch_ = waiting_.size();
  fetch_(scope_.Guard([this](Result<KeySet> fetched) { OnFetched(std::move(fetched)); }));
}

void RemoteKeys::OnFetched(Result<KeySet> fetched) {
  constexpr std::uint64_t kFailuresPerLogLine = 60;
  fetching_ = false;
  fetch_ended_ = scope_.Now();
  if (fetched) {
    Install(std::move(*fetched));
  } else {
    problem_ = fetched.error().text;
    if (failures_++ % kFailuresPerLogLine == 0)
      log_.Error("oauth_keys: cannot fetch the keys: {}; {}", problem_,
                 keys_->empty() ? "no token is accepted yet" : "the previous keys remain in use");
  }
  ScheduleFetch(/*early=*/refused());
  const std::vector<Refreshed> waiting = std::exchange(waiting_, {});
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    const auto success = i < waiting_before_fetch_ ? KeyRefresh::kCurrent : KeyRefresh::kEarlier;
    waiting[i](refused() ? KeyRefresh::kFailed : success);
  }
}

void RemoteKeys::Install(KeySet set) {
  const bool changed = set.keys != *keys_;
  if (changed || refused()) log_.Info("oauth_keys: fetched signing keys: {}", set.keys.size());
  if (changed) keys_ = std::make_shared<const SigningKeys>(std::move(set.keys));
  if (set.left_out != left_out_) {
    left_out_ = std::move(set.left_out);
    for (const std::string& why : left_out_)
      log_.Warn("oauth_keys: {}; ignoring this key and rejecting tokens signed with it", why);
  }
  fetched_ms_ = scope_.WallNowMs();
  failures_ = 0;
  problem_.clear();
}

}  // namespace kronika::broker
