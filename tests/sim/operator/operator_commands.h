// The commands that the operator gives, and what is checked of each answer.
#pragma once

#include <optional>
#include <string>

#include "tests/sim/operator/operator_cluster.h"

namespace kronika::sim {

class OperatorCommands {
 public:
  explicit OperatorCommands(OperatorCluster& cluster) : cluster_(cluster) {}

  void TryCommand() { GiveCommand(AnyCommand()); }
  // True once it is taken.
  bool GiveCommand(const OperatorCommand& command);

 private:
  struct Answer {
    BrokerId by = kNoBroker;
    bool taken = false;
    bool unknown = false;  // nobody could be asked, or answered
    std::string refusal;
    Uuid directory;  // that was let in
  };

  OperatorCommand AnyCommand();
  Answer Ask(const OperatorCommand& command);
  void CheckTaken(OperatorCommand command, const Answer& answer, const Surroundings& around);
  void CheckSilence(const OperatorCommand& command, const Surroundings& around);

  OperatorCluster& cluster_;
  std::optional<OperatorCommand::Verb> habit_;
};

}  // namespace kronika::sim
