// See share_partition.h.
#include "broker/share/share_partition.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/planted.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kWindowReadBytesMax = 1 << 20;
constexpr std::size_t kWindowReadBytesMin = 4 << 10;
constexpr Duration kWindowKeptFor = std::chrono::seconds(5);
constexpr Duration kReadAgainAfter = std::chrono::milliseconds(50);
constexpr Duration kBucketPatience = std::chrono::seconds(1);
constexpr Duration kSlowBucketPause = std::chrono::milliseconds(500);
constexpr Duration kUnreadablePause = std::chrono::seconds(3);
constexpr int kReadsPerAcquireMax = 16;

}  // namespace

void ShareWaiter::Leave() {
  SharePartition* partition = std::exchange(partition_, nullptr);
  if (partition == nullptr) return;
  partition->waiters_.erase(place_);
  partition->WakeNext();
}

SharePartition::SharePartition(ShareContext& context, std::string group,
                               const ShareGroupState& state)
    : context_(context),
      group_(std::move(group)),
      epoch_(state.epoch),
      records_(state, settings_, context.broker.counts, context.broker.gate),
      dead_letters_({context.broker, context.host, context.writer, group_, records_,
                     [this]() -> const auto& { return Settings(); },
                     [this] {
                       Settle();
                       WakeNext();
                     }}) {
  Settings();
  records_.OnTime(time());
  OnLogStart();
  Settle();
}

SharePartition::~SharePartition() {
  Tell({});
  SetWindowBytes(0);
  for (ShareWaiter* waiter : waiters_) {
    waiter->partition_ = nullptr;
    waiter->Wake();
  }
}

const metadata::ShareSettings& SharePartition::Settings() {
  const metadata::ImagePtr image = context_.broker.image();
  if (std::exchange(settings_of_, image->applied) != image->applied) {
    settings_ = metadata::ResolveShareSettings(metadata::OwnGroupConfigs(*image, group_),
                                               context_.broker.defaults);
  }
  return settings_;
}

WindowRules SharePartition::Rules() {
  return {Settings().read_committed, context_.host.log().delivery_headers, settings_.filter};
}

std::int64_t SharePartition::Backlog() {
  const Instant now = scope_.Now();
  if (!context_.host.MayDeliver() || context_.writer.blocked() || now < context_.paused_until ||
      now < read_again_at_)
    return 0;
  const std::int64_t end = context_.host.log().ReadableEnd(Settings().read_committed);
  return records_.Backlog(end, context_.host.AgreedWallMs(), room());
}

SharePartition::Acquisition SharePartition::Acquire(Holder holder, ShareBudget& budget) {
  Acquisition out;
  for (int reads = 0; !budget.full() && Backlog() > 0; ++reads) {
    // A window is used once even if lower offsets have become due meanwhile. Else a steady trickle
    // of those would keep the cursor from moving.
    const bool fits = window_ && (window_is_new_ || window_->Covers(records_.next_offset()));
    if (window_ && (!fits || window_rules_ != Rules())) DropWindow();
    const std::int64_t wanted = records_.next_offset();
    if (!window_ && !reading_ && read_error_ == KafkaError::kNone) StartRead(budget);
    const bool passed_over = records_.next_offset() > wanted;
    if (passed_over && reads < kReadsPerAcquireMax) continue;
    if (passed_over) read_again_at_ = scope_.Now() + kReadAgainAfter;
    if (!window_) break;
    const bool at_end = records_.Acquire(*window_, {holder, time(), room()}, budget, out.records);
    window_is_new_ = false;
    Tell(Counted());
    if (at_end || !window_until_ ||
        context_.broker.windows.Total().bytes > context_.broker.window_bytes_max / 2)
      DropWindow();
    const auto& given = out.records.ranges;
    if (!at_end || (!given.empty() && records_.next_offset() < given.back().offsets.end)) break;
    if (reads >= kReadsPerAcquireMax) {
      out.more_soon = true;
      WakeNext();
      break;
    }
  }
  if (out.records.reduced) budget.records_max = budget.records;
  out.more_soon = out.more_soon || reading_;
  if (out.records.ranges.empty()) out.error = std::exchange(read_error_, KafkaError::kNone);
  Settle();
  return out;
}

void SharePartition::TakeBack(Holder holder, std::span<const AcquiredRecords::Range> records) {
  for (const AcquiredRecords::Range& range : records) records_.TakeBack(holder, range.offsets);
  Settle();
  WakeNext();
}

void SharePartition::StartRead(const ShareBudget& budget) {
  if (context_.broker.windows.IsReached({.bytes = context_.broker.window_bytes_max})) {
    read_again_at_ = scope_.Now() + kReadAgainAfter;
    return;
  }
  const std::int64_t offset = records_.next_offset();
  const auto wanted = static_cast<std::size_t>(std::min(budget.records_max, Backlog()));
  window_rules_ = Rules();
  // A filter may have to pass over much, and times in headers should be known before they come.
  const bool reads_ahead = window_rules_.filter || window_rules_.delivery_headers;
  const std::size_t bytes_max =
      reads_ahead && offset == records_.cursor()
          ? kWindowReadBytesMax
          : std::clamp(wanted * record_bytes_, kWindowReadBytesMin, kWindowReadBytesMax);
  reading_ = true;
  in_start_read_ = true;
  SetWindowBytes(bytes_max);
  context_.host.Read(offset, bytes_max, window_rules_.read_committed,
                     scope_.Guard([this, offset](const ShareRead& read) { OnRead(offset, read); }));
  in_start_read_ = false;
}

void SharePartition::OnRead(std::int64_t offset, const ShareRead& read) {
  ReadWindow window = MakeWindow(offset, read.batches, read.aborted);
  if (!window.Covers(offset)) {
    // Retention overtook the read, or the offset lies behind an open transaction.
    const bool passes =
        read.error == KafkaError::kNone || read.error == KafkaError::kOffsetOutOfRange;
    if (!PassOverUnreadable(offset, read.error)) {
      if (passes) read_again_at_ = scope_.Now() + kReadAgainAfter;
      if (!passes) read_error_ = read.error;
    }
    SetWindowBytes(0);
    return EndRead();
  }
  if (offset < context_.host.log().local_start) awaits_bucket_since_.reset();
  if (!window.batches.empty()) {
    const std::int64_t count = window.range.end - window.batches.front().header.base_offset;
    record_bytes_ = 1 + (window.bytes() / static_cast<std::size_t>(count));
  }
  if (!NeedsScan(window, window_rules_)) return OnWindow(std::move(window));
  if (!IsSlowToScan(window)) {
    ScanRecords(window, window_rules_);
    return OnWindow(std::move(window));
  }
  const auto scanned = std::make_shared<ReadWindow>(std::move(window));
  scope_.Background([scanned, rules = window_rules_] { ScanRecords(*scanned, rules); },
                    [this, scanned] { OnWindow(std::move(*scanned)); });
}

bool SharePartition::PassOverUnreadable(std::int64_t offset, KafkaError error) {
  const ShareLog log = context_.host.log();
  if (offset < log.start || offset >= log.local_start) return false;
  const Instant now = scope_.Now();
  if (!awaits_bucket_since_) awaits_bucket_since_ = now;
  if (error == KafkaError::kKafkaStorageError) {
    records_.PassOver({offset, context_.host.EndOfUnreadable(offset)}, now + kUnreadablePause,
                      room());
  } else if (now - *awaits_bucket_since_ >= kBucketPatience) {
    records_.PassOver({offset, log.local_start}, now + kSlowBucketPause, room());
  }
  Tell(Counted());
  return records_.next_offset() > offset;
}

void SharePartition::OnWindow(ReadWindow window) {
  SetWindowBytes(window.bytes());
  window_ = std::move(window);
  window_is_new_ = true;
  if (!in_start_read_) window_until_ = scope_.Now() + kWindowKeptFor;
  EndRead();
}

void SharePartition::EndRead() {
  reading_ = false;
  if (in_start_read_) return;
  Settle();
  WakeNext();
}

void SharePartition::SetWindowBytes(std::size_t bytes) {
  const std::size_t before = std::exchange(window_bytes_, bytes);
  if (bytes > before) context_.broker.windows.Take({.bytes = bytes - before});
  if (bytes < before) context_.broker.windows.Release({.bytes = before - bytes});
}

void SharePartition::DropWindow() {
  window_.reset();
  window_until_.reset();
  SetWindowBytes(0);
}

void SharePartition::Acknowledge(Holder holder, std::span<const ShareAck> acks, ShareDone done) {
  const auto renewals = std::ranges::count(acks, AckType::kRenew, &ShareAck::type);
  if (!Settings().may_renew && renewals > 0) return done(KafkaError::kInvalidRecordState);
  const ShareGroupState* committed = context_.host.state().Find(group_);
  const std::int64_t start = std::max(log_start_, committed ? committed->start_offset() : 0);
  if (!records_.Acknowledge(holder, acks, start, time()))
    return done(KafkaError::kInvalidRecordState);
  Settle();
  WakeNext();
  if (renewals == std::ssize(acks) || KRONIKA_PLANTED("share-ack-before-commit"))
    return done(KafkaError::kNone);
  context_.writer.AwaitCommit(std::move(done));
}

void SharePartition::ReleaseAll(Holder holder) {
  Settings();
  records_.ReleaseAll(holder, time());
  Settle();
  WakeNext();
}

void SharePartition::Join(ShareWaiter& waiter) {
  if (waiter.partition_ == this) return;
  waiter.Leave();
  waiter.partition_ = this;
  waiter.place_ = waiters_.insert(waiters_.end(), &waiter);
}

void SharePartition::WakeNext() {
  if (!waiters_.empty() && !reading_ && Backlog() > 0) waiters_.front()->Wake();
}

void SharePartition::OnLogStart() {
  const std::int64_t start = context_.host.log().start;
  if (std::exchange(log_start_, start) == start) return;
  records_.Trim(start);
  Settle();
}

void SharePartition::TakeChanges() {
  has_changes_ = false;
  while (records_.has_changes()) {
    context_.writer.Add({.group = group_,
                         .epoch = epoch_,
                         .cursor = records_.cursor(),
                         .outcomes = records_.TakeChanges(ShareWriter::kOutcomesMax)});
  }
}

SharePartition::Told SharePartition::Counted() const {
  const std::int64_t room_now = room() + told_.unfinished - records_.unfinished();
  return {.unfinished = records_.unfinished(),
          .locked = records_.locked(),
          .waiting = records_.waiting(),
          .dead_letters = records_.dead_letters().offset_count(),
          .stopped = records_.RoomAtCursor(room_now) <= 0 ? 1 : 0};
}

void SharePartition::Settle() {
  Tell(Counted());
  if (records_.has_changes() && !std::exchange(has_changes_, true))
    context_.on_first_change(group_);
  dead_letters_.Send();
  std::optional<Instant> at = records_.NextDeadline(time());
  const auto add = [&at](Instant other) { at = std::min(at.value_or(other), other); };
  if (window_until_) add(*window_until_);
  if (read_again_at_ > scope_.Now()) add(read_again_at_);
  if (!at || (timer_at_ && *timer_at_ <= *at)) return;
  scope_.Cancel(timer_);
  timer_at_ = at;
  timer_ = scope_.RunAt(*at, [this] { OnTimer(); });
}

void SharePartition::Tell(Told now) {
  ShareCounts& counts = context_.broker.counts;
  context_.unfinished += now.unfinished - told_.unfinished;
  counts.locked += now.locked - told_.locked;
  counts.waiting += now.waiting - told_.waiting;
  counts.dead_letters_due += now.dead_letters - told_.dead_letters;
  counts.stopped_cursors += now.stopped - told_.stopped;
  told_ = now;
}

void SharePartition::OnTimer() {
  timer_at_.reset();
  if (window_until_ && *window_until_ <= scope_.Now()) DropWindow();
  Settings();
  records_.OnTime(time());
  Settle();
  WakeNext();
}

}  // namespace kronika::broker
