// See surveys.h.
#include "tests/sim/brokers/surveys.h"

#include <memory>
#include <optional>
#include <utility>

#include "broker/recovery/survivor.h"

namespace kronika::sim {

std::vector<broker::Survey> SurveyBrokers(SimScheduler& scheduler,
                                          const std::vector<SimBroker*>& brokers) {
  std::vector<broker::Survey> out;
  for (SimBroker* each : brokers) {
    if (!each->running()) continue;
    const auto answer = std::make_shared<std::optional<Result<broker::Survey>>>();
    each->broker().survivor().Describe(
        [answer](Result<broker::Survey> survey) { *answer = std::move(survey); });
    const Instant end = scheduler.Now() + std::chrono::seconds(5);
    while (!*answer && scheduler.Now() < end) scheduler.RunFor(std::chrono::milliseconds(1));
    if (*answer && **answer) out.push_back(std::move(***answer));
  }
  return out;
}

}  // namespace kronika::sim
