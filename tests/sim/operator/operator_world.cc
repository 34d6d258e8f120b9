#include "tests/sim/operator/operator_world.h"

#include <algorithm>

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr std::uint64_t kSteps = 18;

}  // namespace

SeedReport OperatorWorld::Run() {
  for (auto& broker : cluster_.brokers()) broker->Start();
  const auto ready = [this] { return std::ranges::all_of(cluster_.brokers(), &SimBroker::ready); };
  if (!cluster_.Await(ready, seconds(20)))
    cluster_.Violation("the cluster did not start within 20 s");
  if (!cluster_.Failed()) load_.CreateTopic("t", 4);
  for (std::uint64_t step = 0; step < kSteps && !cluster_.Failed(); ++step) {
    load_.Write();
    Act();
    cluster_.scheduler().RunFor(milliseconds(cluster_.rng().Below(3000)));
    cluster_.Look();
  }
  if (!cluster_.Failed()) Recover();
  cluster_.Count("records acknowledged", load_.acknowledged());
  SeedReport report = cluster_.TakeReport();
  report.required = {"disk lost",          "formatted without --replace", "format refused",
                     "newcomer formatted", "second process with an id",   "command repeated",
                     "broker gone"};
  for (const std::string command : {"replace", "add", "drain", "undrain", "decommission"})
    for (const char* outcome : {" taken", " refused"}) report.required.insert(command + outcome);
  return report;
}

void OperatorWorld::Act() {
  cluster_.Look();
  SimBroker& any = *cluster_.brokers()[cluster_.rng().Below(cluster_.brokers().size())];
  switch (cluster_.rng().Below(13)) {
    case 0:
    case 1:
    case 2:
      cluster_.log().Info("OPERATOR stops broker {}", any.id().value);
      return any.Kill();
    case 3:
    case 4:
    case 5:
      return cluster_.Restart(any);
    case 6:
      if (cluster_.LoseDisk()) return;
      break;
    case 7:
      if (cluster_.FormatNewcomer()) return;
      break;
    case 8:
      if (cluster_.FormatNamesake()) return;
      break;
    default:
      break;
  }
  commands_.TryCommand();
}

int RunOperator(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return OperatorWorld(seed, log).Run();
  });
}

}  // namespace kronika::sim
