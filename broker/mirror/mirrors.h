// Mirrors: a broker's part in all mirror links, as services and the simulator see it. It copies
// into the partitions that the broker leads, and ends their mirrors when the metadata says so.
//
// On the main loop. Broker::mirrors() has it once the broker has started.
#pragma once

#include <string>

#include "base/result.h"
#include "broker/mirror/link_summary.h"
#include "broker/mirror/report.h"
#include "broker/mirror/source.h"

namespace kronika::broker {

class Mirrors {
 public:
  virtual ~Mirrors() = default;

  // Null: nothing is fetched, but mirrors still end. The destructor does not use the source.
  virtual void SetSource(MirrorSource* source) = 0;
  // Asks all brokers, and waits at most two seconds for them. An empty name stands for all links.
  // kNotFound: there is no such link.
  virtual void Gather(std::string link, Callback<MirrorReport> done) = 0;
  // For reports, metrics and health. It counts only while this broker is the controller.
  virtual void SetProgress(const Uuid& link, LinkProgress progress) = 0;
  // Whether a partition that is copied here has a backlog and has not caught up yet.
  virtual bool InFirstCopy() const = 0;
  // This broker's part in each link, for metrics and health.
  virtual std::vector<LinkSummary> Summaries() const = 0;
};

}  // namespace kronika::broker
