// See broker_source.h; the metrics are in broker_metrics.cc.
#include "broker/node/broker_source.h"

#include <utility>

#include "base/steps.h"
#include "broker/admin/broker_list.h"
#include "broker/admin/check_answers.h"
#include "broker/admin/metrics/partition_walk.h"
#include "broker/admin/state_report.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/mirror/changes.h"
#include "broker/model/audit_log.h"
#include "broker/node/status_lists.h"
#include "broker/node/stop_check.h"
#include "broker/recovery/survivor.h"
#include "broker/rpc/operations.h"
#include "metadata/controller/broker_states.h"
#include "metadata/identity/founding_advice.h"
#include "proto/controller.pb.h"

namespace kronika::broker {
namespace {

// Longer than the controller looks for whoever asks to join.
constexpr Duration kPatience = std::chrono::seconds(10);
// Enough for an election.
constexpr Duration kQuorumPatience = std::chrono::seconds(5);

// 409: it is not to be done; 503: it may be asked again.
admin::HttpAnswer Refusal(const Error& error) {
  if (error.code == ErrorCode::kDenied) return {.status = 403, .body = error.text + "\n"};
  const bool refused = error.code == ErrorCode::kNotFound ||
                       error.code == ErrorCode::kInvalidArgument ||
                       error.code == ErrorCode::kUnsupported;
  return {.status = refused ? 409 : 503, .body = error.text + "\n"};
}

// A line, or nothing.
std::string AdviceAfter(metadata::StateChange change, const metadata::Image& image) {
  if (change != metadata::StateChange::kDecommission) return {};
  std::size_t stay = 0;
  image.brokers.ForEach([&](BrokerId, const metadata::Broker& broker) {
    stay += metadata::TakesReplicas(broker) ? 1 : 0;
  });
  if (stay == 1) return metadata::AdviceOnOne() + "\n";
  return stay == 2 ? metadata::AdviceOnTwo() + "\n" : "";
}

std::vector<admin::BrokerEntry> EntriesOf(const BrokerList& list, Broker& broker) {
  auto brokers = list.Entries(*broker.Image(), broker.leadership());
  if (broker.ControllerId() != kNoBroker) return brokers;
  // Nobody tells who is alive: what this broker hears itself has to do.
  const BrokerId self = broker.config().self.broker;
  for (auto& other : brokers) {
    other.alive = other.id == self ||
                  broker.groups().peers().HeardWithin(other.id, metadata::Liveness::kLimit);
  }
  return brokers;
}

// 100,000 partitions take about 15 MB.
constexpr std::size_t kPlanBytesMax = std::size_t{512} << 20;

// 409: it is not to be done; 503: it may be asked again.
admin::HttpAnswer AnswerOf(const Status& outcome) {
  if (outcome) return {.body = "ok\n"};
  const int status = outcome.error().code == ErrorCode::kBusy ? 503 : 409;
  return {.status = status, .body = outcome.error().text + "\n"};
}

Status TakePart(std::string& plan, const admin::RecoveryRequest& request, bool held) {
  if (!held)
    return Fail(ErrorCode::kInvalidArgument,
                "this broker is not quarantined for recovery: run `kronika cluster recover` again");
  if (request.position == 0) plan.clear();
  if (request.position != plan.size() || plan.size() + request.bytes.size() > kPlanBytesMax)
    return Fail(
        ErrorCode::kInvalidArgument,
        "the recovery plan is too large, or its parts arrived out of order, so it was not applied");
  plan += request.bytes;
  return {};
}

void PreviewClaim(Broker& broker, const admin::Tell& tell) {
  broker.bucket_parts().claim->Preview([tell](const Result<std::string>& lines) {
    tell(lines ? admin::HttpAnswer{.body = *lines}
               : admin::HttpAnswer{.status = 503, .body = lines.error().Describe() + "\n"});
  });
}

void RunClaim(Broker& broker, const admin::StorageRequest& asked, const metadata::Caller& caller,
              const admin::Tell& tell) {
  auto commit = [&broker, caller](const metadata::BucketClaimed& claim, Done<void> done) {
    wire::ClaimBucket request;
    request.set_records(metadata::EncodeRecords({claim}));
    broker.admin().Call<op::ClaimBucket>(
        caller, request, broker.loop().Now() + kPatience,
        [done = std::move(done)](const Result<Nothing>& committed) mutable {
          done(committed ? Status() : std::unexpected(committed.error()));
        });
  };
  const BucketClaim::Options options{
      .own_only = asked.step == admin::StorageRequest::Step::kClaimOwn,
      .without_marks = asked.without_marks};
  broker.bucket_parts().claim->Run(options, commit, [tell](const Status& claimed) {
    tell(claimed ? admin::HttpAnswer{.body = "ok\n"} : Refusal(claimed.error()));
  });
}

}  // namespace

admin::Readiness BrokerSource::Ready() const {
  if (stopping_) return {.ready = false, .reason = "stopping"};
  if (!running()) return {.ready = false, .reason = "recovering from disk"};
  if (std::string reason = broker_->readiness().NotReadyReason(); !reason.empty())
    return {.ready = false, .reason = std::move(reason)};
  if (server_ == nullptr || !server_->serving())
    return {.ready = false, .reason = "the listeners are not open yet"};
  if (std::string reason = broker_->readiness().AwaitedLeader(); !reason.empty())
    return {.ready = false, .reason = std::move(reason)};
  return {.ready = true, .reason = broker_->readiness().UnreachedPeers()};
}

admin::Readiness BrokerSource::CaughtUp() const {
  // From then on only its own state counts, and not a quorum that others have ended.
  const bool settled = catch_up_ && catch_up_->awaited().empty() && !stopping_ &&
                       !broker_->decommissioned() && broker_->survivor().WhyHeld().empty() &&
                       !broker_->fitness().own().Hangs();
  if (settled) return {.ready = true};
  if (admin::Readiness now = Ready(); !now.ready) return now;
  if (!catch_up_) {
    catch_up_.emplace(CatchUpWait::Environment{broker_->loop(), broker_->groups().calls(),
                                               broker_->leadership(), broker_->replicas(), id_,
                                               [this] { return broker_->Image(); }});
  }
  return {.ready = catch_up_->awaited().empty(), .reason = catch_up_->awaited()};
}

admin::HttpAnswer BrokerSource::CanStop(BrokerId broker, admin::BodyFormat format,
                                        const metadata::Caller& caller) const {
  if (const admin::Readiness now = Ready(); !now.ready)
    return {.status = 503, .body = "this broker is not ready: " + now.reason + "\n"};
  if (!broker_->Image()->FindBroker(broker)) {
    return {
        .status = 404,
        .body = fmt::format("there is no broker {}; see `kronika broker list`\n", broker.value)};
  }
  return {.later = [this, broker, format, caller](admin::Tell tell) {
    broker_->admin().Call<op::DescribeQuorum>(
        caller, {}, broker_->loop().Now() + kQuorumPatience,
        [this, broker, format, owner = answering_.watch(),
         tell = std::move(tell)](Result<Quorum> quorum) {
          if (owner.ended()) return;
          if (!quorum) return tell(Refusal(quorum.error()));
          admin::AnswerInSteps(broker_->loop(), owner, "/v1/brokers/N/can-stop",
                               std::make_shared<StopCheck>(*broker_, broker, *quorum, format))
              .later(tell);
        });
  }};
}

admin::BrokerStatus BrokerSource::Overview() const {
  admin::BrokerStatus out{.broker = {.id = id_, .version = version_, .state = "starting"}};
  if (stopping_) out.broker.state = "stopping";
  if (!running()) return out;
  if (!stopping_) out.broker.state = broker_->decommissioned() ? "decommissioned" : "running";
  const auto image = broker_->Image();
  out.broker.directory = broker_->config().self.directory;
  out.broker.cluster = image->cluster;
  out.generation = image->generation;
  out.metadata_version = image->format_version;
  for (const BrokerId id : image->RegisteredBrokers()) {
    if (id == id_ || broker_->leadership().IsLive(id)) out.brokers.push_back(id);
  }
  out.controller = broker_->ControllerId();
  const wal::JournalStatus journal = broker_->journal().status();
  out.journal = {.io = journal_io_,
                 .commits = journal.commits,
                 .bytes_written = journal.bytes_written,
                 .files = journal.files,
                 .files_free = journal.files_free,
                 .files_recycled = journal.files_recycled,
                 .bytes_unreleased = journal.bytes_unreleased};
  const auto& checkpoints = broker_->checkpointer().counters();
  out.checkpoints = {.completed = checkpoints.completed, .given_up = checkpoints.given_up};
  out.catching_up = broker_->groups().snapshots().CatchUps();
  for (const auto& peer : broker_->groups().peers().All()) {
    out.peers.push_back({.id = peer.id,
                         .connected = peer.connected,
                         .last_beat_ms = peer.last_beat_ms,
                         .frames_in = peer.counters.frames_in,
                         .frames_out = peer.counters.frames_out,
                         .undecodable = peer.counters.undecodable,
                         .damaged = peer.counters.damaged,
                         .misdirected = peer.counters.misdirected,
                         .not_yet = peer.counters.not_yet,
                         .address = peer.reach.address,
                         .problem = peer.reach.problem});
  }
  return out;
}

admin::HttpAnswer BrokerSource::Describe(const admin::StatusQuery& query) const {
  admin::BrokerStatus status = Overview();
  if (!running()) return admin::StatusAnswer(status, query);
  if (query.Wants("set_aside")) status.set_aside = States(SetAside(*broker_->Image()));
  return admin::AnswerInSteps(broker_->loop(), answering_.watch(), "/v1/status",
                              std::make_shared<StatusLists>(*broker_, query, std::move(status)));
}

admin::HttpAnswer BrokerSource::FoundingText() const {
  if (!running()) return {.status = 503, .body = "this broker is still starting; retry shortly\n"};
  const auto text = metadata::FoundingTextOf(*broker_->Image());
  if (!text) return {.status = 503, .body = text.error().text + "\n"};
  return {.body = metadata::PrintFoundingText(*text)};
}

void BrokerSource::Brokers(Callback<std::vector<admin::BrokerEntry>> done) const {
  if (!running())
    return done(Fail(ErrorCode::kUnavailable, "this broker is still starting; retry shortly"));
  if (broker_->decommissioned()) {
    return done(
        Fail(ErrorCode::kUnavailable,
             "this broker was decommissioned and no longer receives metadata: use another broker"));
  }
  RunInSteps(broker_->loop(), answering_.watch(), "/v1/brokers",
             [&broker = *broker_, walk = PartitionWalk(*broker_->Image()), list = BrokerList(),
              done = std::move(done)]() mutable {
               const auto count = [&](const metadata::TopicPtr& topic, SomePartitions partitions) {
                 list.Count(*topic, partitions, broker.leadership());
               };
               if (!walk.Step(*broker.Image(), count)) return false;
               done(EntriesOf(list, broker));
               return true;
             });
}

admin::HttpAnswer BrokerSource::AddBroker(const AdditionRequest& request,
                                          const metadata::Caller& caller) const {
  if (!running()) return {.status = 503, .body = "this broker is still starting; retry shortly\n"};
  return {.later = [this, request, caller](admin::Tell tell) {
    broker_->admin().Call<op::AddBroker>(
        caller, request, broker_->loop().Now() + kPatience,
        [tell = std::move(tell)](Result<AdditionOutcome> outcome) {
          if (outcome) {
            return tell({.body = (outcome->was_there ? "known " : "added ") +
                                 outcome->directory.ToString() + "\n"});
          }
          tell(Refusal(outcome.error()));
        });
  }};
}

std::vector<admin::StateSummary> BrokerSource::States(const std::vector<BrokerId>& brokers) const {
  const auto image = broker_->Image();
  const auto bytes_here = [this](GroupId group) -> std::uint64_t {
    const auto* replica = broker_->replicas().FindGroup(group);
    return replica ? replica->LogBytes() : 0;
  };
  auto out = DescribeStates({*image, broker_->leadership(), bytes_here}, brokers);
  // Its metadata ends before the record that says so.
  for (auto& each : out) {
    if (each.id == id_ && broker_->decommissioned())
      each = {.id = id_, .state = std::string(NameOf(metadata::BrokerState::kGone))};
  }
  return out;
}

std::optional<admin::StateSummary> BrokerSource::StateOf(BrokerId broker) const {
  if (!running()) return std::nullopt;
  // Until the listeners open, the image may be passing through states that are long over.
  const bool current = server_ != nullptr && server_->serving();
  if (!current && !broker_->decommissioned()) return std::nullopt;
  auto states = States({broker});
  return states.empty() ? std::nullopt : std::optional(std::move(states.front()));
}

admin::HttpAnswer BrokerSource::ChangeState(const StateRequest& request,
                                            const metadata::Caller& caller) const {
  if (!running()) return {.status = 503, .body = "this broker is still starting; retry shortly\n"};
  return {.later = [this, request, caller](admin::Tell tell) {
    broker_->admin().Call<op::ChangeState>(
        caller, request, broker_->loop().Now() + kPatience,
        [this, request, tell = std::move(tell)](Result<Nothing> done) {
          if (!done) return tell(Refusal(done.error()));
          tell({.body = "ok\n" + AdviceAfter(request.change, *broker_->Image())});
        });
  }};
}

admin::HttpAnswer BrokerSource::ReplaceBroker(const ReplacementRequest& request,
                                              const metadata::Caller& caller) const {
  if (!running()) return {.status = 503, .body = "this broker is still starting; retry shortly\n"};
  return {.later = [this, request, caller](admin::Tell tell) {
    broker_->admin().Call<op::ReplaceLostBroker>(
        caller, request, broker_->loop().Now() + kPatience,
        [tell = std::move(tell)](Result<Nothing> answer) {
          const bool repeated = !answer && answer.error().code == ErrorCode::kAlreadyExists;
          if (repeated) return tell({.body = "ok\nwas so before\n"});
          if (answer) return tell({.body = "ok\n"});
          if (answer.error().code == ErrorCode::kUnsupported) {
            return tell({.status = 409,
                         .body = "the controller runs a release that does not check whether the "
                                 "broker to replace is alive: upgrade every broker first\n"});
          }
          tell(Refusal(answer.error()));
        });
  }};
}

admin::HttpAnswer BrokerSource::Check(const admin::CheckRequest& request) const {
  if (!running() || stopping_)
    return {.status = 503, .body = "this broker is starting or stopping; retry later\n"};
  return AnswerCheck(request, *broker_->scrub(), broker_->leadership(), answering_.watch());
}

admin::HttpAnswer BrokerSource::Balance(const admin::BalanceRequest& request,
                                        const metadata::Caller& caller) const {
  if (!running()) return {.status = 503, .body = "this broker is still starting; retry shortly\n"};
  return {.later = [this, request, caller](const admin::Tell& tell) {
    const Instant deadline = broker_->loop().Now() + kPatience;
    const auto changed = [tell](const Result<Nothing>& done) {
      tell(done ? admin::HttpAnswer{.body = "ok\n"} : Refusal(done.error()));
    };
    if (request.step == admin::BalanceRequest::Step::kSetMode) {
      wire::SetBalanceMode change;
      change.set_mode(request.name);
      return broker_->admin().Call<op::SetBalanceMode>(caller, change, deadline, changed);
    }
    if (request.step == admin::BalanceRequest::Step::kRelease) {
      wire::ReleasePins change;
      change.set_topic(request.name);
      change.set_partition(request.partition);
      return broker_->admin().Call<op::ReleasePins>(caller, change, deadline, changed);
    }
    broker_->admin().Call<op::DescribeBalance>(
        caller, {}, deadline, [tell](const Result<wire::BalanceText>& text) {
          tell(text ? admin::HttpAnswer{.body = text->lines()} : Refusal(text.error()));
        });
  }};
}

admin::HttpAnswer BrokerSource::Storage(const admin::StorageRequest& request,
                                        const metadata::Caller& caller) const {
  if (!running() || stopping_ || broker_->decommissioned())
    return {.status = 503, .body = "this broker is starting, stopping or decommissioned\n"};
  return {.later = [&broker = *broker_, request, caller](const admin::Tell& tell) {
    broker.bucket_parts().reports.Collect(
        [&broker, request, caller, tell](const StorageReports::Collected& all) {
          if (request.step == admin::StorageRequest::Step::kStatus)
            return tell({.body = all.lines});
          if (!all.obstacle.empty()) return tell({.status = 409, .body = all.obstacle + "\n"});
          if (request.step == admin::StorageRequest::Step::kPreviewClaim)
            return PreviewClaim(broker, tell);
          RunClaim(broker, request, caller, tell);
        });
  }};
}

admin::HttpAnswer BrokerSource::ChangeMirrors(std::string_view records,
                                              const metadata::Caller& caller) const {
  auto decoded = metadata::DecodeRecords(AsBytes(records));
  if (!decoded || decoded->empty())
    return {.status = 400, .body = "invalid request: use `kronika mirror` of this release\n"};
  if (!running() || stopping_ || broker_->decommissioned())
    return {.status = 503, .body = "this broker is starting, stopping or decommissioned\n"};
  return {
      .later = [&self = *broker_, wanted = std::move(*decoded), caller](const admin::Tell& tell) {
        auto respond = [tell](const Status& changed) {
          if (changed) return tell({});
          admin::HttpAnswer refusal = Refusal(changed.error());
          if (changed.error().code == ErrorCode::kNotFound) refusal.status = 404;
          if (changed.error().code == ErrorCode::kAlreadyExists) refusal.status = 409;
          tell(std::move(refusal));
        };
        broker::ChangeMirrors(self.admin(), caller, wanted, self.loop().Now() + kPatience, respond);
      }};
}

admin::HttpAnswer BrokerSource::Recover(const admin::RecoveryRequest& request,
                                        const metadata::Caller& caller) const {
  if (!running() || stopping_)
    return {.status = 503, .body = "this broker is starting or stopping; retry later\n"};
  Survivor& survivor = broker_->survivor();
  const auto later = [&](std::string_view what, auto start) -> admin::HttpAnswer {
    broker_->audit().Write(
        AuditEvent::kChange,
        {{"principal", caller.principal}, {"address", caller.address}, {"change", what}});
    return {.later = [start](admin::Tell tell) {
      start([tell = std::move(tell)](const Status& outcome) { tell(AnswerOf(outcome)); });
    }};
  };
  switch (request.step) {
    case admin::RecoveryRequest::Step::kSurvey:
      return {.content_type = "application/octet-stream",
              .body = EncodeSurvey(survivor.Describe())};
    case admin::RecoveryRequest::Step::kHold:
      return later("asked to hold this broker",
                   [&survivor, generation = request.generation](Done<void> done) {
                     survivor.HoldFor(generation, std::move(done));
                   });
    case admin::RecoveryRequest::Step::kPlan:
      return AnswerOf(TakePart(plan_, request, !survivor.WhyHeld().empty()));
    case admin::RecoveryRequest::Step::kBegin: {
      if (plan_.empty())
        return {.status = 409, .body = "no recovery plan was uploaded to this broker\n"};
      const auto first = DecodeImage(AsBytes(std::exchange(plan_, {})));
      if (!first) return AnswerOf(std::unexpected(first.error()));
      return later("asked to begin a generation", [&survivor, first = *first](Done<void> done) {
        survivor.Begin(first, std::move(done));
      });
    }
  }
  std::unreachable();
}

}  // namespace kronika::broker
