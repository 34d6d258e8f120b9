// RemoteKeys: the signing keys of an identity provider, and when to fetch them again.
//
// One loop; key_download.h does the fetching.
// 1. One fetch runs at a time: at startup, after each refresh interval, and early after a failure
//    or for an unknown key. Early fetches are ten seconds apart, whatever clients send.
// 2. A failed fetch keeps the previous keys.
#pragma once

#include <vector>

#include "base/log.h"
#include "base/scope.h"
#include "broker/kafka/login/key_source.h"

namespace kronika::broker {

class RemoteKeys final : public KeySource {
 public:
  static constexpr std::size_t kWaitingMax = 10'000;

  struct Options {
    TokenRules rules = {};
    Duration refresh_interval = std::chrono::hours(1);
    SigningKeys stored_keys = {};
    std::int64_t stored_ms = 0;  // when they were fetched, since 1970
  };
  // Completes later, on the loop. A key set that it delivers has at least one key.
  using Fetch = std::move_only_function<void(Done<KeySet>)>;

  // `loop` and `log` outlive it.
  RemoteKeys(Loop& loop, Log& log, Options options, Fetch fetch);

  const TokenRules& rules() const override { return rules_; }
  const std::shared_ptr<const SigningKeys>& keys() const override { return keys_; }
  bool refused() const override { return failures_ > 0; }
  bool AwaitRefresh(Refreshed done) override;
  std::int64_t AgeSeconds() const override;
  std::string LastingProblem() const override;

 private:
  void ScheduleFetch(bool early);
  void StartFetch();
  void OnFetched(Result<KeySet> fetched);
  void Install(KeySet set);

  Log& log_;
  const TokenRules rules_;
  const Duration refresh_interval_;
  Fetch fetch_;
  std::shared_ptr<const SigningKeys> keys_;
  std::int64_t fetched_ms_;     // without keys, the time of startup
  std::uint64_t failures_ = 0;  // in a row
  std::string problem_;
  std::vector<std::string> left_out_;  // as last logged
  std::vector<Refreshed> waiting_;
  std::size_t waiting_before_fetch_ = 0;
  bool fetching_ = false;
  Instant fetch_ended_;
  TimerId timer_;
  Scope scope_;
};

}  // namespace kronika::broker
