// Which configs of tiered storage a topic may have, and which folders a restore may adopt.
//
// Pure; any thread. Source: KIP-405 and KIP-950. Unlike in Kafka, a compacted topic may be tiered.
#pragma once

#include <optional>
#include <set>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

// Of `after` only the name and what decides its configs count. `before` is null for a new topic.
std::optional<Refusal> CheckTiering(const ControllerView& view, const Topic* before,
                                    const Topic& after);

// A broker config that is set or removed may be the default of tiered topics.
std::optional<Refusal> CheckTieringDefault(const ControllerView& view, const ConfigSet& change);

// The origins of the topics of one request.
class Adoptions {
 public:
  explicit Adoptions(const ControllerView& view) : view_(view) {}
  // Moves kRestoreOriginsConfig from the record's configs to its origins.
  std::optional<Refusal> Take(TopicCreated& record);

 private:
  std::optional<Refusal> Reserve(const TopicFolder& origin);

  const ControllerView& view_;
  std::set<TopicFolder> taken_;  // filled at the first origin
};

}  // namespace kronika::metadata
