// See tiering.h.
#include "broker/tiering/tiering.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/plural.h"

namespace kronika::broker {
namespace {

constexpr std::int64_t kPacedBytesPerSecond = 32 << 20;
constexpr Duration kAuditRequestGap = std::chrono::milliseconds(10);

}  // namespace

Tiering::Tiering(Environment environment)
    : environment_(std::move(environment)),
      caches_{MakeCache(environment_.cache_bytes / 8),
              MakeCache(environment_.cache_bytes / 8 * 7)} {}

wal::DownloadCache Tiering::MakeCache(std::size_t bytes) {
  return {environment_.loop, environment_.store, bytes,
          [this](const Error& error) { OnReadFailed(error); }};
}

TierSummary Tiering::Summarize() const {
  const Instant now = environment_.loop.Now();
  TierSummary out{.counters = counters_,
                  .cached_bytes = caches_.trailers.bytes() + caches_.chunks.bytes(),
                  .upload_problem = upload_streak_.Problem(now),
                  .read_problem = read_streak_.Problem(now),
                  .partitions_with_losses = losses_.size()};
  for (const auto& [group, loss] : losses_ | std::views::take(TierSummary::kLossesMax))
    out.first_losses.emplace(group, loss.text);
  return out;
}

void Tiering::OnReadFailed(const Error& error) {
  ++counters_.read_errors;
  read_streak_.OnFailure(environment_.loop.Now(), error.Describe());
  if (const auto count = read_failures_.Next(environment_.loop.Now())) {
    environment_.log.Error(
        "reads from the bucket are failing ({} since last logged): {}; records that are only in "
        "the bucket may be unreadable: check the object store",
        Plural(*count, "time"), error.Describe());
  }
}

void Tiering::OnProbeFailed(const Error& error) {
  read_streak_.OnFailure(environment_.loop.Now(), error.Describe());
  if (probe_failures_.Next(environment_.loop.Now()))
    environment_.log.Warn(
        "cannot verify objects in the bucket, so their local segments are kept: {}; will retry",
        error.Describe());
}

Duration Tiering::PaceAudit() {
  return environment_.limits.audit_pace.Reserve(environment_.loop.Now(), kAuditRequestGap);
}

Instant Tiering::LastAnswerOfStore() {
  const std::uint64_t bytes = environment_.store.counts(ObjectCall::kGet).bytes;
  if (std::exchange(downloaded_bytes_, bytes) != bytes) OnAuditAnswered();
  return audit_answered_at_;
}

void Tiering::SetLoss(GroupId group, Loss loss) {
  const auto known = losses_.extract(group);
  if (known) counters_.lost_objects -= known.mapped().objects;
  if (loss.objects == 0) return;
  const metadata::PartitionRef place = environment_.image()->FindGroup(group);
  if (!place) return;
  loss.text = fmt::format("{}-{}: {}", place.topic->name, place.partition->number, loss.text);
  if (!known && loss_lines_.Next(environment_.loop.Now())) environment_.log.Error("{}", loss.text);
  counters_.lost_objects += loss.objects;
  losses_.emplace(group, std::move(loss));
}

Duration Tiering::PaceUpload(std::uint64_t bytes) {
  return environment_.limits.upload_pace.Reserve(
      environment_.loop.Now(), Duration(std::chrono::seconds(bytes)) / kPacedBytesPerSecond);
}

void Tiering::OnUploadFailed(std::string_view partition, const Error& error) {
  ++counters_.upload_errors;
  upload_streak_.OnFailure(environment_.loop.Now(), error.Describe());
  if (const auto count = upload_failures_.Next(environment_.loop.Now())) {
    environment_.log.Warn(
        "uploads to the bucket are failing, so records stay on local disks ({} since last logged): "
        "{}: {}",
        Plural(*count, "time"), partition, error.Describe());
  }
}

void Tiering::OnDeleteFailed(const Error& error) {
  if (delete_failures_.Next(environment_.loop.Now()))
    environment_.log.Warn("cannot delete expired objects from the bucket; will retry: {}",
                          error.Describe());
}

}  // namespace kronika::broker
