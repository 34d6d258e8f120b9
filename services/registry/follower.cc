// See follower.h.
#include "services/registry/follower.h"

#include <algorithm>

#include "metadata/configs/schemas_topic.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::registry {
namespace {

using namespace std::chrono_literals;

// A waiter ends these two pauses early.
constexpr Duration kMissingTopicPause = 1s;
constexpr Duration kFailedReadPause = 200ms;
constexpr Duration kFailedRoundPause = 50ms;
constexpr Duration kMetadataPoll = 5ms;
constexpr Duration kDeadlinePoll = 100ms;

std::string TroubleOf(const Error& error) {
  return error.where.empty() ? error.text : error.where + ": " + error.text;
}

}  // namespace

History HistoryOf(const metadata::Image& image) {
  const auto topic = image.FindTopic(metadata::kSchemasTopic);
  return topic ? History{topic->id, metadata::SchemasLineage(image, *topic)} : History{};
}

Follower::Follower(Environment environment)
    : environment_(std::move(environment)),
      reader_(std::make_shared<TopicReader>(environment_.client, parsed_)),
      asker_(std::make_shared<TopicClient>(environment_.client)),
      renewed_at_(environment_.loop.Now()) {}

void Follower::Start() {
  round_open_ = false;
  Read();
  Settle();
}

void Follower::Stop() {
  scope_.End();
  for (Waiter& waiter : std::exchange(waiters_, {}))
    waiter.done(Fail(ErrorCode::kUnavailable, "the broker is stopping"));
}

void Follower::Confirm(Instant deadline, Callback<void> done) {
  Add({.deadline = deadline, .done = std::move(done)});
}

void Follower::AwaitOffset(History history, std::int64_t end, Instant deadline,
                           Callback<void> done) {
  Add({Waiter::Stage::kReading, deadline, std::move(done), std::move(history), end});
}

void Follower::Read() {
  read_pause_.reset();
  const metadata::ImagePtr image = environment_.image();
  const auto topic = image->FindTopic(metadata::kSchemasTopic);
  if (!topic) {
    read_pause_ = scope_.RunAfter(kMissingTopicPause, [this] { Read(); });
    return Publish(std::make_shared<const View>(History{}, State(), 0, parsed_));
  }
  const client::Milliseconds retention{
      ResolveSettings(*topic, environment_.topic_defaults).delete_retention_ms};
  environment_.jobs.Run([reader = reader_, history = HistoryOf(*image),
                         retention] { return reader->Read(history, retention); },
                        [this](Result<ViewPtr> read) { OnRead(std::move(read)); });
}

void Follower::OnRead(Result<ViewPtr> read) {
  if (!read) {
    trouble_ = TroubleOf(read.error());
    read_pause_ = scope_.RunAfter(kFailedReadPause, [this] { Read(); });
    return;
  }
  trouble_.clear();
  if (*read) Publish(std::move(*read));
  Read();
}

void Follower::Publish(ViewPtr view) {
  const State& state = view->state();
  const bool is_new = !view_ || view_->history() != view->history();
  if (is_new && view->end() > 0) {
    environment_.log.Info("the schema registry has read {} schemas of {} subjects from _schemas",
                          state.schema_count(), state.subject_count());
  }
  if (state.unreadable_count() > (is_new ? 0 : view_->state().unreadable_count())) {
    environment_.log.Warn(
        "the schema registry skips {} unreadable records of _schemas; `kronika schema adopt "
        "--dry-run` lists them",
        state.unreadable_count());
  }
  view_ = std::move(view);
  renewed_at_ = scope_.Now();
  environment_.on_new_view();
  Settle();
}

void Follower::Add(Waiter waiter) {
  if (scope_.ended()) return waiter.done(Fail(ErrorCode::kUnavailable, "the broker is stopping"));
  const bool reads = waiter.stage == Waiter::Stage::kReading;
  waiters_.push_back(std::move(waiter));
  if (!std::exchange(watching_, true)) WatchDeadlines();
  if (reads || !round_open_) Settle();
}

// Another broker may just have created or adopted the topic.
void Follower::BeginRound() {
  round_open_ = true;
  for (Waiter& waiter : waiters_) {
    if (waiter.stage == Waiter::Stage::kNew) waiter.stage = Waiter::Stage::kAsking;
  }
  const metadata::ImagePtr image = environment_.image();
  if (StateOfSchemasTopic(*image) == metadata::SchemasTopicState::kWritable ||
      image->format_version == 0)
    return AskForEnd();
  const Instant deadline = scope_.Now() + kTopicRequestTimeout;
  environment_.confirmed_index(deadline, scope_.Guard([this, deadline](Result<Index> index) {
    index ? AwaitMetadata(*index, deadline) : EndRound({}, std::unexpected(index.error()));
  }));
}

void Follower::AwaitMetadata(Index index, Instant deadline) {
  if (environment_.image()->applied >= index) return AskForEnd();
  if (scope_.Now() >= deadline)
    return EndRound({}, Fail(ErrorCode::kUnavailable, "this broker's metadata is behind"));
  scope_.RunAfter(kMetadataPoll, [this, index, deadline] { AwaitMetadata(index, deadline); });
}

void Follower::AskForEnd() {
  // Records that are still to come may hold any schema.
  if (StateOfSchemasTopic(*environment_.image()) == metadata::SchemasTopicState::kRestoring)
    return EndRound({}, Fail(ErrorCode::kUnavailable, "the topic _schemas is being restored"));
  const History history = HistoryOf(*environment_.image());
  if (history == History{}) return EndRound(history, 0);
  environment_.jobs.Run([asker = asker_] { return asker->ConfirmedEnd(); },
                        [this, history](Result<std::int64_t> end) { EndRound(history, end); });
}

void Follower::EndRound(const History& history, const Result<std::int64_t>& end) {
  for (Waiter& waiter : waiters_) {
    if (waiter.stage != Waiter::Stage::kAsking) continue;
    waiter.stage = end ? Waiter::Stage::kReading : Waiter::Stage::kNew;
    waiter.history = history;
    waiter.end = end.value_or(0);
  }
  const auto go_on = [this, confirmed = end.has_value()] {
    round_open_ = false;
    if (confirmed && read_pause_) {
      scope_.Cancel(*read_pause_);
      Read();
    }
    Settle();
  };
  if (end) return scope_.Post(go_on);
  trouble_ = TroubleOf(end.error());
  scope_.RunAfter(kFailedRoundPause, go_on);
}

void Follower::Settle() {
  if (waiters_.empty()) return;
  const metadata::ImagePtr image = environment_.image();
  const History current = image ? HistoryOf(*image) : History{};
  const Instant now = scope_.Now();
  std::list<Waiter> served, late;
  for (auto next = waiters_.begin(); next != waiters_.end();) {
    const auto waiter = next++;
    const bool reads = waiter->stage == Waiter::Stage::kReading;
    if (reads && waiter->history != current) {
      waiter->stage = Waiter::Stage::kNew;
    } else if (reads && view_ && view_->history() == current && view_->end() >= waiter->end) {
      served.splice(served.end(), waiters_, waiter);
    } else if (now >= waiter->deadline) {
      late.splice(late.end(), waiters_, waiter);
    }
  }
  if (!round_open_ && std::ranges::count(waiters_, Waiter::Stage::kNew, &Waiter::stage) > 0)
    BeginRound();
  for (Waiter& waiter : served) waiter.done({});
  for (Waiter& waiter : late) {
    waiter.done(Fail(ErrorCode::kUnavailable,
                     trouble_.empty() ? "the topic _schemas is still being read" : trouble_));
  }
}

void Follower::WatchDeadlines() {
  scope_.RunAfter(kDeadlinePoll, [this] {
    Settle();
    watching_ = !waiters_.empty();
    if (watching_) WatchDeadlines();
  });
}

}  // namespace kronika::registry
