// See storage_reports.h.
#include "broker/bucket/storage_reports.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/contains.h"
#include "base/plural.h"
#include "base/steps.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/rpc/peer_calls.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/topic_configs.h"
#include "proto/controller.pb.h"
#include "wal/remote/object_names.h"

namespace kronika::broker {
namespace {

constexpr Duration kStorageReportTimeout = std::chrono::seconds(3);
constexpr std::size_t kPrefixesListedMax = 100;
constexpr std::string_view kNoStore = "storage_url is not set in its node configuration file";

std::string_view YesOrNo(bool value) {
  return value ? "yes" : "no";
}

std::string LinesOfMetadata(const BucketParts& parts) {
  const metadata::ImagePtr image = parts.environment.image();
  std::string out =
      fmt::format("cluster {} {}\n", image->cluster.ToString(), image->released.size());
  if (!image->ownership.marks.empty()) out += "marked\n";
  for (const auto& [cluster, folders] : OriginsOf(*image)) {
    const std::string_view why = parts.owner ? parts.owner->WhyNoDeletes(cluster) : kNoStore;
    out +=
        fmt::format("origin {} {} {} {} {}\n", cluster.ToString(), folders,
                    YesOrNo(image->ownership.claimed.contains(cluster)), YesOrNo(why.empty()), why);
  }
  std::size_t listed = 0;
  image->released.ForEach([&](const metadata::TopicFolder& folder, Index) {
    if (++listed <= kPrefixesListedMax)
      out += fmt::format("released {}\n", wal::TopicPrefix(folder.cluster, folder.topic));
  });
  return out;
}

// What needs an operator, in one line; empty: nothing. The grace before deleting does not.
std::string StorageProblems(const BucketParts& parts) {
  const OwnerWatch& owner = *parts.owner;
  std::vector<std::string> out;
  if (!owner.MayUpload() || owner.NeedsClaim())
    out.emplace_back(owner.WhyNoDeletes(parts.environment.image()->cluster));
  if (!owner.problem().empty()) out.push_back(owner.problem());
  if (const std::string error = parts.tiering->upload_problem(); !error.empty())
    out.push_back("uploads are failing, see `kronika storage check`: " + error);
  if (const auto lost = parts.tiering->counters().lost_objects; lost > 0)
    out.push_back(fmt::format("the bucket is missing {} object{}, see `kronika cluster check`",
                              lost, lost == 1 ? "" : "s"));
  std::string line = fmt::to_string(fmt::join(out, "; "));
  std::ranges::replace(line, '\n', ' ');
  return line;
}

// The `state` line of docs/operate/bucket-owner.md, behind the broker's id.
std::string StateOfStore(const BucketParts& parts, const TierTotals& totals) {
  if (parts.owner) {
    const bool uploads = parts.owner->MayUpload() && parts.owner->problem().empty() &&
                         parts.tiering->upload_problem().empty();
    return fmt::format("{} {} {} {}", YesOrNo(uploads), totals.bucket_only_offsets,
                       parts.tiering->counters().lost_objects, StorageProblems(parts));
  }
  if (!NeedsBucket(*parts.environment.image(), totals)) return "no 0 -";
  return fmt::format(
      "no {0} - {1}, but topics still use the bucket, which has the only copy of {2} of the "
      "partitions that this broker leads: set storage_url again. A deleted topic uses the bucket "
      "until `kronika topic delete NAME --now`",
      totals.bucket_only_offsets, kNoStore, Plural(totals.bucket_only_offsets, "record"));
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

void TierTotals::Add(const Replica& replica) {
  const std::optional<TierStatus> tiers = replica.Tiers();
  if (!tiers) return;
  const PartitionStatus status = replica.Status();
  if (!status.leads) return;
  has_tiered = true;
  bucket_only_offsets +=
      std::max<std::int64_t>(tiers->local_start_offset - status.log_start_offset, 0);
  remote_bytes += tiers->remote_bytes;
  pending_bytes += tiers->pending_bytes;
  upload_lag_ms = std::max(upload_lag_ms, tiers->upload_lag_ms);
}

StorageReports::StorageReports(Environment environment, const BucketParts& parts)
    : environment_(std::move(environment)), parts_(parts) {
  rpc::StorageReport::Serve(
      environment_.calls,
      scope_.Guard([this](BrokerId, Nothing, Done<Slice> answer) { Make(std::move(answer)); }));
}

void StorageReports::Make(Callback<Slice> done) {
  auto step = [this, totals = TierTotals(), walk = LogWalk(), done = std::move(done)]() mutable {
    const auto add = [&](GroupId, const Replica& replica) { totals.Add(replica); };
    if (!walk.Step(environment_.replicas, add)) return false;
    done(Encode(totals));
    return true;
  };
  RunInSteps(scope_, "a report of tiered storage", std::move(step));
}

Slice StorageReports::Encode(const TierTotals& totals) const {
  wire::StorageReport report;
  // A line of its own, which earlier brokers pass on and earlier commands ignore.
  const std::string state =
      fmt::format("\nstate {} {}", environment_.self.value, StateOfStore(parts_, totals));
  if (!parts_.owner) {
    report.set_lines(fmt::format("- no no - - - - {}{}", kNoStore, state));
    return Slice::CopyOf(EncodePayload(report));
  }
  const OwnerWatch& owner = *parts_.owner;
  const TierCounters& counters = parts_.tiering->counters();
  std::string why(owner.WhyNoDeletes(parts_.environment.image()->cluster));
  const bool deletes = why.empty();
  if (!owner.problem().empty()) why += (deletes ? "" : "; ") + owner.problem();
  std::ranges::replace(why, '\n', ' ');
  report.set_location(parts_.environment.store->location());
  report.set_finds_marks(owner.FindsMarks());
  report.set_lines(fmt::format("{} {} {} {} {} {} {} {}{}", report.location(),
                               YesOrNo(owner.MayUpload()), YesOrNo(deletes), totals.remote_bytes,
                               totals.pending_bytes, totals.upload_lag_ms,
                               counters.upload_errors + counters.read_errors, why, state));
  return Slice::CopyOf(EncodePayload(report));
}

void StorageReports::Collect(std::function<void(Collected)> done) {
  auto brokers = parts_.environment.image()->RegisteredBrokers();
  if (!Contains(brokers, environment_.self)) brokers.push_back(environment_.self);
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
  Collected out{.lines = LinesOfMetadata(parts_)};
  if (!parts_.owner)
    out.obstacle = "storage_url is not set in this broker's node configuration file";
  for (const auto& [id, answer] : answers) {
    const auto report = answer ? DecodePayload<wire::StorageReport>(answer->bytes())
                               : std::unexpected(answer.error());
    out.lines +=
        fmt::format("broker {} {}\n", id.value,
                    report ? report->lines()
                           : "- - - - - - - the broker is not responding: " + report.error().text);
    if (report && report->finds_marks() && parts_.owner && !parts_.owner->FindsMarks()) {
      out.obstacle = fmt::format(
          "broker {} finds the ownership markers in {}, but this broker finds none in {}: compare "
          "storage_url in their node configuration files",
          id.value, report->location(), parts_.environment.store->location());
    }
  }
  return out;
}

}  // namespace kronika::broker
