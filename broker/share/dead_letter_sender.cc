// See dead_letter_sender.h.
#include "broker/share/dead_letter_sender.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/planted.h"
#include "base/plural.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kDeadLetterBatchesMax = 32;  // of a broker
constexpr int kDownloadPollsMax = 15;              // about 5 s
constexpr std::size_t kOriginalsBytes = 1 << 20;
constexpr Duration kDeadLetterPauseMin = std::chrono::milliseconds(50);
constexpr Duration kDeadLetterPauseMax = std::chrono::seconds(2);

}  // namespace

DeadLetterSender::~DeadLetterSender() {
  SetCounted(false);
  ClearStuck();
}

void DeadLetterSender::Send() {
  const RangeMap<Unfinished>& due = environment_.records.dead_letters();
  if (due.empty()) return ClearStuck();
  if (std::exchange(under_way_, true)) return;
  if (due.NextOr(from_, -1) < 0) from_ = 0;
  // A deposed leader would else write letters of records that its successor delivers.
  auto on_committed = [this, records = due.Within({std::exchange(from_, 0), INT64_MAX},
                                                  kPerBatchMax)](KafkaError error) mutable {
    if (error == KafkaError::kNone) Read(std::move(records));
  };
  environment_.writer.AwaitCommit(scope_.Guard(std::move(on_committed)));
}

// A group that reads its dead-letter topic would get the letters of letters, and so on for ever.
bool DeadLetterSender::WantsLetters() const {
  const std::string& topic = environment_.settings().dead_letter_topic;
  const metadata::ImagePtr image = environment_.broker.image();
  const metadata::PartitionRef own = image->FindGroup(partition_);
  return !topic.empty() && !(own && own.topic->name == topic);
}

void DeadLetterSender::DropUnwanted() {
  auto drop = [this, due = environment_.records.dead_letters().Within({0, INT64_MAX})](
                  DeletionGate::Answer permit) {
    if (!permit) return SendAfter(kDeadLetterPauseMax / 4);
    if (WantsLetters()) return SendAfter({});
    for (const auto& part : due) environment_.records.DropDeadLetters(*permit, part.range);
    End({});
  };
  environment_.broker.gate.Confirm(scope_.Guard(std::move(drop)));
}

void DeadLetterSender::Read(std::vector<RangeMap<Unfinished>::Part> records) {
  if (!WantsLetters()) return DropUnwanted();
  const metadata::ShareSettings& settings = environment_.settings();
  ShareHost& host = environment_.host;
  auto route = environment_.broker.dead_letters.Route(host.group_id(), settings.dead_letter_topic);
  if (!route) return TryAgain(route.error().text);
  if (environment_.broker.dead_letter_batches.IsReached({.jobs = kDeadLetterBatchesMax}))
    return SendAfter(kDeadLetterPauseMin);
  SetCounted(true);
  route->batch_bytes_max = std::min(route->batch_bytes_max, batch_bytes_max_);
  const std::int64_t first = records.front().range.first;
  DeadLetterOrder order{.route = std::move(*route),
                        .group = environment_.group,
                        .wall_ms = host.AgreedWallMs(),
                        .term = host.term(),
                        .count_max = count_max_,
                        .records = std::move(records)};
  if (!settings.dead_letters_copy_record) return Build(std::move(order));
  auto on_read = [this, first, order = std::move(order)](const ShareRead& read) mutable {
    order.originals = MakeWindow(first, read.batches);
    if (order.originals->Covers(first)) return Build(std::move(order));
    const bool may_be_downloading =
        read.error == KafkaError::kNone && ++downloads_awaited_ < kDownloadPollsMax;
    const ShareHost& host = environment_.host;
    const std::int64_t local_start = host.log().local_start;
    from_ = first;
    if (!may_be_downloading)
      from_ = read.error == KafkaError::kNone ? local_start : host.EndOfUnreadable(first);
    if (!may_be_downloading) return TryAgain("the original record could not be read");
    SendAfter(downloads_awaited_ * kDeadLetterPauseMin);
  };
  host.Read(first, kOriginalsBytes, false, scope_.Guard(std::move(on_read)));
}

void DeadLetterSender::Build(DeadLetterOrder order) {
  const auto batch = std::make_shared<DeadLetterBatch>();
  Thunk write = [this, batch, route = order.route] { Write(route, std::move(*batch)); };
  scope_.Background([batch, order = std::move(order)] { *batch = BuildDeadLetters(order); },
                    std::move(write));
}

void DeadLetterSender::Write(const DeadLetterRoute& route, DeadLetterBatch batch) {
  const Slice bytes = std::exchange(batch.bytes, {});
  auto on_written = [this, size = bytes.size(), batch = std::move(batch)](const Status& written) {
    if (!written && !KRONIKA_PLANTED("share-dead-letter-not-awaited")) {
      // Only a letter that is too large by itself loses its record.
      const bool too_large = written.error().code == ErrorCode::kInvalidArgument;
      if (too_large && batch.count > 1) count_max_ = batch.count / 2;
      if (too_large && batch.count == 1) batch_bytes_max_ = size - 1;
      return TryAgain(written.error().text);
    }
    environment_.broker.counts.dead_letters += batch.count;
    environment_.broker.counts.dead_letters_without_record += batch.without_record;
    End(batch.records);
  };
  environment_.broker.dead_letters.Write(route.target, bytes, scope_.Guard(std::move(on_written)));
}

void DeadLetterSender::End(std::span<const OffsetRange> records) {
  for (const OffsetRange range : records) environment_.records.EndDeadLetters(range);
  count_max_ = std::min(2 * count_max_, kPerBatchMax);
  batch_bytes_max_ = SIZE_MAX;
  SetCounted(false);
  downloads_awaited_ = 0;
  if (environment_.records.dead_letters().FirstOr(INT64_MAX) != first_at_failure_) {
    pause_ = {};
    ClearStuck();
  }
  under_way_ = false;
  environment_.on_records_ended();
}

void DeadLetterSender::TryAgain(std::string_view why) {
  ++environment_.broker.counts.dead_letter_failures;
  first_at_failure_ = environment_.records.dead_letters().FirstOr(-1);
  downloads_awaited_ = 0;
  pause_ = std::clamp(2 * pause_, kDeadLetterPauseMin, kDeadLetterPauseMax);
  if (pause_ == kDeadLetterPauseMax) {
    std::string& line = environment_.broker.stuck_dead_letters[{partition_, environment_.group}];
    line = fmt::format("share group {}: cannot deliver {} to topic {} yet: {}", environment_.group,
                       Plural(environment_.records.dead_letters().offset_count(), "dead letter"),
                       environment_.settings().dead_letter_topic, why);
    is_stuck_ = true;
    if (failure_line_.Next(scope_.Now())) environment_.broker.log.Warn("{}", line);
  }
  SendAfter(pause_);
}

void DeadLetterSender::SendAfter(Duration pause) {
  SetCounted(false);
  scope_.RunAfter(pause, [this] {
    under_way_ = false;
    Send();
  });
}

void DeadLetterSender::ClearStuck() {
  if (std::exchange(is_stuck_, false))
    environment_.broker.stuck_dead_letters.erase({partition_, environment_.group});
}

void DeadLetterSender::SetCounted(bool is_counted) {
  if (std::exchange(is_counted_, is_counted) == is_counted) return;
  SharedLimit& batches = environment_.broker.dead_letter_batches;
  is_counted ? batches.Take({.jobs = 1}) : batches.Release({.jobs = 1});
}

}  // namespace kronika::broker
