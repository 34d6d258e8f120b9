// See admission.h.
#include "broker/membership/admission.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

constexpr Duration kAdmissionPeriod = std::chrono::milliseconds(20);
// A refused stream is tried again sooner.
constexpr Duration kRefusalLasts = std::chrono::seconds(1);

}  // namespace

void Admission::AlsoAsk(BrokerId other) {
  also_asked_.push_back(other);
}

std::vector<BrokerId> Admission::Others() const {
  std::vector<BrokerId> out = environment_.others();
  for (const BrokerId other : also_asked_) {
    if (std::ranges::find(out, other) == out.end()) out.push_back(other);
  }
  return out;
}

void Admission::OnRefused(BrokerId by, std::string why) {
  const Instant now = environment_.loop.Now();
  Refused& refused = refused_.try_emplace(by, Refused{now, now, {}}).first->second;
  refused.last = now;
  refused.why = std::move(why);
}

std::string Admission::Refusal() const {
  if (refused_.empty()) return "";
  const auto& [by, refused] = *refused_.begin();
  return fmt::format("broker {} rejects this broker: {}", by.value, refused.why);
}

bool Admission::MayVote() {
  if (!refused_.empty()) return false;
  const std::vector<BrokerId> others = Others();
  std::size_t taken = 0;
  for (const auto& peer : environment_.groups.peers().All()) {
    // A peer that sends beats has taken the hello; one that only opened a stream may still refuse
    // it.
    const bool heard = peer.connected && peer.last_beat_ms >= 0;
    if (heard && std::ranges::find(others, peer.id) != others.end()) ++taken;
  }
  if (taken == others.size()) return true;
  const bool majority = taken + 1 > (others.size() + 1) / 2;
  if (!majority) {
    majority_since_.reset();
    return false;
  }
  const Instant now = environment_.loop.Now();
  if (!majority_since_) majority_since_ = now;
  return now - *majority_since_ >= kAbsentAfter;
}

void Admission::Look() {
  const Instant now = environment_.loop.Now();
  std::erase_if(refused_, [&](const auto& item) { return now - item.second.last > kRefusalLasts; });
  const bool for_good = std::ranges::any_of(refused_, [](const auto& item) {
    return item.second.last - item.second.since >= kRefusedForGood;
  });
  if (for_good && environment_.refused)
    return environment_.refused({ErrorCode::kFenced, Refusal(), "data directory"});
  if (MayVote()) {
    Thunk may_vote = std::move(environment_.may_vote);  // which may end this object
    return may_vote();
  }
  timer_ = environment_.loop.RunAfter(kAdmissionPeriod, [this] { Look(); });
}

}  // namespace kronika::broker
