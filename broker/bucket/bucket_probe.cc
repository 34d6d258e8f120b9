// See bucket_probe.h.
#include "broker/bucket/bucket_probe.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

namespace kronika::broker {
namespace {

constexpr Duration kProbePeriod = std::chrono::seconds(5);

}  // namespace

void BucketProbe::Observe(bool wanted, Symptoms& symptoms) {
  // The cluster has no bucket, or has not begun to use it.
  if (parts_.environment.image()->ownership.marks.empty()) return;
  if (!parts_.owner) {
    symptoms.bucket_problem = "storage_url is not set in its node configuration file";
    return;
  }
  if (scope_.Now() >= next_request_) {
    const TierCounters counters = parts_.summary().counters;
    const std::uint64_t errors = counters.upload_errors + counters.read_errors;
    const bool new_errors = std::exchange(errors_seen_, errors) != errors;
    if (waiting_) {
      if (failure_.empty()) failure_ = "the object store is not responding";
    } else if (wanted || new_errors || !parts_.owner->problem().empty() || !Problem().empty()) {
      SendRequest();
    }
  }
  symptoms.bucket_problem = Problem();
  std::ranges::replace(symptoms.bucket_problem, '\n', ' ');
  // A problem beside kWorks counts as failing uploads, and is held against the broker for minutes.
  // Its view of the owner marks needs no such memory, since it is renewed without any upload.
  if (scope_.Now() < works_until_ && parts_.owner->WhyNoUploads().empty())
    symptoms.bucket = BucketAccess::kWorks;
  if (!failure_.empty()) symptoms.bucket = BucketAccess::kFails;
}

std::string BucketProbe::Problem() const {
  if (!failure_.empty() || !parts_.owner) return failure_;
  const std::string_view why = parts_.owner->WhyNoUploads();
  return why.empty() ? parts_.summary().upload_problem : std::string(why);
}

void BucketProbe::SendRequest() {
  waiting_ = true;
  next_request_ = scope_.Now() + kProbePeriod;
  parts_.environment.store->List(
      {.prefix = parts_.environment.image()->cluster.ToString() + "/probe/", .keys_max = 1},
      scope_.Guard([this](const Result<ObjectPage>& page) {
        waiting_ = false;
        failure_ = page ? "" : page.error().Describe();
        if (page) works_until_ = scope_.Now() + 2 * kProbePeriod;
      }));
}

}  // namespace kronika::broker
