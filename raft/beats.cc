#include "raft/beats.h"

#include <algorithm>
#include <utility>

namespace kronika::raft {
namespace {

bool SameState(const BeatGroup& a, const BeatGroup& b) {
  return a.from == b.from && a.to == b.to && a.term == b.term && a.commit == b.commit &&
         a.identity == b.identity;
}

}  // namespace

void BeatSender::Add(const BeatGroup& group) {
  auto [pending, first] = pending_.try_emplace(group.group, group);
  if (first) return;
  const BeatGroup before = std::exchange(pending->second, group);
  if (before.from != group.from || before.to != group.to || before.term != group.term) return;
  pending->second.read_context = std::max(before.read_context, group.read_context);
}

std::optional<Beat> BeatSender::Seal() {
  if (pending_.empty()) return std::nullopt;
  Beat beat{.sequence = next_sequence_++};
  Sent sent{.sequence = beat.sequence};
  sent.groups.reserve(pending_.size());
  for (const auto& [id, group] : pending_) {
    auto known = confirmed_.find(id);
    const bool unchanged = group.read_context == 0 && known != confirmed_.end() &&
                           SameState(known->second, group) && ResponseTo(group) != nullptr;
    if (unchanged) {
      beat.unchanged.push_back(id);
    } else {
      beat.full.push_back(group);
    }
    sent.groups.push_back(group);
  }
  pending_.clear();
  unanswered_groups_ += sent.groups.size();
  unanswered_.push_back(std::move(sent));
  while (unanswered_.size() > kUnansweredBeatsKept && unanswered_groups_ > kUnansweredGroupsMax) {
    unanswered_groups_ -= unanswered_.front().groups.size();
    unanswered_.pop_front();
  }
  return beat;
}

void BeatSender::OnAnswer(const BeatAnswer& answer,
                          const std::function<void(const BeatGroup&)>& confirmed) {
  auto sent = std::find_if(unanswered_.begin(), unanswered_.end(),
                           [&](const Sent& beat) { return beat.sequence == answer.sequence; });
  if (sent == unanswered_.end()) return;
  std::vector<BeatGroup> groups = std::move(sent->groups);
  unanswered_groups_ -= groups.size();
  unanswered_.erase(sent);
  for (const auto& group : groups) {
    if (std::binary_search(answer.exceptions.begin(), answer.exceptions.end(), group.group)) {
      confirmed_.erase(group.group);
      continue;
    }
    confirmed_[group.group] = group;
    confirmed(group);
  }
}

const Message* BeatSender::ResponseTo(const BeatGroup& beat) const {
  const auto known = responses_.find(beat.group);
  const bool fits = known != responses_.end() && known->second.term == beat.term &&
                    known->second.from.incarnation == beat.to;
  return fits ? &known->second : nullptr;
}

std::optional<Message> BeatSender::ConfirmedResponse(const BeatGroup& beat) const {
  const Message* known = ResponseTo(beat);
  if (!known) return std::nullopt;
  Message response = *known;
  response.read_context = beat.read_context;
  return response;
}

void BeatSender::Forget(GroupId group) {
  pending_.erase(group);
  confirmed_.erase(group);
  responses_.erase(group);
}

void BeatSender::Reset() {
  confirmed_.clear();
  responses_.clear();
  unanswered_.clear();
  unanswered_groups_ = 0;
}

BeatAnswer BeatReceiver::Receive(const Beat& beat,
                                 const std::function<bool(const BeatGroup&)>& accept) {
  BeatAnswer answer{.sequence = beat.sequence};
  for (const auto& group : beat.full) {
    responses_.erase(group.group);
    if (accept(group)) {
      BeatGroup known = group;
      known.read_context = 0;
      known_[group.group] = known;
    } else {
      known_.erase(group.group);
      answer.exceptions.push_back(group.group);
    }
  }
  for (GroupId id : beat.unchanged) {
    auto known = known_.find(id);
    if (known != known_.end() && accept(known->second)) continue;
    if (known != known_.end()) known_.erase(known);
    answer.exceptions.push_back(id);
  }
  std::sort(answer.exceptions.begin(), answer.exceptions.end());
  return answer;
}

bool BeatReceiver::Repeats(GroupId group, const Message& response) {
  if (response.reject || response.busy) return false;
  auto [known, first] = responses_.try_emplace(group, response);
  const Message& before = known->second;
  bool same = !first && before.from == response.from && before.to == response.to &&
              before.term == response.term && before.log_index == response.log_index &&
              before.hint_index == response.hint_index && before.commit == response.commit;
  known->second = response;
  return same;
}

void BeatReceiver::Forget(GroupId group) {
  known_.erase(group);
  responses_.erase(group);
}

void BeatReceiver::Reset() {
  known_.clear();
  responses_.clear();
}

}  // namespace kronika::raft
