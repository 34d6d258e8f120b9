// See storage_metrics.h.
#include "broker/admin/metrics/storage_metrics.h"

#include "broker/bucket/bucket_parts.h"

namespace kronika::broker {
namespace {

void CollectStoreCalls(admin::MetricsText& out, const ObjectStore* store) {
  const auto by_call = [&](std::string_view name, auto count, std::string_view help) {
    out.Family({name, admin::MetricType::kCounter, help});
    for (std::size_t call = 0; call < kObjectCallNames.size(); ++call) {
      const auto counts = store ? store->counts(static_cast<ObjectCall>(call)) : ObjectCallCounts{};
      out.Sample({{"call", kObjectCallNames.at(call)}}, static_cast<double>(counts.*count));
    }
  };
  by_call("kronika_storage_requests_total", &ObjectCallCounts::requests,
          "Requests to the object store, retries included.");
  by_call("kronika_storage_failures_total", &ObjectCallCounts::failures,
          "Object store operations that failed after all retries.");
  by_call("kronika_storage_bytes_total", &ObjectCallCounts::bytes,
          "Bytes of objects that were written or read.");
}

void CollectOwnership(admin::MetricsText& out, const BucketParts& parts, const TierTotals& totals) {
  const metadata::ImagePtr image = parts.environment.image();
  const auto& owner = parts.owner;
  const bool unreached =
      owner ? !owner->FindsMarks() || !owner->problem().empty() : NeedsBucket(*image, totals);
  out.Gauge("kronika_storage_configured", owner.has_value(),
            "1 if a bucket is configured on this broker.");
  out.Gauge("kronika_storage_unreached", unreached,
            "1 if this broker needs the cluster's bucket but cannot reach it or find its ownership "
            "markers.");
  out.Gauge("kronika_storage_disputed", owner && owner->NeedsClaim(),
            "1 if deletions from the bucket are suspended until an operator runs `kronika storage "
            "claim`.");
  out.Gauge("kronika_storage_may_upload", owner && owner->MayUpload(),
            "1 if the bucket's ownership markers allow uploads.");
  out.Gauge("kronika_storage_may_delete", owner && owner->MayDelete(image->cluster),
            "1 if the bucket's ownership markers allow deleting the cluster's own objects.");
  out.Gauge("kronika_storage_released_folders", image->released.size(),
            "Bucket prefixes of deleted topics whose objects are not yet deleted.");
}

}  // namespace

void CollectStorage(admin::MetricsText& out, const BucketParts& parts, const TierTotals& led) {
  CollectOwnership(out, parts, led);
  CollectStoreCalls(out, parts.environment.store);
  out.Gauge("kronika_storage_remote_bytes", led.remote_bytes,
            "Bytes in the bucket for the partitions that this broker leads.");
  out.Gauge("kronika_storage_pending_bytes", led.pending_bytes,
            "Bytes waiting for upload in the partitions that this broker leads.");
  out.Gauge("kronika_storage_upload_lag_seconds", static_cast<double>(led.upload_lag_ms) / 1000,
            "Longest time that an upload has been due in a partition that this broker leads.");
  const TierSummary summary = parts.summary();
  const TierCounters& counters = summary.counters;
  out.Counter("kronika_storage_upload_errors_total", counters.upload_errors,
              "Uploads that failed.");
  out.Counter("kronika_storage_read_errors_total", counters.read_errors,
              "Reads of objects that were slow, missing or corrupt.");
  out.Counter("kronika_storage_deleted_objects_total",
              counters.deleted_objects + (parts.sweeper ? parts.sweeper->deleted_objects() : 0),
              "Objects that this broker deleted, excluding ownership markers.");
  out.Gauge("kronika_storage_lost_objects", counters.lost_objects,
            "Objects that this broker's replicas refer to but that are missing from the bucket.");
  out.Gauge("kronika_storage_cache_bytes", summary.cached_bytes,
            "Memory used to cache data read from the bucket.");
}

}  // namespace kronika::broker
