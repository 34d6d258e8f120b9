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
          "Calls of the store that failed after their retries.");
  by_call("kronika_storage_bytes_total", &ObjectCallCounts::bytes,
          "Bytes of objects that were written or read.");
}

void CollectOwnership(admin::MetricsText& out, const BucketParts& parts, const TierTotals& totals) {
  const metadata::ImagePtr image = parts.environment.image();
  const auto& owner = parts.owner;
  const bool unreached =
      owner ? !owner->FindsMarks() || !owner->problem().empty() : NeedsBucket(*image, totals);
  out.Gauge("kronika_storage_configured", owner.has_value(), "1 if the node file names a bucket.");
  out.Gauge("kronika_storage_unreached", unreached,
            "1 while this broker should find the cluster's bucket, and does not.");
  out.Gauge("kronika_storage_disputed", owner && owner->NeedsClaim(),
            "1 while nothing is deleted until an operator claims the bucket.");
  out.Gauge("kronika_storage_may_upload", owner && owner->MayUpload(),
            "1 while the owner marks allow uploads.");
  out.Gauge("kronika_storage_may_delete", owner && owner->MayDelete(image->cluster),
            "1 while they allow deleting the cluster's own objects.");
  out.Gauge("kronika_storage_released_folders", image->released.size(),
            "Folders of deleted topics that are still to be emptied.");
}

}  // namespace

void CollectStorage(admin::MetricsText& out, const BucketParts& parts, const TierTotals& led) {
  CollectOwnership(out, parts, led);
  CollectStoreCalls(out, parts.environment.store);
  out.Gauge("kronika_storage_remote_bytes", led.remote_bytes,
            "Bytes in the bucket, of the partitions led here.");
  out.Gauge("kronika_storage_pending_bytes", led.pending_bytes,
            "Their bytes that wait for an upload.");
  out.Gauge("kronika_storage_upload_lag_seconds", static_cast<double>(led.upload_lag_ms) / 1000,
            "Longest time that one of them has had an upload due.");
  const auto& tiering = parts.tiering;
  const TierCounters counters = tiering ? tiering->counters() : TierCounters{};
  out.Counter("kronika_storage_upload_errors_total", counters.upload_errors,
              "Uploads that failed.");
  out.Counter("kronika_storage_read_errors_total", counters.read_errors,
              "Reads of objects that were slow, missing or damaged.");
  out.Counter("kronika_storage_deleted_objects_total",
              counters.deleted_objects + (parts.sweeper ? parts.sweeper->deleted_objects() : 0),
              "Objects that this broker deleted, without owner marks.");
  out.Gauge("kronika_storage_lost_objects", counters.lost_objects,
            "Objects that the catalogs of replicas here name, and the bucket lacks.");
  out.Gauge("kronika_storage_cache_bytes", tiering ? tiering->cached_bytes() : 0,
            "Memory that holds what was read from the bucket.");
}

}  // namespace kronika::broker
