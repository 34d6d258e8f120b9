#include "raft/wire/peer_contact.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kronika::raft {

void PeerContact::Learn(AddressFrom from, std::string address) {
  told_[static_cast<std::size_t>(from)] = std::move(address);
  const auto addresses = Addresses();
  std::erase_if(failures_, [&](const auto& failure) {
    return std::ranges::find(addresses, failure.first) == addresses.end();
  });
}

std::vector<std::string> PeerContact::Addresses() const {
  std::vector<std::string> out;
  for (const auto& address : told_) {
    const bool fresh = !address.empty() && std::ranges::find(out, address) == out.end();
    if (fresh) out.push_back(address);
  }
  return out;
}

bool PeerContact::known() const {
  return std::ranges::any_of(told_, [](const std::string& address) { return !address.empty(); });
}

std::string PeerContact::AddressFor(std::size_t attempt) const {
  const auto addresses = Addresses();
  return addresses[attempt % addresses.size()];
}

void PeerContact::Failed(const std::string& address, std::string why) {
  last_ = address;
  failures_[address] = std::move(why);
}

void PeerContact::Reached(const std::string& address) {
  if (!address.empty()) last_ = address;
  failures_.clear();
}

PeerReach PeerContact::Describe() const {
  PeerReach out{.address = last_.empty() && known() ? AddressFor(0) : last_, .problem = {}};
  for (const auto& address : Addresses()) {
    const auto failed = failures_.find(address);
    if (failed == failures_.end()) continue;
    out.problem +=
        fmt::format("{}{}: {}", out.problem.empty() ? "" : "; ", address, failed->second);
  }
  return out;
}

std::optional<std::string> PeerContact::Complaint(Instant since, Instant now) {
  std::string problem = Describe().problem;
  if (problem.empty() || now - since < kToldAfter) return std::nullopt;
  if (complained_at_) {
    const Duration pause = problem == complaint_ ? kToldAgainAfter : kOtherReasonToldAfter;
    if (now - *complained_at_ < pause) return std::nullopt;
  }
  complained_at_ = now;
  complaint_ = problem;
  return problem;
}

bool PeerContact::Recovered() {
  return std::exchange(complained_at_, std::nullopt).has_value();
}

}  // namespace kronika::raft
