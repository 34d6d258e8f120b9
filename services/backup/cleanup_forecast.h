// CleanupForecast: how many records retention and compaction will delete from a restored topic.
//
// Pure. A loss by retention is *requested* only if --config sets that limit, and one by compaction
// only if the topic was compacted before (decision 0057).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "services/backup/formats/contents.h"
#include "services/backup/formats/dense_reader.h"

namespace kronika::backup {

struct ForecastLoss {
  std::string warning;
  bool requested = false;
};

class CleanupForecast {
 public:
  // `topic` has the command's configs already. `defaults` are the new cluster's, by the names that
  // brokers have for them.
  CleanupForecast(const StoredTopic& topic, const ConfigMap& defaults);

  LossQuery Query(std::int64_t now_ms) const;
  // `logs` were checked with Query(). `given` are the configs of --config.
  std::vector<ForecastLoss> Losses(std::span<const LogFacts> logs, const ConfigMap& given) const;
  bool only_deletes() const { return policy_.value == "delete"; }

 private:
  struct Config {
    std::string value;
    bool is_default = false;
  };
  static Config Find(std::string_view name, const StoredTopic& topic, const ConfigMap& defaults);
  // Negative: there is none, or the policy ignores it.
  std::int64_t Limit(const Config& retention) const;

  std::string topic_;
  Config policy_;
  Config retention_ms_;
  Config retention_bytes_;
  bool compacts_;
};

}  // namespace kronika::backup
