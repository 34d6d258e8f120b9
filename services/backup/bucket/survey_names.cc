// See survey_names.h.
#include "services/backup/bucket/survey_names.h"

#include <fmt/format.h>

#include <bit>

#include "services/backup/formats/manifest.h"
#include "wal/remote/object_names.h"

namespace kronika::backup {
namespace {

constexpr std::uint64_t kRecentSurveys = 64;
constexpr std::uint64_t kSurveysPerDoubling = 8;

std::string SurveysPrefix(const Uuid& cluster) {
  return wal::ClusterPrefix(cluster) + "surveys/";
}

}  // namespace

std::string SurveyName::Key(const Uuid& cluster) const {
  return fmt::format("{}{:010}-{:010}-{:012}-{:013}-{:016x}", SurveysPrefix(cluster), history.claim,
                     history.generation, number, taken_ms, nonce);
}

std::optional<SurveyName> SurveyName::Parse(const Uuid& cluster, std::string_view key) {
  Words words(key.substr(key.rfind('/') + 1), '-');
  const SurveyName name{{words.Number<std::uint64_t>(), words.Number<std::uint64_t>()},
                        words.Number<std::uint64_t>(),
                        words.Number<std::int64_t>(),
                        words.Number<std::uint64_t>(16)};
  return name.Key(cluster) == key ? std::optional(name) : std::nullopt;
}

Result<ListedSurveys> ListSurveys(const Bucket& bucket, const Uuid& cluster) {
  ListedSurveys out;
  const auto add = [&](const ListedObject& object) {
    if (const auto name = SurveyName::Parse(cluster, object.key)) out.push_back({*name, object});
    return Status();
  };
  KRONIKA_TRY(bucket.ForEach(SurveysPrefix(cluster), add));
  return out;
}

Result<std::map<Uuid, ListedSurveys>> ListAllSurveys(const Bucket& bucket) {
  std::set<Uuid> clusters;
  for (ListRequest request{.keys_max = 100};;) {
    KRONIKA_ASSIGN(const auto page, bucket.List(request));
    for (const ListedObject& object : page.objects) {
      const std::string folder = object.key.substr(0, object.key.find('/'));
      if (const auto id = Uuid::Parse(folder)) clusters.insert(*id);
      // '0' follows '/', so the next page begins behind the whole folder.
      request.start_after = folder == object.key ? folder : folder + '0';
    }
    if (!page.truncated) break;
  }
  std::map<Uuid, ListedSurveys> out;
  for (const Uuid& cluster : clusters) {
    KRONIKA_ASSIGN(auto surveys, ListSurveys(bucket, cluster));
    if (!surveys.empty()) out[cluster] = std::move(surveys);
  }
  return out;
}

Result<StoredSurvey> ReadSurvey(const Bucket& bucket, const ListedSurvey& survey) {
  KRONIKA_ASSIGN(const auto object, bucket.GetWhole(survey.object, kManifestBytesMax));
  auto out = DecodeSurvey(object.bytes());
  if (!out) out.error().where = bucket.UrlOf(survey.object.key);
  return out;
}

// Of each run of `width` numbers the oldest stays. It is also the oldest of a wider run, if any is.
ListedSurveys SurplusSurveys(std::span<const ListedSurvey> all) {
  ListedSurveys out;
  for (std::size_t at = 1; at + 1 < all.size(); ++at) {
    const SurveyName& before = all[at - 1].name;
    const SurveyName& name = all[at].name;
    const std::uint64_t age =
        all.back().name.number - std::min(name.number, all.back().name.number);
    if (age < kRecentSurveys || name.history != before.history) continue;
    if (name.history != all[at + 1].name.history) continue;
    const std::uint64_t width = std::bit_floor(age / kSurveysPerDoubling);
    // NOLINTNEXTLINE(clang-analyzer-core.DivideZero): age >= kRecentSurveys > kSurveysPerDoubling
    if (name.number / width == before.number / width) out.push_back(all[at]);
  }
  return out;
}

}  // namespace kronika::backup
