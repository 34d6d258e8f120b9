// HealthCheck: whenever an audited client cannot read or write for long, health says so.
//
// One thread. It takes from the brokers what `kronika cluster health` asks them: readiness, room on
// the disks, leaders, in-sync replicas and warnings.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "tests/sim/mixed/audited_load.h"

namespace kronika::sim {

// Whether some broker has a warning of that kind whose text contains `subject`.
bool HasHealthWarning(const SimCluster& cluster, std::string_view kind,
                      std::string_view subject = "");

class HealthCheck {
 public:
  // Brokers take up to 15 s to report a slow disk or an unreachable bucket.
  static constexpr std::chrono::seconds kSilenceMax{20};

  HealthCheck(SimCluster& cluster, AuditedLoad& load) : cluster_(cluster), load_(load) {}

  void Start() { Watch(); }

 private:
  struct Stall {
    std::uint64_t successes = 0;  // when it began
    Duration length = {};
    Duration unreported = {};
  };

  void Watch();
  // Whether health shows something that can keep clients from the topic.
  bool ReportsTrouble(std::string_view topic) const;

  SimCluster& cluster_;
  AuditedLoad& load_;
  std::map<AuditedLoad::Progress::key_type, Stall> stalls_;
};

}  // namespace kronika::sim
