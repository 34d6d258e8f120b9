// PeerContact: what a broker knows of reaching one other: the addresses that it was told of, why
// those that it tried did not lead there, and when people are to hear of it.
//
// Pure: time is passed in; belongs to one loop.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/loop.h"
#include "raft/wire/transport.h"

namespace kronika::raft {

// Who said where a broker listens; tried in this order.
enum class AddressFrom : std::uint8_t { kNodeFile, kCluster, kFounding };
inline constexpr std::size_t kAddressSources = 3;

class PeerContact {
 public:
  // Without a word until then, as most are only starting; once told, rarely again.
  static constexpr Duration kToldAfter = std::chrono::seconds(5);
  static constexpr Duration kToldAgainAfter = std::chrono::minutes(10);
  static constexpr Duration kOtherReasonToldAfter = std::chrono::minutes(1);

  // In place of what the same source said before.
  void Learn(AddressFrom from, std::string address);
  bool known() const;
  // Of each attempt another one, all of them in turn; known() has to hold.
  std::string AddressFor(std::size_t attempt) const;

  void Failed(const std::string& address, std::string why);
  void Reached(const std::string& address);
  // The peer cannot be reached since `since`. What the log should say now, if anything.
  std::optional<std::string> Complaint(Instant since, Instant now);
  // The complaint is over; whether there was one.
  bool Recovered();

  // `problem` is empty unless an attempt failed since it was last reached.
  PeerReach Describe() const;

 private:
  std::vector<std::string> Addresses() const;

  std::array<std::string, kAddressSources> told_;
  std::map<std::string, std::string> failures_;  // by address
  std::string last_;
  std::optional<Instant> complained_at_;
  std::string complaint_;
};

}  // namespace kronika::raft
