#include "broker/controller/controller_service.h"

#include <algorithm>
#include <utility>

#include "metadata/configs/live_configs.h"
#include "metadata/controller/brokers/departures.h"
#include "metadata/controller/hidden_topics.h"
#include "metadata/controller/tokens/token_changes.h"
#include "metadata/controller/voters.h"
#include "metadata/image/migration.h"
#include "metadata/image/wish.h"
#include "metadata/store/codec.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kReplacementsPerDecision = 200;
constexpr std::size_t kDeparturesAtOnce = 20;
constexpr std::size_t kRemovalsPerDecision = 200;
constexpr Duration kTokenSweepInterval = std::chrono::minutes(1);
// A broker that is started again is there sooner.
constexpr Duration kAwayAfter = std::chrono::seconds(30);

metadata::Records SweepTokens(DeletionGate* gate, metadata::ControllerView view) {
  if (view.image.delegation_tokens.empty() || gate == nullptr) return {};
  const auto permit = gate->Check();
  const auto now_ms = permit ? permit->now_ms() : std::nullopt;
  if (!now_ms) return {};
  view.wall_ms = *now_ms;
  return metadata::RemoveExpiredTokens(view, kRemovalsPerDecision);
}

}  // namespace

ControllerService::~ControllerService() {
  FailAll({ErrorCode::kShutdown, "the broker is stopping"});
}

bool ControllerService::leads() const {
  return group_ && group_->status().serving &&
         !metadata::NeedsMigration(*environment_.machine.image());
}

void ControllerService::Submit(Decide decide, Done<Index> done) {
  CheckOnLoop(scope_);
  if (!leads()) {
    return environment_.loop.Post([done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kNotLeader, "this broker is not the controller"));
    });
  }
  jobs_.push_back({std::move(decide), std::move(done)});
  Next();
}

// Which version a broker knows that is not live counts no more: it may come back with another
// program. Its journal stays what it was.
metadata::ControllerView ControllerService::View() const {
  CheckOnLoop(scope_);
  metadata::ControllerView view{.image = *environment_.machine.image(),
                                .live = Live(),
                                .settings = environment_.settings,
                                .entry_bytes_max = environment_.entry_bytes_max};
  view.away = liveness_.SilentFor(kAwayAfter, environment_.loop.Now());
  view.replaced = replaced_;
  view.topic_defaults = environment_.topic_defaults;
  view.names_bucket = environment_.names_bucket;
  view.logins = environment_.logins;
  view.wall_ms =
      environment_.agreed_wall_ms ? environment_.agreed_wall_ms() : environment_.loop.WallNowMs();
  if (group_)
    view.settings = metadata::SettingsInForce(view.image, group_->self().broker, view.settings);
  for (const BrokerId broker : view.live) {
    if (environment_.is_unfit && environment_.is_unfit(broker)) view.unfit.push_back(broker);
  }
  for (const auto& [broker, abilities] : abilities_) {
    view.batch_bytes_max[broker] = abilities.batch_bytes_max;
    if (std::ranges::find(view.live, broker) != view.live.end())
      view.known_versions[broker] = abilities.metadata_version;
  }
  return view;
}

void ControllerService::Next() {
  while (!in_flight_ && !jobs_.empty() && leads()) {
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    const metadata::ControllerView view = View();
    auto records = job.decide(view);
    if (!records) {
      AnswerWhenConfirmed(std::unexpected(records.error()), std::move(job.done));
      continue;
    }
    if (records->empty()) {
      AnswerWhenConfirmed(view.image.applied, std::move(job.done));
      continue;
    }
    auto index =
        group_->Propose(raft::EntryType::kData, Slice::CopyOf(metadata::EncodeRecords(*records)));
    if (!index) {
      // Busy while it hands over, too: nothing was proposed, and the next controller is asked
      // again.
      const bool again = index.error().code == ErrorCode::kBusy;
      job.done(Fail(again ? ErrorCode::kNotLeader : index.error().code, index.error().text));
      continue;
    }
    // A client's change holds a client's text: the audit log tells it, and escapes it.
    if (!std::holds_alternative<metadata::AskedBy>(records->front())) {
      for (const auto& record : *records)
        environment_.log.Debug("controller: {}", metadata::Describe(record));
    }
    in_flight_ = std::move(job.done);
    in_flight_index_ = *index;
  }
}

void ControllerService::AnswerWhenConfirmed(Result<Index> outcome, Done<Index> done) {
  const std::uint64_t number = ++last_unconfirmed_;
  unconfirmed_.emplace(number, std::move(done));
  group_->ReadIndex(
      scope_.Guard([this, number, outcome = std::move(outcome)](const Result<Index>& confirmed) {
        auto waiting = unconfirmed_.extract(number);
        if (waiting.empty()) return;
        if (confirmed) return waiting.mapped()(outcome);
        waiting.mapped()(Fail(ErrorCode::kNotLeader, "this broker is no longer the controller"));
      }));
}

void ControllerService::OnOutcome(const raft::Entry& entry, const Status& outcome) {
  if (!in_flight_ || entry.index != in_flight_index_) return;
  Done<Index> done = std::exchange(in_flight_, nullptr);
  if (entry.term != led_term_) {
    done(Fail(ErrorCode::kUnavailable,
              "the controller changed while the request was in progress; retry"));
  } else if (!outcome) {
    done(std::unexpected(outcome.error()));
  } else {
    done(entry.index);
  }
  // The image of this entry was shown while it was in flight.
  Next();
  ProposeNextStep();
}

Result<Quorum> ControllerService::DescribeQuorum() const {
  CheckOnLoop(scope_);
  if (!leads()) return Fail(ErrorCode::kNotLeader, "this broker is not the controller");
  const raft::NodeStatus& status = group_->status();
  Quorum out{.leader = status.self.broker, .term = status.term, .commit = status.commit};
  for (const raft::ReplicaStatus& replica : status.replicas) {
    const Duration behind = replica.ticks_since_caught_up * environment_.tick;
    out.members.push_back(
        {.broker = replica.id.broker,
         .voter = replica.voter,
         .heard = replica.active,
         .last = replica.match,
         .behind_ms = std::chrono::duration_cast<std::chrono::milliseconds>(behind).count()});
  }
  return out;
}

void ControllerService::ConfirmIndex(Callback<Index> done) {
  CheckOnLoop(scope_);
  if (!leads()) return done(Fail(ErrorCode::kNotLeader, "this broker is not the controller"));
  group_->ReadIndex(std::move(done));
}

void ControllerService::OnStatus(const raft::NodeStatus& status) {
  if (status.serving && status.term != led_term_) {
    led_term_ = status.term;
    liveness_.BeginLeading(environment_.machine.image()->RegisteredBrokers(),
                           environment_.loop.Now());
    ProposeNextStep();
  }
  if (status.role != raft::Role::kLeader || (led_term_.value != 0 && status.term != led_term_)) {
    led_term_ = Term{};
    FailAll({ErrorCode::kUnavailable, "this broker is no longer the controller"});
  }
}

void ControllerService::FailAll(const Error& error) {
  if (in_flight_) std::exchange(in_flight_, nullptr)(std::unexpected(error));
  std::deque<Job> jobs;
  std::swap(jobs, jobs_);
  Error untouched{ErrorCode::kNotLeader, error.text};
  for (auto& [number, done] : std::exchange(unconfirmed_, {})) done(std::unexpected(untouched));
  for (auto& job : jobs) job.done(std::unexpected(untouched));
}

void ControllerService::OnImage() {
  CheckOnLoop(scope_);
  Next();
  ProposeNextStep();
}

// The most urgent decision that no request asks for; nothing if none is due.
metadata::Records ControllerService::NextStep(const metadata::ControllerView& view) const {
  auto founding = metadata::FoundCluster(view.image, environment_.cluster, environment_.founders);
  if (!founding.empty()) {
    std::get<metadata::FormatVersionSet>(founding.back()).version = environment_.founding_version;
    const metadata::Records& first = environment_.first_records;
    founding.insert(founding.end(), first.begin(), first.end());
    return founding;
  }
  if (auto members = metadata::NextMetadataMembers(view)) return {std::move(*members)};
  if (auto removals = RemoveHiddenTopics(view); !removals.empty()) return removals;
  auto replacements = metadata::PlanReplacements(view.image, kReplacementsPerDecision);
  if (!replacements.empty()) return replacements;
  return metadata::PlanDepartures(view, kDeparturesAtOnce);
}

metadata::Records ControllerService::RemoveHiddenTopics(
    const metadata::ControllerView& view) const {
  if (view.image.hidden_names.empty() || environment_.gate == nullptr) return {};
  const auto permit = environment_.gate->Check();
  const auto now_ms = permit ? permit->now_ms() : std::nullopt;
  if (!now_ms) return {};
  metadata::Records out;
  for (const auto& topic : metadata::ExpiredTopics(view.image, *now_ms, kRemovalsPerDecision)) {
    environment_.log.Info(
        "permanently removed the deleted topic {}: its delete.topic.grace.ms has elapsed; its id "
        "was {}",
        topic->name, topic->id.ToString());
    out.emplace_back(metadata::RemovalOf(*topic));
  }
  return out;
}

// Release 0.5.0 would follow the migration, and lose its way back. One that is down is ignored.
void ControllerService::ProposeMigration() {
  for (const raft::ReplicaStatus& replica : group_->node().status().replicas) {
    if (replica.active && environment_.runs_older_release(replica.id.broker)) return;
  }
  const std::string records = metadata::EncodeRecords(metadata::MigrationRecords());
  const auto index = group_->Propose(raft::EntryType::kData, Slice::CopyOf(records));
  if (!index) return;  // ProposeNextStep() is called again
  in_flight_ = [](const Result<Index>&) {};
  in_flight_index_ = *index;
}

void ControllerService::ProposeNextStep() {
  if (!group_ || !group_->status().serving || in_flight_ || !jobs_.empty()) return;
  if (metadata::NeedsMigration(*environment_.machine.image())) return ProposeMigration();
  const metadata::ControllerView view = View();
  auto records = NextStep(view);
  if (const Instant now = environment_.loop.Now(); records.empty() && now >= next_token_sweep_) {
    records = SweepTokens(environment_.gate, view);
    if (records.empty()) next_token_sweep_ = now + kTokenSweepInterval;
  }
  if (records.empty()) return;
  Submit(
      [records](const metadata::ControllerView&) -> Result<metadata::Records> { return records; },
      [this](Result<Index> done) {
        if (!done)
          environment_.log.Warn(
              "controller: a background metadata update failed: {}; the active controller retries "
              "it",
              done.error().Describe());
      });
}

void ControllerService::PursueOwnWish(int lag_ticks_max) {
  const auto& members = environment_.machine.image()->metadata_group;
  if (!leads() || !members.wish) return;
  auto step = metadata::NextWishStep(members, group_->node().status(), lag_ticks_max);
  if (step.propose) IgnoreError(group_->ProposeMembership(std::move(*step.propose)), "asked again");
  if (!step.done) return;
  Submit(
      [wish = members.wish->metadata_index](
          const metadata::ControllerView& view) -> Result<metadata::Records> {
        return metadata::ConfirmMembership(view.image, kMetadataGroup, wish);
      },
      [](Result<Index>) {});
}

}  // namespace kronika::broker
