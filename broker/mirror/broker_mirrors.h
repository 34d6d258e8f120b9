// BrokerMirrors implements Mirrors. It *watches* each topic whose mirror has not ended in all local
// replicas. A periodic *pass* over their partitions starts a copy where this broker has become the
// leader, ends the logs' mirrors when the metadata says so, and sums up each link.
//
// On the broker's loop. It has no timer while it watches nothing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/log.h"
#include "base/scope.h"
#include "broker/mirror/first_copy_throttle.h"
#include "broker/mirror/link_puller.h"
#include "broker/mirror/mirrors.h"
#include "broker/mirror/report_gatherer.h"
#include "broker/partition/partition.h"
#include "metadata/configs/config_definition.h"
#include "metadata/image/delta.h"

namespace kronika::broker {

class BrokerMirrors final : public Mirrors {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    raft::Calls& calls;
    Partitions& partitions;
    BrokerId self;
    std::function<metadata::ImagePtr()> image;
    std::function<bool()> is_controller;
    metadata::ConfigMap topic_defaults;  // of the node file
    std::size_t memory_bytes;            // for the fetched batches of all links
    std::function<LocalLoad()> local_load;
    metadata::ConfigMap broker_defaults;  // of the node file
  };
  explicit BrokerMirrors(Environment environment);

  void OnImage(const metadata::Delta& delta);

  void SetSource(MirrorSource* source) override;
  void Gather(std::string link, Callback<MirrorReport> done) override;
  void SetProgress(const Uuid& link, LinkProgress progress) override;
  bool InFirstCopy() const override;
  std::vector<LinkSummary> Summaries() const override;

 private:
  struct Watched {
    metadata::TopicPtr topic;
    std::vector<PartitionCopyPtr> copies;  // by number; null where this broker copies nothing
    bool unfinished = true;                // in this pass
  };
  struct Link {
    std::unique_ptr<LinkPuller> puller;  // null without a source
    LinkSummary summary;                 // as of the last pass
    CopyTotals counting;                 // in this pass
    // Rates are measured against this earlier state.
    Instant sampled_at;
    std::uint64_t sampled_bytes = 0;
    std::int64_t sampled_lag = 0;
  };

  void UpdateLinks();
  void Watch(const Uuid& id);
  void SchedulePass(Duration delay);
  void ThrottleFirstCopies();
  bool ContinuePass();
  void Visit(Watched& watched, std::int32_t number);
  void Copy(Watched& watched, std::int32_t number, const PartitionStatus& status,
            const MirrorPosition& position);
  void Summarize(Link& link);
  std::optional<MirrorPartitionReport> Report(const metadata::Topic& topic, std::int32_t number);

  Environment environment_;
  const PartitionCopy::Environment for_copies_;
  MirrorSource* source_ = nullptr;
  std::map<Uuid, Watched> watched_;
  std::map<Uuid, Link> links_;
  bool pass_scheduled_ = false;  // or under way
  PartitionId next_visit_;
  std::int64_t visits_ = 0;  // in this pass
  FirstCopyThrottle throttle_;
  ReportGatherer gatherer_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
