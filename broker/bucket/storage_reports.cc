// See storage_reports.h.
#include "broker/bucket/storage_reports.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/plural.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/rpc/peer_calls.h"
#include "broker/rpc/report_payload.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/topic_configs.h"
#include "proto/controller.pb.h"
#include "wal/remote/object_names.h"

namespace kronika::broker {
namespace {

constexpr Duration kStorageReportTimeout = std::chrono::seconds(3);
constexpr std::size_t kPrefixesListedMax = 100;
constexpr std::string_view kNoStore = "storage_url is not set in its node configuration file";

api::Storage StorageInMetadata(const BucketParts& parts) {
  const metadata::ImagePtr image = parts.environment.image();
  api::Storage out{.cluster = image->cluster.ToString(),
                   .released_count = image->released.size(),
                   .marked = !image->ownership.marks.empty()};
  for (const auto& [cluster, folders] : OriginsOf(*image)) {
    const std::string_view why = parts.owner ? parts.owner->WhyNoDeletes(cluster) : kNoStore;
    out.origins.push_back({cluster.ToString(), folders, image->ownership.claimed.contains(cluster),
                           why.empty(), api::UnlessEmpty(why)});
  }
  image->released.ForEach([&](const metadata::TopicFolder& folder, Index) {
    if (out.released.size() < kPrefixesListedMax)
      out.released.push_back(wal::TopicPrefix(folder.cluster, folder.topic));
  });
  return out;
}

// What needs an operator, in one line; empty: nothing. The grace before deleting does not.
std::string StorageProblems(const BucketParts& parts, const TierSummary& summary) {
  const OwnerWatch& owner = *parts.owner;
  std::vector<std::string> out;
  if (!owner.MayUpload() || owner.NeedsClaim())
    out.emplace_back(owner.WhyNoDeletes(parts.environment.image()->cluster));
  if (!owner.problem().empty()) out.push_back(owner.problem());
  if (!summary.upload_problem.empty())
    out.push_back("uploads are failing, see `kronika storage check`: " + summary.upload_problem);
  if (const auto lost = summary.counters.lost_objects; lost > 0)
    out.push_back(fmt::format("the bucket is missing {} object{}, see `kronika cluster check`",
                              lost, lost == 1 ? "" : "s"));
  std::string line = fmt::to_string(fmt::join(out, "; "));
  std::ranges::replace(line, '\n', ' ');
  return line;
}

api::BrokerStorage StorageWithoutBucket(const BucketParts& parts, const TierTotals& totals) {
  api::BrokerStorage out{.may_upload = false,
                         .may_delete = false,
                         .why_not = std::string(kNoStore),
                         .uploads = false,
                         .bucket_only_offsets = 0};
  if (!NeedsBucket(*parts.environment.image(), totals)) return out;
  out.bucket_only_offsets = totals.bucket_only_offsets;
  out.problem = fmt::format(
      "{}, but topics still use the bucket, which has the only copy of {} of the partitions that "
      "this broker leads: set storage_url again. A deleted topic uses the bucket until `kronika "
      "topic delete NAME --now`",
      kNoStore, Plural(totals.bucket_only_offsets, "record"));
  return out;
}

api::BrokerStorage StorageWithBucket(const BucketParts& parts, const TierTotals& totals,
                                     const TierSummary& summary) {
  const OwnerWatch& owner = *parts.owner;
  const TierCounters& counters = summary.counters;
  std::string why(owner.WhyNoDeletes(parts.environment.image()->cluster));
  const bool deletes = why.empty();
  if (!owner.problem().empty()) why += (deletes ? "" : "; ") + owner.problem();
  std::ranges::replace(why, '\n', ' ');
  return {.location = std::string(parts.environment.store->location()),
          .may_upload = owner.MayUpload(),
          .may_delete = deletes,
          .remote_bytes = totals.remote_bytes,
          .pending_bytes = totals.pending_bytes,
          .upload_lag_ms = totals.upload_lag_ms,
          .errors = counters.upload_errors + counters.read_errors,
          .why_not = api::UnlessEmpty(why),
          .uploads = owner.MayUpload() && owner.problem().empty() && summary.upload_problem.empty(),
          .bucket_only_offsets = totals.bucket_only_offsets,
          .lost_objects = counters.lost_objects,
          .problem = api::UnlessEmpty(StorageProblems(parts, summary))};
}

api::BrokerStorage StorageOfPeer(BrokerId id, const Result<wire::StorageReport>& response) {
  auto out = response.and_then([](const wire::StorageReport& sent) {
    return ReadPayload<api::BrokerStorage>(AsBytes(sent.report()), kMalformedReport);
  });
  if (out) return std::move(*out);
  return {.broker = id, .why_not = "the broker is not responding: " + out.error().text};
}

}  // namespace

bool NeedsBucket(const metadata::Image& image, const TierTotals& totals) {
  if (image.ownership.marks.empty()) return false;
  if (totals.has_tiered) return true;
  const metadata::ConfigMap defaults = TopicDefaultsInForce(image, kNoBroker, {});
  bool tiered = false;
  image.topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
    tiered = tiered || ValueInForce(metadata::kRemoteStorageConfig, *topic, defaults) == "true";
  });
  return tiered;
}

StorageReports::StorageReports(Environment environment, const BucketParts& parts)
    : environment_(std::move(environment)), parts_(parts) {
  rpc::StorageReport::Serve(
      environment_.calls,
      scope_.Guard([this](BrokerId, Nothing, Done<Slice> answer) { Make(std::move(answer)); }));
}

void StorageReports::Make(Callback<Slice> done) {
  using OfShard = std::pair<TierTotals, TierSummary>;
  const auto describe = [](ShardTiering& shard, Callback<OfShard> answer) {
    shard.SumUp([&shard, answer = std::move(answer)](const TierTotals& totals) mutable {
      answer(OfShard(totals, shard.Summarize()));
    });
  };
  auto merge = [this, done = std::move(done)](const std::vector<Result<OfShard>>& shards) mutable {
    TierTotals totals;
    TierSummary summary;
    for (const Result<OfShard>& shard : shards) {
      if (!shard) return done(std::unexpected(shard.error()));
      totals.Merge(shard->first);
      summary.Merge(shard->second);
    }
    done(Encode(totals, summary));
  };
  environment_.shards.AskAll<OfShard>(describe, scope_.Guard(std::move(merge)));
}

Slice StorageReports::Encode(const TierTotals& totals, const TierSummary& summary) const {
  api::BrokerStorage own = parts_.owner ? StorageWithBucket(parts_, totals, summary)
                                        : StorageWithoutBucket(parts_, totals);
  own.broker = environment_.self;
  wire::StorageReport report;
  report.set_location(own.location.value_or(""));
  report.set_finds_marks(parts_.owner && parts_.owner->FindsMarks());
  report.set_report(WritePayload(own));
  return Slice::CopyOf(EncodePayload(report));
}

void StorageReports::Collect(std::function<void(Collected)> done) {
  auto brokers = parts_.environment.image()->RegisteredBrokers();
  if (!std::ranges::contains(brokers, environment_.self)) brokers.push_back(environment_.self);
  const auto answers = std::make_shared<std::map<BrokerId, Result<Slice>>>();
  for (const BrokerId id : brokers) {
    auto take = scope_.Guard([this, answers, id, all = brokers.size(), done](Result<Slice> answer) {
      answers->emplace(id, std::move(answer));
      if (answers->size() == all) done(Join(*answers));
    });
    if (id == environment_.self) {
      Make(std::move(take));
    } else {
      rpc::StorageReport::Send(environment_.calls, id, {}, kStorageReportTimeout, std::move(take));
    }
  }
}

StorageReports::Collected StorageReports::Join(
    const std::map<BrokerId, Result<Slice>>& answers) const {
  Collected out{.report = StorageInMetadata(parts_)};
  if (!parts_.owner)
    out.obstacle = "storage_url is not set in this broker's node configuration file";
  for (const auto& [id, answer] : answers) {
    const auto report = answer ? DecodePayload<wire::StorageReport>(answer->bytes())
                               : std::unexpected(answer.error());
    out.report.brokers.push_back(StorageOfPeer(id, report));
    if (report && report->finds_marks() && parts_.owner && !parts_.owner->FindsMarks() &&
        !parts_.owner->AwaitsFirstMarks()) {
      out.obstacle = fmt::format(
          "broker {} finds the ownership markers in {}, but this broker finds none in {}: compare "
          "storage_url in their node configuration files",
          id.value, report->location(), parts_.environment.store->location());
    }
  }
  return out;
}

}  // namespace kronika::broker
