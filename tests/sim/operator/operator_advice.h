// Whether a refusal tells an operator what is so: each command that it names is one that may be
// given, and each cause is there at that moment. Pure.
#pragma once

#include <string>

#include "tests/sim/operator/operator_model.h"

namespace kronika::sim {

// Empty: the advice is right. `model`: as it was when the command was given.
std::string WrongAdvice(const OperatorCommand& command, const std::string& refusal,
                        const OperatorModel& model, const Surroundings& around);

}  // namespace kronika::sim
