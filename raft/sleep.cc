#include "raft/sleep.h"

#include <utility>

namespace kronika::raft {

void SleepSender::OnFallen(const BeatGroup& group, std::uint64_t tick) {
  if (asleep_++ == 0) since_ = tick;
  fallen_[group.group] = group;
}

void SleepSender::OnWoken(GroupId group) {
  if (asleep_ > 0) --asleep_;
  fallen_.erase(group);
  if (session_ != 0) woken_.insert(group);
}

std::optional<SleepBeat> SleepSender::Seal() {
  if (!HasNews()) return std::nullopt;
  SleepBeat beat{.session = session_, .sequence = ++sequence_};
  for (const auto& [id, group] : std::exchange(fallen_, {})) beat.fallen.push_back(group);
  beat.woken.assign(woken_.begin(), woken_.end());
  woken_.clear();
  due_ = false;
  return beat;
}

void SleepReceiver::Begin(std::uint64_t session) {
  *this = {};
  session_ = session;
  owed_ = due_ = true;
}

SleepReceiver::Verdict SleepReceiver::Judge(const SleepBeat& beat) {
  if (session_ == 0) return Verdict::kForeign;
  owed_ = true;
  if (beat.session != session_) {
    due_ = true;
    return Verdict::kForeign;
  }
  return beat.sequence == ++sequence_ ? Verdict::kNext : Verdict::kGap;
}

void SleepReceiver::OnWoken(GroupId group, bool told) {
  if (asleep_ > 0) --asleep_;
  if (told) {
    woken_.erase(group);
  } else {
    Refuse(group);
  }
}

void SleepReceiver::Refuse(GroupId group) {
  woken_.insert(group);
  owed_ = true;
}

std::optional<SleepAnswer> SleepReceiver::Seal() {
  if (!owed_) return std::nullopt;
  SleepAnswer answer{.session = session_, .sequence = sequence_};
  answer.woken.assign(woken_.begin(), woken_.end());
  woken_.clear();
  owed_ = due_ = false;
  return answer;
}

void SleepReceiver::Restore(const SleepAnswer& answer) {
  if (answer.session != session_) return;
  woken_.insert(answer.woken.begin(), answer.woken.end());
  owed_ = true;
}

}  // namespace kronika::raft
