// InstallReport: what the log and the status say of the installs that leave this broker. On the
// manager's loop.
//
// A peer that catches up makes a line at the beginning, one a minute, and one at the end, whatever
// the number of groups. Failures are a warning only once nothing was taken for a while: a peer that
// is starting refuses them all.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/error.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rarely.h"
#include "raft/snapshot/catch_up.h"

namespace kronika::raft {

class InstallReport {
 public:
  // Longer than the pause before a failed install is asked for again.
  static constexpr Duration kOverAfter = std::chrono::seconds(3);
  static constexpr Duration kWarnsAfter = std::chrono::seconds(15);

  InstallReport(Loop& loop, Log& log) : loop_(loop), log_(log) {}
  ~InstallReport();

  // Each is followed by OnDone or OnFailed.
  void OnQueued(BrokerId peer);
  void OnSent(BrokerId peer, std::size_t bytes);
  // `name` is topic and partition. `why_full` is empty for a partial one.
  void OnDone(const std::string& name, BrokerId peer, const std::string& why_full,
              std::uint64_t bytes);
  void OnFailed(const std::string& name, BrokerId peer, const Error& error);

  // From the first OnQueued until kOverAfter behind the last install.
  bool IsUnderWay(BrokerId peer) const { return peers_.contains(peer); }
  struct Open {
    std::uint64_t installs = 0;
    std::uint64_t measured = 0;  // of these, whose size is known; the rest is of them
    std::uint64_t sent_bytes = 0;
    std::uint64_t bytes_left = 0;
    double growth_per_second = 0;
  };
  // Of a peer that has open installs.
  CatchUp Estimate(BrokerId peer, const Open& open) const;

 private:
  struct Sample {
    Instant at;
    std::uint64_t bytes = 0;
  };
  struct Account {
    Instant since;
    Instant told;
    std::optional<Instant> fails_since;  // and none was done
    std::size_t open = 0;
    std::uint64_t partial = 0;
    std::map<std::string, std::uint64_t> full;  // by reason, of which there are a few
    std::uint64_t bytes = 0;
    Sample older, newer;  // of `bytes`
    std::uint64_t done = 0;
    std::uint64_t done_bytes = 0;
    Rarely failures;
    TimerId over;
  };
  void OnEnded(BrokerId peer, Account& account);
  static std::string Describe(const Account& account, Instant until);

  Loop& loop_;
  Log& log_;
  std::map<BrokerId, Account> peers_;
};

}  // namespace kronika::raft
