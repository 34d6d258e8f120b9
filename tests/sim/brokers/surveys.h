// Asks simulated brokers for their surveys, as `kronika cluster recover` does.
#pragma once

#include <vector>

#include "broker/recovery/survey.h"
#include "tests/sim/brokers/cluster_broker.h"

namespace kronika::sim {

// Lets time pass until they have answered. It leaves out a broker that does not run, fails, or
// takes longer than five seconds.
std::vector<broker::Survey> SurveyBrokers(SimScheduler& scheduler,
                                          const std::vector<SimBroker*>& brokers);

}  // namespace kronika::sim
