// BrokerMirrors implements Mirrors. It keeps what belongs to the broker as a whole: the source, one
// LinkPuller for each link, the first-copy rate, and each link's summary. The partitions and their
// copies are in the shards (shard_mirrors.h).
//
// On the main loop. It has no timer of its own, and sums up the links after each pass of a shard.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/log.h"
#include "broker/mirror/first_copy_throttle.h"
#include "broker/mirror/link_puller.h"
#include "broker/mirror/mirrors.h"
#include "broker/mirror/report_gatherer.h"
#include "broker/mirror/shard/shard_mirrors.h"
#include "metadata/configs/config_definition.h"

namespace kronika::broker {

class BrokerMirrors final : public Mirrors {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    raft::Calls& calls;
    Sharded<ShardMirrors> shards;
    BrokerId self;
    std::function<metadata::ImagePtr()> image;
    std::function<bool()> is_controller;
    std::size_t memory_bytes;  // for the fetched batches of all links
    std::function<LocalLoad()> local_load;
    metadata::ConfigMap broker_defaults;  // of the node file
  };
  explicit BrokerMirrors(Environment environment);

  // After each image.
  void UpdateLinks();
  // These two are the shards' messages.
  void AddCopies(std::vector<RemoteCopy> copies);
  void OnPass(ShardId shard, MirrorPass pass);

  void SetSource(MirrorSource* source) override;
  void Gather(std::string link, Callback<MirrorReport> done) override;
  void SetProgress(const Uuid& link, LinkProgress progress) override;
  bool InFirstCopy() const override;
  std::vector<LinkSummary> Summaries() const override;

 private:
  struct Link {
    std::unique_ptr<LinkPuller> puller;  // null without a source
    LinkSummary summary;                 // as of the last pass
    // Rates are measured against this earlier state.
    Instant sampled_at;
    std::uint64_t sampled_bytes = 0;
    std::int64_t sampled_lag = 0;
  };

  void ThrottleFirstCopies();
  void Summarize(const Uuid& id, Link& link);

  Environment environment_;
  MirrorSource* source_ = nullptr;
  std::map<Uuid, Link> links_;
  std::vector<MirrorPass> passes_;  // the last one of each shard
  FirstCopyThrottle throttle_;
  ReportGatherer gatherer_;
};

}  // namespace kronika::broker
