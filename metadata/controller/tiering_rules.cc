// See tiering_rules.h.
#include "metadata/controller/tiering_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "metadata/configs/live_configs.h"
#include "metadata/controller/refuse.h"
#include "metadata/image/rights.h"

namespace kronika::metadata {
namespace {

struct ConfigsInForce {
  const Topic& topic;
  const ConfigMap& defaults;

  std::string_view Value(std::string_view name) const {
    return ValueInForce(name, topic, defaults);
  }
  bool tiered() const { return !topic.internal() && ConfigAsBool(Value(kRemoteStorageConfig)); }
  bool compacted() const { return Value("cleanup.policy").contains("compact"); }
};

Refusal RefuseTiering(std::string text) {
  return Refuse(RefusalCode::kInvalidConfig, std::move(text));
}

bool SetsItself(const Topic& topic, std::string_view name) {
  const std::string* own = topic.Config(name);
  return own != nullptr && ConfigAsBool(*own);
}

// Its topics may have records there, whatever the node files say now.
bool HasEverHadBucket(const ControllerView& view) {
  return view.names_bucket || !view.image.ownership.marks.empty();
}

std::optional<Refusal> CheckHasBucket(const ControllerView& view) {
  if (view.names_bucket) return std::nullopt;
  return RefuseTiering(
      "remote.storage.enable needs a bucket: set storage_url in every broker's node configuration "
      "file, and restart the brokers (docs/operate/tiered-storage.md)");
}

// Empty: the local limits fit those of both tiers.
std::string WhyLimitsConflict(const ConfigsInForce& configs) {
  if (!configs.tiered()) return {};
  for (const std::string name : {"retention.bytes", "retention.ms"}) {
    const std::int64_t whole = ConfigAsInt(configs.Value(name));
    const std::int64_t local = ConfigAsInt(configs.Value("local." + name));
    if (local == -2 || local == whole) continue;
    if (whole >= 0 && (local == -1 || local > whole))
      return fmt::format("local.{0}={1} exceeds {0}={2}: lower it, or set it to -2", name, local,
                         whole);
    if (ConfigAsBool(configs.Value("remote.log.copy.disable")))
      return fmt::format(
          "With remote.log.copy.disable=true, local.{0} must be -2 or equal to {0}: new records "
          "stay on the brokers. Set local.{0}=-2 in the same change",
          name);
  }
  return {};
}

std::optional<Refusal> CheckTransition(const ConfigsInForce& before, const ConfigsInForce& after) {
  if (!before.tiered()) return std::nullopt;
  if (after.compacted() && !before.compacted()) {
    return RefuseTiering(
        fmt::format("The tiered topic {} cannot become compacted: its records in the bucket would "
                    "bring deleted keys back",
                    after.topic.name));
  }
  if (after.tiered() || SetsItself(after.topic, "remote.log.delete.on.disable"))
    return std::nullopt;
  return RefuseTiering(fmt::format(
      "Switching remote.storage.enable off deletes the records of {} in the bucket, and needs "
      "remote.log.delete.on.disable=true on that topic. To keep them and stop uploads, set "
      "remote.storage.enable=true and remote.log.copy.disable=true on it, with local.retention.ms "
      "and local.retention.bytes at -2",
      after.topic.name));
}

}  // namespace

std::optional<Refusal> CheckTiering(const ControllerView& view, const Topic* before,
                                    const Topic& after) {
  const bool enables = SetsItself(after, kRemoteStorageConfig) &&
                       !(before && SetsItself(*before, kRemoteStorageConfig));
  if (enables && after.internal())
    return RefuseTiering(after.name + " is an internal topic, and cannot be tiered");
  if (auto missing = CheckHasBucket(view); missing && enables) return missing;
  // Without a bucket a default of the node file has no effect.
  if (!HasEverHadBucket(view)) return std::nullopt;
  const ConfigMap defaults = TopicDefaultsInForce(view.image, kNoBroker, view.topic_defaults);
  // A conflict that a default brought about does not stand in the way of other changes.
  std::string conflict = WhyLimitsConflict({after, defaults});
  if (!conflict.empty() && (!before || conflict != WhyLimitsConflict({*before, defaults})))
    return RefuseTiering(std::move(conflict));
  return before ? CheckTransition({*before, defaults}, {after, defaults}) : std::nullopt;
}

std::optional<Refusal> CheckTieringDefault(const ControllerView& view, const ConfigSet& change) {
  const bool switches = change.name == kRemoteStorageConfig;
  if (!switches && change.name != "log.cleanup.policy") return std::nullopt;
  if (auto missing = CheckHasBucket(view); missing && switches && change.value == "true")
    return missing;
  if (!HasEverHadBucket(view)) return std::nullopt;
  if (switches && change.value && !change.subject.empty())
    return RefuseTiering(
        "remote.storage.enable can be set for all brokers or for a topic, not for one broker");
  const BrokerId broker = change.subject.empty()
                              ? kNoBroker
                              : BrokerId{static_cast<std::int32_t>(ConfigAsInt(change.subject))};
  const auto next = Apply(view.image, view.image.applied, {change});
  const ConfigMap before = TopicDefaultsInForce(view.image, broker, view.topic_defaults);
  const ConfigMap after = TopicDefaultsInForce(**next, broker, view.topic_defaults);
  std::optional<Refusal> refusal;
  view.image.topics.ForEach([&](const Uuid&, const TopicPtr& topic) {
    if (!refusal) refusal = CheckTransition({*topic, before}, {*topic, after});
  });
  return refusal;
}

std::optional<Refusal> Adoptions::Take(TopicCreated& record) {
  const auto given = std::ranges::find(record.configs, kRestoreOriginsConfig, &ConfigValue::name);
  if (given == record.configs.end()) return std::nullopt;
  // Whoever adopts a folder can read its records, whatever topic they were written to.
  if (!IsAllowed(view_.image, view_.caller, Operation::kAlter, kClusterResource))
    return Denial(RefusalCode::kClusterDenied);
  if (std::ranges::count(record.configs, kRestoreConfig, &ConfigValue::name) == 0)
    return RefuseTiering(
        fmt::format("{} is set only when a restore creates its topic", given->name));
  if (auto missing = CheckHasBucket(view_)) return missing;
  for (const auto part : std::views::split(given->value, ',')) {
    const auto origin = TopicFolder::Parse({part.begin(), part.end()});
    if (!origin) return RefuseTiering(given->name + " must be a list of <cluster id>/<topic id>");
    if (auto refusal = Reserve(*origin)) return refusal;
    record.origins.push_back(*origin);
  }
  record.configs.erase(given);
  return std::nullopt;
}

std::optional<Refusal> Adoptions::Reserve(const TopicFolder& origin) {
  const Image& image = view_.image;
  const auto refuse = [&](std::string_view why) {
    return RefuseTiering(
        fmt::format("The objects of {} cannot be adopted: {}", origin.ToString(), why));
  };
  if (origin.cluster == image.cluster)
    return refuse("they are this cluster's own; restore into a new cluster");
  if (image.released.Find(origin) && image.ownership.claimed.contains(origin.cluster))
    return refuse(
        "their topic was deleted, and they are being removed; until "
        "kronika.storage.delete.grace.ms has passed, --copy saves their records");
  if (taken_.empty()) {
    image.topics.ForEach([&](const Uuid&, const TopicPtr& topic) {
      taken_.insert(topic->origins.begin(), topic->origins.end());
    });
  }
  if (taken_.insert(origin).second) return std::nullopt;
  return refuse(
      "another topic uses them, possibly a deleted one that can still be undeleted; use --copy to "
      "copy their records");
}

}  // namespace kronika::metadata
