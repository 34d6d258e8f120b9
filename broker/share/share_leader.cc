// See share_leader.h.
#include "broker/share/share_leader.h"

#include <algorithm>
#include <utility>

#include "broker/share/lag_parts.h"

namespace kronika::broker {
namespace {

constexpr Duration kAcknowledgementsWait = std::chrono::milliseconds(900);
// Most who want a transfer ask again within this time.
constexpr Duration kTransferAskedAgain = std::chrono::milliseconds(1500);
// So that slower ones get their transfer, and transfers that fail do not stop the group.
constexpr Duration kBetweenTransferWaits = std::chrono::minutes(1);

bool HasDeadLetters(const ShareGroupState& state) {
  return std::ranges::any_of(state.unfinished, [](const auto& it) {
    return it.second.value.dead_letter != DeadLetterCause::kNone;
  });
}

bool IsOfHiddenTopic(const metadata::Image& image, GroupId partition) {
  const metadata::PartitionRef place = image.FindGroup(partition);
  return place && place.topic->hidden;
}

}  // namespace

ShareLeader::ShareLeader(ShareEnvironment& broker, ShareHost& host)
    : broker_(broker),
      host_(host),
      writer_(broker.loop, host, [this] { CollectChanges(); }),
      context_{.broker = broker, .host = host, .writer = writer_},
      topic_is_hidden_(IsOfHiddenTopic(*broker.image(), host.group_id())) {
  context_.on_first_change = [this](const std::string& group) {
    changed_.push_back(group);
    writer_.FlushSoon();
  };
  ResumeDeadLetters();
}

ShareLeader::~ShareLeader() {
  scope_.End();
  while (!openings_.empty())
    EndOpening(std::string(openings_.begin()->first), KafkaError::kNotLeaderOrFollower);
}

SharePartition* ShareLeader::Find(const std::string& group) {
  if (const auto found = partitions_.find(group); found != partitions_.end())
    return found->second.get();
  if (topic_is_hidden_) return nullptr;
  const ShareGroupState* state = host_.state().Find(group);
  if (state == nullptr || replacing_.contains(group)) return nullptr;
  if (host_.log().restoring) {
    awaits_whole_log_ = true;
    return nullptr;
  }
  auto made = std::make_unique<SharePartition>(context_, group, *state);
  SharePartition* out = partitions_.emplace(group, std::move(made)).first->second.get();
  CountUnfinished();
  return out;
}

bool ShareLeader::HasRoomFor(const std::string& group) const {
  const ShareState& state = host_.state();
  if (state.Find(group) != nullptr || replacing_.contains(group)) return true;
  const auto is_new = [&](const auto& it) { return state.Find(it.first) == nullptr; };
  const auto coming = static_cast<std::size_t>(std::ranges::count_if(replacing_, is_new));
  return state.groups().size() + coming < kGroupsMax;
}

const char* ShareLeader::WhyUnavailable() const {
  return host_.log().mirroring
             ? "the topic is a read-only mirror; share groups can read it once the mirror has ended"
             : "the topic is being restored";
}

void ShareLeader::Open(const std::string& group, const AskCoordinator& ask, ShareDone done) {
  // `latest` would be fixed in a log that is half filled.
  if (host_.log().restoring) return done(KafkaError::kOffsetNotAvailable);
  if (replacing_.contains(group)) return writer_.AwaitCommit(std::move(done));
  if (!HasRoomFor(group) || openings_.size() >= kGroupsMax)
    return done(KafkaError::kPolicyViolation);
  const auto [opening, is_new] = openings_.try_emplace(group, Opening{++openings_begun_});
  opening->second.waiting.push_back(std::move(done));
  if (!is_new) return;
  ask(scope_.Guard([this, group, number = openings_begun_](ShareOpening answer) {
    if (!IsOpening(group, number)) return;
    if (answer.error != KafkaError::kNone)
      return EndOpening(group, KafkaError::kCoordinatorNotAvailable);
    FindStart({.kind = ShareChange::Kind::kOpen, .group = group, .epoch = answer.epoch}, number,
              answer.from_beginning);
  }));
}

bool ShareLeader::IsOpening(const std::string& group, std::uint64_t number) const {
  const auto found = openings_.find(group);
  return found != openings_.end() && found->second.number == number;
}

void ShareLeader::FindStart(ShareChange opening, std::uint64_t number, bool from_beginning) {
  using Kind = metadata::ShareStart::Kind;
  const metadata::ImagePtr image = broker_.image();
  const metadata::ShareSettings settings = metadata::ResolveShareSettings(
      metadata::OwnGroupConfigs(*image, opening.group), broker_.defaults);
  const Kind kind = from_beginning ? Kind::kEarliest : settings.start.kind;
  const ShareLog log = host_.log();
  opening.cursor = kind == Kind::kEarliest ? log.start : log.ReadableEnd(settings.read_committed);
  if (kind != Kind::kByDuration) return BeginAt(std::move(opening), number);
  auto on_found = [this, opening = std::move(opening),
                   number](std::optional<std::int64_t> offset) mutable {
    if (!IsOpening(opening.group, number)) return;
    if (!offset) return EndOpening(opening.group, KafkaError::kNotLeaderOrFollower);
    if (*offset >= 0) opening.cursor = *offset;
    BeginAt(std::move(opening), number);
  };
  host_.FindTimestamp(std::max<std::int64_t>(host_.AgreedWallMs() - settings.start.age_ms, 0),
                      scope_.Guard(std::move(on_found)));
}

void ShareLeader::BeginAt(ShareChange opening, std::uint64_t number) {
  const std::string group = opening.group;
  if (!HasRoomFor(group)) return EndOpening(group, KafkaError::kPolicyViolation);
  if (!host_.state().Admits(opening))
    return EndOpening(group, KafkaError::kCoordinatorNotAvailable);
  Propose(std::move(opening), scope_.Guard([this, group, number](KafkaError error) {
    if (IsOpening(group, number)) EndOpening(group, error);
  }));
}

void ShareLeader::EndOpening(const std::string& group, KafkaError error) {
  auto opening = openings_.extract(group);
  if (opening.empty()) return;
  for (ShareDone& done : opening.mapped().waiting) done(error);
}

bool ShareLeader::CommittedSince(Mark mark) const {
  return mark.term == host_.term() && host_.applied() > mark.last_sent;
}

void ShareLeader::Reset(const std::string& group, ShareEpoch epoch, std::int64_t start,
                        ShareDone done) {
  if (start < 0 || !HasRoomFor(group)) return done(KafkaError::kPolicyViolation);
  Replace({.kind = ShareChange::Kind::kReset, .group = group, .epoch = epoch, .cursor = start},
          std::move(done));
}

void ShareLeader::Delete(const std::string& group, ShareEpoch epoch, ShareDone done) {
  Replace({.kind = ShareChange::Kind::kDelete, .group = group, .epoch = epoch}, std::move(done));
}

void ShareLeader::Replace(ShareChange change, ShareDone done) {
  if (!host_.state().Admits(change)) return done(KafkaError::kNone);
  const std::string group = change.group;
  partitions_.erase(group);
  Propose(std::move(change), std::move(done));
  EndOpening(group, KafkaError::kNone);
}

void ShareLeader::Propose(ShareChange change, ShareDone done) {
  CloseUntilCommit(change.group);
  writer_.AwaitCommit(std::move(done));
  writer_.Add(std::move(change));
}

void ShareLeader::CloseUntilCommit(const std::string& group) {
  ++replacing_[group];
  writer_.AwaitCommit(scope_.Guard([this, group](KafkaError) {
    if (--replacing_[group] == 0) replacing_.erase(group);
    CountUnfinished();
  }));
}

void ShareLeader::SuspendGroups() {
  if (partitions_.empty()) return;
  CollectChanges();
  for (const auto& [group, partition] : partitions_) CloseUntilCommit(group);
  partitions_.clear();
  // The topic may be back before that commit.
  writer_.AwaitCommit(scope_.Guard([this](KafkaError) { ResumeDeadLetters(); }));
}

void ShareLeader::ResumeDeadLetters() {
  for (const auto& [group, state] : host_.state().groups()) {
    if (HasDeadLetters(state)) Find(group);
  }
}

void ShareLeader::Describe(const std::string& group, bool from_beginning,
                           std::move_only_function<void(ShareProgress)> done) {
  host_.Confirm([this, owner = scope_.watch(), group, from_beginning,
                 done = std::move(done)](bool leads) mutable {
    if (!leads || owner.ended()) return done({.error = KafkaError::kNotLeaderOrFollower});
    ShareProgress out{.leader_epoch = static_cast<std::int32_t>(host_.term().value)};
    const ShareLog log = host_.log();
    if (const ShareGroupState* state = host_.state().Find(group)) {
      out.start_offset = std::max(state->start_offset(), log.start);
      out.lag = state->Lag({log.start, log.high_watermark});
    } else if (from_beginning) {
      out.start_offset = log.start;
      out.lag = log.high_watermark - log.start;
    }
    done(out);
  });
}

void ShareLeader::DescribeLag(const std::string& group,
                              std::move_only_function<void(LagParts)> done) {
  const ShareGroupState* state = host_.state().Find(group);
  const ShareGroupState unread;
  const auto served = partitions_.find(group);
  const metadata::ImagePtr image = broker_.image();
  const metadata::ShareSettings settings =
      metadata::ResolveShareSettings(metadata::OwnGroupConfigs(*image, group), broker_.defaults);
  SplitLag(broker_.loop, host_,
           {.state = state != nullptr ? *state : unread,
            .locked = served == partitions_.end() ? 0 : served->second->locked(),
            .delay_ms = settings.delay_ms},
           std::move(done));
}

void ShareLeader::WakeFetches() {
  for (const auto& [group, partition] : partitions_) partition->WakeNext();
}

void ShareLeader::OnChanged() {
  const bool was_hidden =
      std::exchange(topic_is_hidden_, IsOfHiddenTopic(*broker_.image(), host_.group_id()));
  if (topic_is_hidden_) return SuspendGroups();
  if (std::exchange(awaits_whole_log_, false) || was_hidden) ResumeDeadLetters();
  for (const auto& [group, partition] : partitions_) partition->OnLogStart();
  CountUnfinished();
  WakeFetches();
}

bool ShareLeader::PrepareTransfer() {
  const Instant now = scope_.Now();
  if (transfer_at_ == Instant() || now >= transfer_at_ + kBetweenTransferWaits) {
    transfer_at_ = now + kAcknowledgementsWait;
    context_.paused_until = now + kTransferAskedAgain;
    scope_.RunAt(context_.paused_until, [this] { WakeFetches(); });
  }
  const auto has_locks = [](const auto& it) { return it.second->locked() > 0; };
  return now >= transfer_at_ || (writer_.idle() && std::ranges::none_of(partitions_, has_locks));
}

void ShareLeader::CollectChanges() {
  for (const std::string& group : std::exchange(changed_, {})) {
    if (const auto found = partitions_.find(group); found != partitions_.end())
      found->second->TakeChanges();
  }
}

void ShareLeader::CountUnfinished() {
  context_.unfinished = 0;
  for (const auto& [group, partition] : partitions_) context_.unfinished += partition->unfinished();
  for (const auto& [group, state] : host_.state().groups()) {
    if (!partitions_.contains(group)) context_.unfinished += state.unfinished.offset_count();
  }
}

}  // namespace kronika::broker
