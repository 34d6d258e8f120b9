#include "raft/leader_states.h"

#include <algorithm>
#include <utility>

namespace kronika::raft {
namespace {

constexpr std::size_t kPartMin = 100;

}  // namespace

bool LeaderStates::Learn(const LeaderState& state) {
  auto [known, inserted] = states_.try_emplace(state.group, state);
  if (!inserted) {
    auto rank = [](const LeaderState& s) { return std::pair(s.term, s.version); };
    if (rank(state) <= rank(known->second)) return false;
    known->second = state;
  }
  if (observer_) observer_(known->second);
  return true;
}

void LeaderStates::Publish(LeaderState state, bool leading) {
  if (upstream_) upstream_([state, leading](LeaderStates& main) { main.Publish(state, leading); });
  state.version = leading ? 1 : 0;  // a leader is newer than whoever only saw the term
  auto known = states_.find(state.group);
  if (known != states_.end() && !leading) {
    const LeaderState& before = known->second;
    const bool has_leader = before.term == state.term && before.leader != kNoBroker;
    if (has_leader) {
      led_.erase(state.group);
      return;
    }
    state.leader_epoch = std::max(state.leader_epoch, before.leader_epoch);
  }
  if (known != states_.end() && known->second.term == state.term) {
    const LeaderState& before = known->second;
    bool same = before.leader == state.leader && before.isr == state.isr &&
                before.leader_epoch == state.leader_epoch && before.log_start == state.log_start &&
                before.last_extent == state.last_extent;
    state.version = before.version + (same ? 0 : 1);
  }
  bool goes_on = false;
  if (leading) {
    goes_on = led_.insert_or_assign(state.group, state).second;
  } else {
    led_.erase(state.group);
  }
  const bool is_new = Learn(state);
  if (leading && (is_new || goes_on) && !upstream_) changed_.push_back(state.group);
}

void LeaderStates::Yield(GroupId group) {
  if (led_.erase(group) > 0 && upstream_)
    upstream_([group](LeaderStates& main) { main.Yield(group); });
}

void LeaderStates::Withdraw(GroupId group, BrokerId self) {
  if (upstream_) upstream_([group, self](LeaderStates& main) { main.Withdraw(group, self); });
  led_.erase(group);
  const LeaderState* known = Find(group);
  if (known == nullptr || (known->leader != kNoBroker && known->leader != self)) return;
  Erase(group);
  forgot_ = true;
}

const LeaderState* LeaderStates::Find(GroupId group) const {
  auto known = states_.find(group);
  return known == states_.end() ? nullptr : &known->second;
}

bool LeaderStates::IsOutOfSync(GroupId group, BrokerId broker) const {
  const LeaderState* state = Find(group);
  return state != nullptr && state->leader != kNoBroker && state->leader != broker &&
         !std::ranges::contains(state->isr, broker);
}

std::vector<LeaderState> LeaderStates::TakeChanges() {
  std::vector<LeaderState> out;
  std::sort(changed_.begin(), changed_.end());
  changed_.erase(std::unique(changed_.begin(), changed_.end()), changed_.end());
  for (GroupId group : changed_) {
    if (auto led = led_.find(group); led != led_.end()) out.push_back(led->second);
  }
  changed_.clear();
  return out;
}

std::vector<LeaderState> LeaderStates::LedPart(std::size_t parts) {
  std::vector<LeaderState> out;
  const std::size_t count = std::max(kPartMin, led_.size() / parts + 1);
  auto next = led_.upper_bound(told_to_);
  for (; next != led_.end() && out.size() < count; ++next) out.push_back(next->second);
  told_to_ = next == led_.end() ? GroupId{} : out.back().group;
  return out;
}

std::vector<LeaderState> LeaderStates::Led() const {
  std::vector<LeaderState> out;
  for (const auto& [group, state] : led_) out.push_back(state);
  return out;
}

}  // namespace kronika::raft
