// ReportGatherer asks all brokers about the mirrored partitions that they lead, and joins their
// responses into one MirrorReport.
//
// On the main loop. Large responses are encoded and joined in the background.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/scope.h"
#include "broker/mirror/link_summary.h"
#include "broker/mirror/shard/shard_mirrors.h"
#include "metadata/image/image.h"
#include "raft/calls.h"

namespace kronika::broker {

class ReportGatherer {
 public:
  struct Environment {
    Loop& loop;
    raft::Calls& calls;
    BrokerId self;
    std::function<metadata::ImagePtr()> image;
    std::function<std::vector<LinkSummary>()> summaries;
    Sharded<ShardMirrors> shards;
  };
  explicit ReportGatherer(Environment environment);

  // As Mirrors::Gather().
  void Gather(const std::string& link, Callback<MirrorReport> done);

 private:
  void ReportOwn(std::string_view link, Callback<Slice> done);

  Environment environment_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
