// See link_service.h.
#include "services/mirror/link_service.h"

#include <array>
#include <utility>

#include "broker/mirror/mirrors.h"
#include "broker/node/broker.h"
#include "broker/rpc/peer_calls.h"
#include "metadata/controller/mirrors/mirror_changes.h"
#include "services/mirror/control/promotion.h"
#include "services/mirror/link_target.h"
#include "services/mirror/source_profile.h"

namespace kronika::mirror {
namespace {

constexpr std::array kLinkApis = {kafka::ApiKey::kApiVersions,
                                  kafka::ApiKey::kMetadata,
                                  kafka::ApiKey::kListOffsets,
                                  kafka::ApiKey::kDeleteRecords,
                                  kafka::ApiKey::kFindCoordinator,
                                  kafka::ApiKey::kListGroups,
                                  kafka::ApiKey::kOffsetFetch,
                                  kafka::ApiKey::kOffsetCommit,
                                  kafka::ApiKey::kDescribeShareGroupOffsets,
                                  kafka::ApiKey::kAlterShareGroupOffsets,
                                  kafka::ApiKey::kIncrementalAlterConfigs,
                                  kafka::ApiKey::kDescribeProducers,
                                  kafka::ApiKey::kListTransactions,
                                  kafka::ApiKey::kDescribeTransactions,
                                  kafka::ApiKey::kInitProducerId};
constexpr host::ServiceSpec kLinkSpec{.name = "mirror-link", .threads = 4, .apis = kLinkApis};

constexpr Duration kLinkPoll = std::chrono::milliseconds(500);
constexpr Duration kRoundInterval = std::chrono::seconds(2);
constexpr int kPausePerRound = 4;
constexpr Duration kPauseAfterProblemMax = std::chrono::seconds(10);
constexpr Duration kPromotionGrace = std::chrono::seconds(15);
constexpr std::int32_t kPromotionTimeoutMsMax = 600'000;

std::vector<std::string> ShortenLinkTexts(std::vector<std::string> texts, std::size_t count_max) {
  if (texts.size() <= count_max) return texts;
  const std::size_t more = texts.size() - count_max;
  texts.resize(count_max);
  texts.push_back(fmt::format("and {} more", more));
  return texts;
}

broker::admin::HttpAnswer PromotionAnswer(const Result<Slice>& response) {
  if (response)
    return {.content_type = "application/octet-stream", .body = std::string(response->text())};
  const ErrorCode code = response.error().code;
  int status = 503;
  if (code == ErrorCode::kInvalidArgument || code == ErrorCode::kCorruption) status = 400;
  if (code == ErrorCode::kDenied) status = 403;
  if (code == ErrorCode::kNotFound) status = 404;
  if (code == ErrorCode::kUnsupported) status = 409;
  return {.status = status, .body = response.error().Describe() + "\n"};
}

}  // namespace

// One link's connections and memory; used by one job at a time.
class LinkService::Worker {
 public:
  Worker(const Parts& parts, const host::LoopBridge& bridge, client::ClientOptions local,
         const Uuid& link)
      : profiles_dir_(parts.profiles_dir),
        id_(link),
        target_(parts.broker, bridge, LinkTarget::Role::kController),
        local_(std::move(local)) {}

  broker::LinkProgress RunRound() {
    constexpr std::size_t kTextsMax = 20;
    std::vector<std::string> problems, notes;
    Status done = Prepare();
    if (done) {
      control::Session session{link_, *source_, local_, target_};
      done = rounds_.Run(session);
      problems = std::move(session.problems);
      notes = std::move(session.notes);
    }
    if (!done) {
      source_.reset();  // the next round reads the profile again
      const bool active = link_.state == metadata::LinkState::kActive;
      (active ? problems : notes)
          .push_back(
              (active ? "cannot read the source: " : "cannot check the source for late records: ") +
              done.error().Describe());
    }
    // Any election can spoil one round.
    if (!std::exchange(had_problems_, !problems.empty())) problems.clear();
    broker::LinkProgress out = rounds_.Progress(client::WallMilliseconds());
    std::ranges::move(ShortenLinkTexts(std::move(problems), kTextsMax),
                      std::back_inserter(out.problems));
    std::ranges::move(ShortenLinkTexts(std::move(notes), kTextsMax), std::back_inserter(out.notes));
    return out;
  }

  // Also on the loop, between jobs.
  bool had_problems() const { return had_problems_; }

  Result<broker::PromotionResponse> Promote(const Order& order, client::Moment deadline) {
    constexpr std::size_t kNotesMax = 200;
    KRONIKA_TRY(Prepare());
    control::Session session{link_, *source_, local_, target_};
    auto out = control::Promote(session, rounds_, order.caller, order.request, deadline);
    if (out) out->notes = ShortenLinkTexts(std::move(out->notes), kNotesMax);
    if (!out || !out->refusals.empty()) source_.reset();
    return out;
  }

 private:
  Status Prepare() {
    KRONIKA_ASSIGN(const auto image, target_.Image());
    const metadata::MirrorLink* link = FindMirrorLink(*image, id_);
    if (link == nullptr) return Fail(ErrorCode::kNotFound, "the mirror link was deleted");
    link_ = *link;
    IgnoreError(local_.DescribeBrokers(), "it only refreshes the brokers' addresses");
    if (source_) return {};
    KRONIKA_ASSIGN(auto options, SourceOptions(profiles_dir_, link_));
    source_.emplace(std::move(options));
    return {};
  }

  const std::string profiles_dir_;
  const Uuid id_;
  metadata::MirrorLink link_;
  LinkTarget target_;
  client::Cluster local_;
  std::optional<client::Cluster> source_;
  control::Rounds rounds_;
  bool had_problems_ = false;
};

LinkService::LinkService(const host::Environment& environment, Parts parts)
    : Service(kLinkSpec, environment), parts_(std::move(parts)), scope_(environment.loop) {}

void LinkService::Start() {
  running_ = true;
  broker::rpc::PromoteMirror::Serve(
      parts_.broker.groups().calls(),
      scope_.Guard([this](BrokerId, const Slice& payload, Done<Slice> done) {
        auto order = broker::DecodePayload<Order>(payload.bytes());
        if (!order) return done(std::unexpected(order.error()));
        QueuePromotion(std::move(*order), std::move(done));
      }));
  scope_.Post([this] { Poll(); });
}

void LinkService::Stop() {
  running_ = false;
  scope_.End();
  bridge().Close();
  for (auto& [id, link] : std::exchange(links_, {})) {
    if (link.promoted)
      link.promoted(Fail(ErrorCode::kUnavailable, "the controller is shutting down; retry"));
  }
}

void LinkService::Poll() {
  scope_.RunAfter(kLinkPoll, [this] { Poll(); });
  const metadata::ImagePtr image = parts_.broker.Image();
  const bool controls = image && CheckControlsLinks(parts_.broker);
  std::erase_if(links_, [&](const auto& each) {
    return !each.second.busy && (!controls || FindMirrorLink(*image, each.first) == nullptr);
  });
  if (!controls || !parts_.broker.MetadataIsFresh()) return;
  image->mirror_links.ForEach([&](const Uuid& id, const auto& settings) {
    const Link& link = LinkOf(id);
    if (!link.busy && scope_.Now() >= link.round_due) StartRound(id, settings->name);
  });
}

LinkService::Link& LinkService::LinkOf(const Uuid& id) {
  Link& link = links_[id];
  if (link.worker) return link;
  const metadata::Listener& listener = parts_.broker.config().self.listeners.front();
  client::ClientOptions local{.brokers = {listener.address},
                              .relay = RelayAs(metadata::TheCluster(), listener.name)};
  link.worker = std::make_shared<Worker>(parts_, bridge(), std::move(local), id);
  return link;
}

void LinkService::StartRound(const Uuid& id, const std::string& name) {
  links_.at(id).busy = true;
  auto done = [this, id, name, began = scope_.Now()](broker::LinkProgress progress) {
    Link& link = links_.at(id);
    link.busy = false;
    Duration pause = kPausePerRound * (scope_.Now() - began);
    if (link.worker->had_problems()) pause = std::min(pause, kPauseAfterProblemMax);
    link.round_due = std::max(began + kRoundInterval, scope_.Now() + pause);
    for (const std::string& problem : progress.problems) {
      if (std::ranges::count(link.problems, problem) == 0)
        parts_.log.Warn("mirror link {}: {}", name, problem);
    }
    link.problems = progress.problems;
    parts_.broker.mirrors()->SetProgress(id, std::move(progress));
    if (link.promoted) StartPromotion(id);
  };
  Submit([worker = links_.at(id).worker] { return worker->RunRound(); },
         scope_.Guard(std::move(done)));
}

std::optional<broker::admin::HttpAnswer> LinkService::Answer(
    const broker::admin::HttpRequest& request) {
  if (request.method != "POST" || request.path() != "/v1/mirror/promote") return std::nullopt;
  auto asked = broker::ReadPayload<broker::PromotionRequest>(AsBytes(request.body),
                                                             "malformed promotion request");
  if (!asked) return PromotionAnswer(std::unexpected(asked.error()));
  if (asked->quiet_ms < 0 || asked->quiet_ms >= asked->timeout_ms ||
      asked->timeout_ms > kPromotionTimeoutMsMax) {
    return PromotionAnswer(Fail(
        ErrorCode::kInvalidArgument,
        fmt::format("--wait-ms must be above --quiet-ms and at most {}", kPromotionTimeoutMsMax)));
  }
  if (!running_)
    return PromotionAnswer(
        Fail(ErrorCode::kUnavailable, "the broker is starting or stopping; retry"));
  auto later = [this,
                order = Order{request.caller, std::move(*asked)}](broker::admin::Responder tell) {
    Forward(order, [tell = std::move(tell)](const Result<Slice>& response) {
      tell(PromotionAnswer(response));
    });
  };
  return broker::admin::HttpAnswer{.later = scope_.Guard(std::move(later))};
}

void LinkService::Forward(Order order, Callback<Slice> done) {
  if (CheckControlsLinks(parts_.broker)) return QueuePromotion(std::move(order), std::move(done));
  const BrokerId controller = parts_.broker.ControllerId();
  if (controller == kNoBroker)
    return done(Fail(ErrorCode::kUnavailable, "the cluster has no controller; retry"));
  const Duration timeout = std::chrono::milliseconds(order.request.timeout_ms) + kPromotionGrace;
  broker::rpc::PromoteMirror::Send(parts_.broker.groups().calls(), controller,
                                   broker::ToPayload(order), timeout, std::move(done));
}

void LinkService::QueuePromotion(Order order, Callback<Slice> done) {
  if (const Status controls = CheckControlsLinks(parts_.broker); !controls)
    return done(std::unexpected(controls.error()));
  const metadata::ImagePtr image = parts_.broker.Image();
  const metadata::MirrorLink* found = FindMirrorLink(*image, order.request.link);
  if (found == nullptr) {
    return done(Fail(ErrorCode::kNotFound,
                     fmt::format("there is no mirror link {:?}; `kronika mirror status` lists them",
                                 order.request.link)));
  }
  Link& link = LinkOf(found->id);
  if (link.promoted)
    return done(Fail(ErrorCode::kBusy, "another promotion of this link is in progress; retry"));
  link.deadline = client::Now() + client::Milliseconds(order.request.timeout_ms);
  link.order = std::move(order);
  link.promoted = std::move(done);
  if (!link.busy) StartPromotion(found->id);
}

void LinkService::StartPromotion(const Uuid& id) {
  Link& link = links_.at(id);
  link.busy = true;
  Submit([worker = link.worker, order = link.order,
          deadline = link.deadline] { return worker->Promote(order, deadline); },
         scope_.Guard([this, id](const Result<broker::PromotionResponse>& response) {
           links_.at(id).busy = false;
           Done<Slice> done = std::exchange(links_.at(id).promoted, nullptr);
           if (!response) return done(std::unexpected(response.error()));
           done(broker::ToPayload(*response));
         }));
}

}  // namespace kronika::mirror
