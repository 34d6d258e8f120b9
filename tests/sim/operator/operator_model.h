// OperatorModel: a cluster as somebody knows it who writes down every command that was taken, and
// what may be taken next. Pure.
//
// What brokers know of each other decides much of that, so the world says who runs and who asks to
// join (Surroundings).
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "metadata/image/image.h"

namespace kronika::sim {

struct OperatorCommand {
  enum class Verb : std::uint8_t { kReplace, kAdd, kDrain, kUndrain, kDecommission };
  Verb verb{};
  BrokerId broker = kNoBroker;
  Uuid directory{};  // zero: not named
  std::string Describe() const;
};

std::string_view NameOf(OperatorCommand::Verb verb);

// A process that is not of the cluster, and asks to be.
struct Applicant {
  BrokerId broker = kNoBroker;
  Uuid directory;
  bool stale = false;  // formatted again under a UUID that the broker had
  auto operator<=>(const Applicant&) const = default;
};

struct Surroundings {
  std::set<BrokerId> ran, runs;  // of the cluster, before the command and after it
  std::set<BrokerId> heard;      // at any time that may count
  std::set<Applicant> asks;      // for long before the command, and still after it
  std::set<Applicant> asked;     // at any time that may count
  metadata::ImagePtr before, after;
};

class OperatorModel {
 public:
  struct Member {
    Uuid directory;
    metadata::BrokerState state = metadata::BrokerState::kServing;
    bool operator==(const Member&) const = default;
  };

  explicit OperatorModel(const std::vector<metadata::FoundingVoter>& founders);

  const std::map<BrokerId, Member>& members() const { return members_; }  // also who is gone
  const Member* Find(BrokerId broker) const;
  bool Is(BrokerId broker, metadata::BrokerState state) const;
  // Whose the directory is or was; kNoBroker.
  BrokerId OwnerOf(const Uuid& directory) const;
  BrokerId LastId() const { return members_.rbegin()->first; }
  // Who may have replicas, but for one.
  std::vector<BrokerId> Others(BrokerId broker, const metadata::Image& image) const;

  // It asks for what is so.
  bool Repeats(const OperatorCommand& command) const;
  // Empty: it may be taken.
  std::string WhyNot(const OperatorCommand& command, const Surroundings& around) const;
  void Take(const OperatorCommand& command);
  // One without an answer may be done later.
  void MayTake(const OperatorCommand& command, std::string why_not);

  // Who leaves is gone at some time.
  void NoteGone(const metadata::Image& image);
  // Against an image that has all commands that were answered; empty: it is the same.
  std::string Compare(const metadata::Image& image);

 private:
  std::string WhyNoReplacement(const OperatorCommand& command, const Surroundings& around) const;
  std::string WhyNoAddition(const OperatorCommand& command, const Surroundings& around) const;
  std::string WhyNoAbsence(const OperatorCommand& command, const Surroundings& around) const;
  bool Agrees(const metadata::Image& image, BrokerId broker) const;
  std::string Settle(const metadata::Image& image);

  struct Unanswered {
    OperatorCommand command;
    std::string why_not;
  };
  std::map<BrokerId, Member> members_;
  std::vector<Unanswered> unanswered_;
};

// A group of which not most voters are on brokers that are neither drained nor gone; empty: none.
std::string GroupWithoutMajority(const metadata::Image& image);

}  // namespace kronika::sim
