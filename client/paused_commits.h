// PausedCommits: has every broker pause the commits of transactions, and finds out afterwards
// whether none was made all the same (decision 0099).
//
// Blocking, through a Cluster that the caller owns. The result rests on no clock: each coordinator
// reports its epoch and a count of decisions before and after, confirmed by a quorum.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "client/net/cluster.h"

namespace kronika::client {

class PausedCommits {
 public:
  // `goes_on` is called while it waits, and its error ends the wait.
  PausedCommits(Cluster& cluster, std::function<Status()> goes_on);
  PausedCommits(const PausedCommits&) = delete;
  PausedCommits& operator=(const PausedCommits&) = delete;
  ~PausedCommits() { IgnoreError(End(), "a pause also ends by itself"); }

  using IsCopied = std::function<bool(const std::string& topic)>;
  // Returns once every commit has its markers in the copied topics. kUnsupported: a broker cannot
  // pause. kUnavailable or kIo: another attempt may succeed.
  Status Begin(Milliseconds length, const IsCopied& is_copied);
  // kUnavailable or kIo: a commit may have been made since Begin().
  Status End();

  // After Begin(). The pause says nothing about their transactions.
  const std::set<std::string>& mirrored_topics() const { return mirrored_topics_; }

 private:
  // The epoch and the count of decisions, by partition of __transaction_state.
  using Coordinators = std::map<std::int32_t, std::pair<std::int32_t, std::int64_t>>;

  Status PauseAt(std::int32_t broker, Milliseconds length, const IsCopied& is_copied);

  Cluster& cluster_;
  const std::function<Status()> goes_on_;
  const std::int64_t id_;
  std::set<std::int32_t> asked_;  // brokers that may be pausing
  Coordinators before_;
  std::int32_t coordinator_count_ = 0;
  std::set<std::string> mirrored_topics_;
};

}  // namespace kronika::client
