// ScrubService: the main loop's side of scrubbing. It takes the questions of other brokers and of
// `kronika cluster check` to the shards, and answers for the broker as a whole.
//
// On the main loop. The broker that a command talks to passes each question on to all others, and
// keeps nothing. Once its loop has ended it asks the shards nothing, since their ScrubParts go.
#pragma once

#include <functional>
#include <map>

#include "base/scope.h"
#include "broker/model/sharded.h"
#include "broker/scrub/messages.h"
#include "broker/scrub/scrub_progress.h"
#include "raft/calls.h"

namespace kronika::broker {

struct ScrubParts;

class ScrubService {
 public:
  using Reports = std::map<BrokerId, Result<CheckReport>>;

  struct Environment {
    Scope& running;
    Kv& kv;
    Log& log;
    raft::Calls& calls;
    Sharded<ScrubParts> shards;
    BrokerId self;
    std::function<metadata::ImagePtr()> image;
    std::function<bool()> held;  // recovery/survivor.h: nothing on this disk may change
    // Reads may then never end, and nobody is kept waiting for them.
    std::function<bool()> disk_hangs = [] { return false; };
  };

  // Answers other brokers from now on.
  explicit ScrubService(Environment environment);

  ScrubProgress& progress() { return progress_; }
  // Unlike those of other brokers, and of earlier runs.
  std::uint64_t NextCheckId();
  // Of every broker of the cluster. `done` runs once all have answered or were given up.
  void AskAllBrokers(const CheckQuestion& question, std::move_only_function<void(Reports)> done);
  // As Digests::Ask().
  void AskForDigest(BrokerId at, const DigestQuestion& question, const Lifetime::Watch& owner,
                    Callback<DigestAnswer> done);

 private:
  // Serves the call with `handler`, or with an error once the broker stops.
  template <class Call, class Handler>
  void Serve(Handler handler);
  void ServeReplicaCalls();
  void AskShards(const CheckQuestion& question, Callback<CheckReport> done);

  const Environment environment_;
  ScrubProgress progress_;
  std::uint64_t last_check_id_ = 0;
  Scope scope_{environment_.running};
};

}  // namespace kronika::broker
