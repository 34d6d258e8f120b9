// Sleep: what two brokers tell each other of groups at rest, so that one beat of constant size
// vouches for all of them. Pure; one sender and one receiver per peer, on the manager's loop.
//
//   leaders' broker                                  followers' broker
//        ◀── answer {77, 0} ───────────────────────  a stream begins: what sleeps here is of 77
//   beat {77, 1, fallen: g h} ───────────────────▶   both are at rest here, too, and sleep
//   beat {77, 2} ────────────────────────────────▶   their leaders live
//        ◀── answer {77, 2, woken: h} ─────────────  somebody asked for its vote
//   beat {77, 3, woken: h} ──────────────────────▶   by itself h is vouched for as ever
//
// 1. A session is named by who receives its beats, anew with every stream, and whenever one of them
//    is missing: then nobody sleeps by it, on either side.
// 2. A group that wakes is in the next frame, whatever woke it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "raft/wire/super_frame.h"

namespace kronika::raft {

class SleepSender {
 public:
  // What was said in earlier sessions is void.
  void Begin(std::uint64_t session) { *this = SleepSender{session}; }
  SleepSender() = default;
  std::uint64_t session() const { return session_; }

  void OnFallen(const BeatGroup& group, std::uint64_t tick);
  void OnWoken(GroupId group);
  // The peer confirmed all that it did not name.
  void OnAnswer(std::uint64_t tick) { heard_ = tick; }
  // When it last did so.
  std::uint64_t heard() const { return heard_; }
  // Whether the groups here have to do without its answers for so long.
  bool IsSilent(std::uint64_t tick, std::uint64_t patience) const {
    return asleep_ > 0 && tick >= std::max(heard_, since_) + patience;
  }

  // A beat is due.
  void Beat() { due_ = asleep_ > 0; }
  bool due() const { return due_; }
  bool HasNews() const { return due_ || !fallen_.empty() || !woken_.empty(); }
  std::optional<SleepBeat> Seal();

 private:
  explicit SleepSender(std::uint64_t session) : session_(session) {}

  std::uint64_t session_ = 0;
  std::uint64_t sequence_ = 0;
  std::size_t asleep_ = 0;
  std::uint64_t since_ = 0;  // the first of them
  std::uint64_t heard_ = 0;
  bool due_ = false;
  std::map<GroupId, BeatGroup> fallen_;
  std::set<GroupId> woken_;
};

class SleepReceiver {
 public:
  void Begin(std::uint64_t session);
  void End() { *this = {}; }

  enum class Verdict : std::uint8_t { kNext, kForeign, kGap };
  // kForeign: of another session, which the next answer puts right. kGap: one is missing, and with
  // it groups that woke.
  Verdict Judge(const SleepBeat& beat);
  // The beat vouched for all that sleep by it.
  void OnBeat(std::uint64_t tick) { heard_ = tick; }
  std::uint64_t heard() const { return heard_; }
  bool IsSilent(std::uint64_t tick, std::uint64_t patience) const {
    return asleep_ > 0 && tick >= heard_ + patience;
  }

  void OnFallen() { ++asleep_; }
  // `told`: the leader's broker knows.
  void OnWoken(GroupId group, bool told);
  // It is not at rest here.
  void Refuse(GroupId group);

  // An answer leaves with the next frame, and now at the latest.
  void Answer() { due_ = owed_; }
  bool HasNews() const { return due_; }
  std::optional<SleepAnswer> Seal();
  // The frame of an answer did not leave.
  void Restore(const SleepAnswer& answer);

 private:
  std::uint64_t session_ = 0;
  std::uint64_t sequence_ = 0;
  std::size_t asleep_ = 0;
  std::uint64_t heard_ = 0;
  bool owed_ = false;
  bool due_ = false;
  std::set<GroupId> woken_;
};

}  // namespace kronika::raft
