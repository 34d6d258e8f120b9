// Admission: a broker that starts asks before it votes in the metadata group. Its directory may be
// an older copy, or an empty one that was formatted again from the founding text; together with a
// peer that was away it would then outvote the broker that has the acknowledged records. On the
// worker's loop.
//
// Source: safety rules A3, A4, A12 and D-8; docs/decisions/0014.
// 1. The question is the hello itself: a peer that knows more of the directory refuses it.
// 2. The broker votes once every other voter has taken its hello. If some cannot be reached for
//    kAbsentAfter, a majority is enough, the broker itself included.
// 3. It does not vote while any broker of its cluster refuses it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "raft/group_manager.h"

namespace kronika::broker {

class Admission {
 public:
  static constexpr Duration kAbsentAfter = std::chrono::seconds(1);
  static constexpr Duration kRefusedForGood = std::chrono::milliseconds(1500);

  struct Environment {
    Loop& loop;
    const raft::GroupManager& groups;
    // Voters of the metadata group, as far as is known now: the log may go on while this waits.
    std::function<std::vector<BrokerId>()> others;
    Thunk may_vote;  // called once, and may end this object
    // Called instead when the refusals last.
    std::function<void(const Error&)> refused;
  };

  explicit Admission(Environment environment) : environment_(std::move(environment)) {}
  ~Admission() { environment_.loop.Cancel(timer_); }

  void Start() { Look(); }
  // One that this broker's metadata does not name, as it reaches less far than the other's: it may
  // vote by now, and those who did before may be gone.
  void AlsoAsk(BrokerId other);
  // A broker of this cluster did not take this one's hello; told at every attempt.
  void OnRefused(BrokerId by, std::string why);
  // In the words of the last one that refuses; empty: nobody does.
  std::string Refusal() const;

 private:
  struct Refused {
    Instant since;
    Instant last;
    std::string why;
  };
  void Look();
  bool MayVote();
  std::vector<BrokerId> Others() const;

  Environment environment_;
  TimerId timer_;
  std::vector<BrokerId> also_asked_;
  std::map<BrokerId, Refused> refused_;
  std::optional<Instant> majority_since_;
};

}  // namespace kronika::broker
