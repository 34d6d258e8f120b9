// See surveyor.h.
#include "services/surveyor/surveyor.h"

#include <array>
#include <bit>
#include <ranges>
#include <utility>

#include "base/text/name_list.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/node/broker.h"
#include "broker/tiering/bucket_owner.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/schemas_topic.h"
#include "services/backup/bucket/known_surveys.h"
#include "services/surveyor/claim_preview.h"
#include "services/surveyor/gathering.h"
#include "services/surveyor/image_survey.h"

namespace kronika::surveyor {
namespace {

using backup::StoredSurvey;
using kafka::ApiKey;

// It acts as a super user, so it gets only APIs that read.
constexpr std::array kSurveyorApis = {host::kBrokerQueries,     ApiKey::kApiVersions,
                                      ApiKey::kMetadata,        ApiKey::kListOffsets,
                                      ApiKey::kFindCoordinator, ApiKey::kListGroups,
                                      ApiKey::kOffsetFetch,     ApiKey::kDescribeShareGroupOffsets};
constexpr host::ServiceSpec kSurveyorSpec{.name = "surveyor", .threads = 1, .apis = kSurveyorApis};

constexpr broker::admin::MetricFamily kSurveyAge{
    "kronika_storage_survey_age_seconds", broker::admin::MetricType::kGauge,
    "On the controller: time since the metadata backup (survey) in the bucket was last complete "
    "and up to date."};
constexpr broker::admin::MetricFamily kSurveyOverdue{
    "kronika_storage_survey_overdue", broker::admin::MetricType::kGauge,
    "1 if the metadata backup (survey) is older than three backup intervals."};

constexpr Duration kLookInterval = std::chrono::seconds(1);
constexpr client::Milliseconds kAnswerTime{5000};
// After a round that failed. It doubles with each further one.
constexpr Duration kSurveyRetry = std::chrono::seconds(5);
constexpr std::uint64_t kSurveyRetriesMax = 4;
constexpr int kPausePerGathering = 4;
// An unchanged survey is uploaded this often, so that a restore can tell how long its cluster
// lived.
constexpr std::int64_t kUnchangedMsMax = 600'000;
// After a longer pause, another broker has probably been the controller.
constexpr std::chrono::hours kKnownSurveysAgeMax{6};

bool IsController(const broker::Broker& broker) {
  return broker.ControllerId() == broker.config().self.broker;
}

bool MaySurvey(broker::Broker& broker) {
  return IsController(broker) && broker.MetadataIsFresh() && broker.bucket_parts().owner &&
         broker.bucket_parts().owner->MayUpload();
}

// The broker's store, for the surveyor's thread. kFenced: its owner forbids the change.
class OwnedBucket final : public backup::Bucket {
 public:
  OwnedBucket(const Surveyor::Parts& parts, const host::LoopBridge& bridge)
      : broker_(parts.broker),
        objects_(*parts.objects),
        bridge_(bridge),
        location_(objects_.location()) {}

  Status Put(const std::string& key, Slices body) override {
    return bridge_.Call<void>([this, key, body](Done<void> done) {
      if (!MaySurvey(broker_))
        return done(Fail(ErrorCode::kFenced,
                         "this broker is no longer the active controller, or may not upload to the "
                         "bucket; see `kronika storage status`"));
      objects_.Put(key, body, std::move(done));
    });
  }
  Status Delete(const std::string& key) override {
    return bridge_.Call<void>([this, key](Done<void> done) {
      if (!MaySurvey(broker_) || !broker_.bucket_parts().owner->MayDelete(broker_.config().cluster))
        return done(Fail(
            ErrorCode::kFenced,
            "this broker may not delete objects from the bucket; see `kronika storage status`"));
      objects_.Delete(key, std::move(done));
    });
  }
  Result<Slice> Get(const std::string& key, ByteRange range) const override {
    return bridge_.Call<Slice>(
        [this, key, range](Done<Slice> done) { objects_.Get(key, range, std::move(done)); });
  }
  Result<ObjectPage> List(const ListRequest& request) const override {
    return bridge_.Call<ObjectPage>(
        [this, request](Done<ObjectPage> done) { objects_.List(request, std::move(done)); });
  }
  std::string location() const override { return location_; }

 private:
  broker::Broker& broker_;
  ObjectStore& objects_;
  const host::LoopBridge& bridge_;
  const std::string location_;
};

Status CheckNothingStale(const StoredSurvey& survey) {
  std::vector<std::string> stale;
  if (survey.has_stale_groups) stale.emplace_back("some consumer or share groups");
  for (const auto& [name, topic] : survey.topics) {
    for (const auto partition : topic.stale) stale.push_back(fmt::format("{}-{}", name, partition));
  }
  if (stale.empty()) return {};
  return Fail(ErrorCode::kUnavailable, "no leader reported the offsets of " + FirstNames(stale));
}

}  // namespace

// On the surveyor's thread.
class Surveyor::Rounds {
 public:
  Rounds(const Parts& parts, host::LoopBridge bridge, client::Relay relay)
      : parts_(parts),
        config_(parts.broker.config()),
        bridge_(std::move(bridge)),
        relay_(std::move(relay)),
        bucket_(parts, bridge_) {}

  // Also on the loop, between rounds.
  Duration gathering() const { return gathering_; }

  Status Run() {
    KRONIKA_ASSIGN(const auto listed, List());
    KRONIKA_TRY(CatchUp(listed));
    const Status schemas_tiered = TierSchemas();
    KRONIKA_ASSIGN(const auto image, Image());
    const backup::SurveyName::History history = HistoryOf(*image);
    if (history != last_name_.history) last_ = {};
    const client::Moment began = client::Now();
    const std::int64_t now_ms = client::WallMilliseconds();
    KRONIKA_ASSIGN(auto survey, Gather(*image));
    survey.contents.taken_ms = last_.contents.taken_ms;
    const bool is_there = !listed.empty() && listed.back().name == last_name_ &&
                          std::abs(now_ms - last_name_.taken_ms) < kUnchangedMsMax &&
                          SurveyText(survey) == SurveyText(last_);
    gathering_ = client::Now() - began;
    if (!is_there) {
      const std::uint64_t highest =
          std::max(last_name_.number, listed.empty() ? 0 : listed.back().name.number);
      const backup::SurveyName name{history, highest + 1, now_ms, SystemEntropy()};
      survey.contents.taken_ms = now_ms;
      KRONIKA_TRY(bucket_.Put(name.Key(config_.cluster), {Slice::CopyOf(EncodeSurvey(survey))}));
      last_ = std::move(survey);
      last_name_ = name;
    }
    // The next round tries again. A long backlog must not hold it up.
    const client::Moment until = client::Now() + kAnswerTime;
    for (const backup::ListedSurvey& surplus : SurplusSurveys(listed)) {
      if (client::Now() >= until || !bucket_.Delete(surplus.object.key)) break;
      known_.NoteDeleted(surplus.name);
    }
    KRONIKA_TRY(schemas_tiered);
    return CheckNothingStale(last_);
  }

  Result<broker::api::ClaimLosses> PreviewClaim() const {
    KRONIKA_ASSIGN(const auto image, Image());
    client::Cluster cluster(RelayOptions());
    return DescribeClaimLosses(bucket_, *image, cluster);
  }

 private:
  Result<backup::ListedSurveys> List() {
    KRONIKA_ASSIGN(const auto image, Image());
    if (client::Now() - listed_at_ > kKnownSurveysAgeMax) known_.Clear();
    listed_at_ = client::Now();
    return known_.Refresh(HistoryOf(*image));
  }

  // Restored records cannot be decoded without their schemas.
  Status TierSchemas() const {
    KRONIKA_ASSIGN(const auto image, Image());
    metadata::AlterRequest change{.subject = std::string(metadata::kSchemasTopic)};
    for (auto& [name, value] :
         MissingUploadConfigsOfSchemas(*image, config_.self.broker, config_.topic_defaults))
      change.changes.push_back({name, metadata::ConfigOperation::kSet, std::move(value)});
    if (change.changes.empty()) return {};
    KRONIKA_ASSIGN(const auto refusals,
                   bridge_.Call<broker::op::Refusals>(
                       [&broker = parts_.broker, change](Done<broker::op::Refusals> done) {
                         broker.admin().Call<broker::op::AlterConfigs>(
                             metadata::TheCluster(), {.changes = {change}},
                             broker.loop().Now() + kAnswerTime, std::move(done));
                       }));
    if (refusals.empty() || !refusals.front()) return {};
    return Fail(ErrorCode::kInvalidArgument,
                "cannot enable tiered storage for _schemas: " + refusals.front()->text);
  }

  // With what another controller has uploaded.
  Status CatchUp(const backup::ListedSurveys& listed) {
    for (const backup::ListedSurvey& each : std::views::reverse(listed)) {
      if (each.name <= last_name_) break;
      auto survey = ReadSurvey(bucket_, each);
      if (!survey &&
          (backup::IsOfOneObject(survey.error()) || survey.error().code == ErrorCode::kUnsupported))
        continue;
      KRONIKA_ASSIGN(last_, std::move(survey));
      last_name_ = each.name;
    }
    return {};
  }

  Result<metadata::ImagePtr> Image() const {
    return bridge_.Call<metadata::ImagePtr>([this](auto done) { done(parts_.broker.Image()); });
  }

  client::ClientOptions RelayOptions() const {
    return {.brokers = {config_.self.listeners.front().address},
            .request_timeout = kAnswerTime,
            .relay = relay_};
  }

  // The metadata is read again behind the groups, which may have written to a topic that is new.
  Result<StoredSurvey> Gather(const metadata::Image& first) const {
    client::Cluster cluster(RelayOptions());
    KRONIKA_TRY(cluster.DescribeBrokers());
    StoredSurvey groups = SurveyOf(first, config_.self.broker, config_.topic_defaults);
    ReadGroups(cluster, first, last_, groups);
    KRONIKA_ASSIGN(const auto image, Image());
    StoredSurvey out = SurveyOf(*image, config_.self.broker, config_.topic_defaults);
    out.has_stale_groups = groups.has_stale_groups;
    CarryOffsets(groups, out);
    out.contents.AddUnreadPartitions();
    ReadBounds(cluster, *image, last_, out);
    return out;
  }

  const Parts parts_;
  const broker::BrokerConfig config_;
  const host::LoopBridge bridge_;
  const client::Relay relay_;
  OwnedBucket bucket_;
  backup::KnownSurveys known_{bucket_, config_.cluster};
  client::Moment listed_at_;
  StoredSurvey last_;  // the newest that the bucket is known to have
  backup::SurveyName last_name_;
  Duration gathering_{};
};

Surveyor::Surveyor(const host::Environment& environment, Parts parts)
    : Service(kSurveyorSpec, environment), parts_(parts), scope_(parts.broker.loop()) {}

void Surveyor::Start() {
  if (parts_.objects == nullptr) return;
  const std::string& listener = parts_.broker.config().self.listeners.front().name;
  rounds_ = std::make_shared<Rounds>(parts_, bridge(), RelayAs(metadata::TheCluster(), listener));
  scope_.Post([this] { Look(); });
  parts_.broker.bucket_parts().claim->SetPreviewer(
      scope_.Guard([this](Done<broker::api::ClaimLosses> done) { PreviewClaim(std::move(done)); }));
}

void Surveyor::Stop() {
  scope_.End();
  bridge().Close();
}

// The age counts from the last complete survey, or from when this broker became the controller.
void Surveyor::Collect(broker::admin::MetricsText& out) const {
  const Duration age = good_at_ ? scope_.Now() - *good_at_ : Duration::zero();
  out.Single(kSurveyAge, std::chrono::duration<double>(age).count());
  out.Single(kSurveyOverdue, age > 3 * pause_ ? 1 : 0);
}

void Surveyor::PreviewClaim(Callback<broker::api::ClaimLosses> done) {
  const metadata::ImagePtr image = parts_.broker.Image();
  if (parts_.broker.bucket_parts().owner->MayUpload() &&
      image->ownership.generation == image->generation)
    return done(broker::api::ClaimLosses{});
  if (previewed_)
    return done(Fail(ErrorCode::kBusy,
                     "another `kronika storage claim` is in progress; retry when it has finished"));
  previewed_ = std::move(done);
  Submit([rounds = rounds_] { return rounds->PreviewClaim(); },
         scope_.Guard([this](const Result<broker::api::ClaimLosses>& losses) {
           std::exchange(previewed_, nullptr)(losses);
         }));
}

void Surveyor::Look() {
  broker::Broker& broker = parts_.broker;
  const auto settings =
      SettingsInForce(*broker.Image(), broker.config().self.broker,
                      metadata::ResolveBrokerSettings(broker.config().broker_defaults));
  const Duration interval = std::chrono::milliseconds(settings.storage_interval_ms);
  pause_ = std::max(interval, pause_min_);
  const Instant now = scope_.Now();
  good_at_ = IsController(broker) ? std::optional(good_at_.value_or(now)) : std::nullopt;
  Duration pause = pause_;
  if (failures_ > 0 && failures_ <= kSurveyRetriesMax)
    pause = std::clamp(kSurveyRetry * (1 << (failures_ - 1)), pause_min_, pause_);
  // A restore takes no group's offsets from before a claim or a recovery.
  const bool is_due =
      !ended_at_ || now - *ended_at_ >= pause || history_ != HistoryOf(*broker.Image());
  if (!MaySurvey(broker) || !is_due) {
    scope_.RunAfter(std::min(interval, kLookInterval), [this] { Look(); });
    return;
  }
  history_ = HistoryOf(*broker.Image());
  Submit([rounds = rounds_] { return rounds->Run(); },
         scope_.Guard([this](const Status& done) { OnRound(done, rounds_->gathering()); }));
}

void Surveyor::OnRound(const Status& done, Duration gathering) {
  ended_at_ = scope_.Now();
  pause_min_ = kPausePerGathering * gathering;
  if (done) good_at_ = ended_at_;
  if (done && failures_ > 1)
    parts_.log.Info("the metadata backup in the bucket is up to date again");
  failures_ = done ? 0 : failures_ + 1;
  // Any election can spoil one round.
  if (failures_ > 1 && std::has_single_bit(failures_)) {
    parts_.log.Warn(
        "the metadata backup in the bucket, which a restore needs, is not up to date after {} "
        "attempts; retrying: {}",
        failures_, done.error().Describe());
  }
  Look();
}

}  // namespace kronika::surveyor
