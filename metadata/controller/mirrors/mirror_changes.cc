// ChangeMirrors as a decision; see mirror_changes.h.
#include "metadata/controller/mirrors/mirror_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "metadata/configs/topic_configs.h"
#include "metadata/controller/access/lockout.h"
#include "metadata/controller/access_changes.h"
#include "metadata/controller/alter_quotas.h"
#include "metadata/controller/refuse.h"
#include "metadata/image/format_version.h"
#include "metadata/image/mirror_lookup.h"
#include "metadata/store/codec.h"

namespace kronika::metadata {
namespace {

// A profile's name becomes a file name on every broker.
Status CheckLinkName(std::string_view what, std::string_view name) {
  constexpr std::string_view kAllowed =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
  if (!name.empty() && name.size() <= 64 && name.front() != '.' &&
      name.find_first_not_of(kAllowed) == std::string_view::npos)
    return {};
  return Refused(
      fmt::format("the name of a {} must have 1 to 64 ASCII letters, digits, '.', '_' or '-', and "
                  "must not begin with '.'",
                  what));
}

Status CheckLinkSettings(const Image& image, const MirrorLink& link) {
  KRONIKA_TRY(CheckLinkName("mirror link", link.name));
  if (!link.profile.empty()) KRONIKA_TRY(CheckLinkName("source profile", link.profile));
  if (link.bootstrap.empty()) return Refused("a mirror link needs the address of a source broker");
  for (const std::string& text : link.bootstrap) {
    if (const auto address = HostPort::Parse(text); !address || address->port == 0)
      return Refused(fmt::format("invalid source address '{}': expected HOST:PORT", text));
  }
  if (link.source_cluster.empty()) return Refused("a mirror link needs the source's cluster id");
  if (link.source_cluster == image.cluster.ToString())
    return Refused("the source is this cluster itself: give the address of another cluster");
  if (link.state == LinkState::kEnded) return Refused("a new mirror link must be active or paused");
  KRONIKA_TRY(CompileMirrorFilter(link.topics));
  KRONIKA_TRY(CompileMirrorFilter(link.groups));
  return CheckAclScope(image, link);
}

bool SameLinkSettings(const MirrorLink& known, MirrorLink wanted) {
  wanted.id = known.id;
  wanted.state = known.state;
  wanted.ended_topics = known.ended_topics;
  wanted.ended_floors = known.ended_floors;
  wanted.switch_attempt = known.switch_attempt;
  return wanted == known;
}

Result<bool> CheckSwitchStep(const Image& image, const SiteSwitchSet& record) {
  const SiteSwitch& wanted = record.state;
  const bool ends = wanted.phase == SwitchPhase::kNone;
  if (image.site_switch == (ends ? SiteSwitch() : wanted)) return false;
  if (image.site_switch != record.from)
    return Refused("another command has changed the state of the switch");
  if (!ends && (wanted.target_cluster.empty() || wanted.listeners.empty()))
    return Refused("a switch needs a target cluster and a listener to close");
  return true;
}

// Each call checks a record, completes it, and returns whether it changes anything.
class MirrorChangeCheck {
 public:
  MirrorChangeCheck(const Image& image, std::int64_t wall_ms) : image_(image), wall_ms_(wall_ms) {}

  Result<bool> operator()(MirrorLinkCreated& record) const {
    MirrorLink& link = record.link;
    KRONIKA_TRY(CheckLinkSettings(image_, link));
    if (const MirrorLink* known = FindMirrorLink(image_, link.name)) {
      const bool ended = known->state == LinkState::kEnded;
      if (!ended && SameLinkSettings(*known, link)) return false;
      return Fail(ErrorCode::kAlreadyExists,
                  fmt::format("mirror link {} already exists {}: delete it, or choose another name",
                              link.name, ended ? "and has ended" : "with other settings"));
    }
    if (image_.mirror_links.size() >= kMirrorLinksMax)
      return Refused(
          fmt::format("a cluster can have at most {} mirror links: delete one", kMirrorLinksMax));
    const auto brokers = std::ssize(image_.ExpectedBrokers());
    const std::int16_t factor = link.replication_factor;
    if (factor != -1 && (factor < 1 || factor > brokers))
      return Refused(fmt::format(
          "the replication factor must be between 1 and the number of brokers, {}", brokers));
    link.ended_topics.clear();
    link.ended_floors.clear();
    link.switch_attempt = 0;
    return true;
  }

  Result<bool> operator()(MirrorLinkPaused& record) const {
    KRONIKA_ASSIGN(const auto* link, FindUnended(record.link));
    return record.paused != (link->state == LinkState::kPaused);
  }

  Result<bool> operator()(MirrorLinkDeleted& record) const {
    const MirrorLink* link = FindMirrorLink(image_, record.link);
    if (!link) return false;
    for (const TopicPtr& topic : TopicsOfLink(image_, record.link)) {
      if (!IsMirroring(*topic)) continue;
      return Refused(
          fmt::format("mirror link {} still mirrors topics, such as {}: promote, fail over, or "
                      "pause and delete them",
                      link->name, topic->name));
    }
    return true;
  }

  Result<bool> operator()(MirrorBegun& record) const {
    TopicMirror& mirror = record.mirror;
    KRONIKA_TRY(FindUnended(mirror.link));
    const TopicPtr topic = image_.FindTopic(record.topic);
    if (!topic)
      return Fail(ErrorCode::kNotFound, "there is no topic with id " + record.topic.ToString());
    if (IsMirroring(*topic) && topic->mirror->link == mirror.link) return false;
    const auto refuse = [&](std::string_view why) {
      return Refused(fmt::format("topic {} cannot become a mirror: {}", topic->name, why));
    };
    if (IsMirroring(*topic)) return refuse("another link mirrors it");
    if (topic->internal()) return refuse("it is an internal topic");
    if (topic->Config(kRestoreConfig)) return refuse("it is being restored");
    if (mirror.source_topic.IsZero()) return refuse("the id of the source topic is missing");
    if (std::ranges::any_of(mirror.begins_at, [](std::int64_t offset) { return offset < 0; }))
      return refuse("an offset to begin at is negative");
    if (mirror.epoch_floor > kMirrorFloorMax)
      return refuse("the source's leader epochs are too high");
    mirror.period = NextMirrorPeriod(image_, *topic);
    mirror.state = MirrorState::kMirroring;
    mirror.shared_producer_ids_end = INT64_MAX;
    return true;
  }

  Result<bool> operator()(MirrorEnded& record) const {
    KRONIKA_ASSIGN(const auto* link, Find(record.link));
    record.at_ms = wall_ms_;
    if (record.switch_attempt != 0 && record.switch_attempt != link->switch_attempt)
      return Refused("another command has cancelled the switch, or taken it over");
    if (record.topics.empty()) return link->state != LinkState::kEnded;
    for (const Uuid& id : std::exchange(record.topics, {})) {
      const TopicPtr topic = image_.FindStoredTopic(id);
      if (!topic || !topic->mirror || topic->mirror->link != link->id) {
        return Fail(ErrorCode::kNotFound, fmt::format("mirror link {} has no topic {}", link->name,
                                                      topic ? topic->name : id.ToString()));
      }
      if (IsMirroring(*topic)) record.topics.push_back(id);
    }
    // An empty list would end all of the link's topics.
    return !record.topics.empty();
  }

  Result<bool> operator()(MirrorAclSet& record) const {
    KRONIKA_TRY(FindUnended(record.link));
    if (!record.present) return LinkOwns(image_, record.link, record.acl);
    if (const auto wrong = CheckAccessChange(AclAdded{record.acl})) return Refused(wrong->text);
    if (image_.acls.Contains(record.acl)) return false;
    const auto full =
        CheckGroupCount(image_, record.acl.principal, IsMembership(record.acl) ? 1 : 0);
    if (full) return Refused(full->text);
    return true;
  }

  Result<bool> operator()(MirrorQuotaSet& record) const {
    KRONIKA_TRY(FindUnended(record.link));
    const QuotaSet& quota = record.quota;
    KRONIKA_TRY(CheckQuota(quota));
    if (const double* now = image_.quotas.Find(quota.key))
      return LinkOwns(image_, record.link, quota.key) && quota.value != *now;
    if (quota.value && image_.quotas.size() >= kQuotasMax)
      return Refused(fmt::format("a cluster can have at most {} quotas: delete some", kQuotasMax));
    return quota.value.has_value();
  }

  Result<bool> operator()(SiteSwitchSet& record) const { return CheckSwitchStep(image_, record); }

  Result<bool> operator()(SwitchAttemptSet& record) const {
    KRONIKA_ASSIGN(const auto* link, Find(record.link));
    if (link->state == LinkState::kEnded)
      return Fail(ErrorCode::kNotFound, fmt::format("mirror link {} has ended", link->name));
    return link->switch_attempt != record.attempt;
  }

  Result<bool> operator()(auto& /*record*/) const {
    return Refused("the request contains a change that does not concern mirrors");
  }

 private:
  Result<const MirrorLink*> Find(const Uuid& id) const {
    if (const MirrorLink* link = FindMirrorLink(image_, id)) return link;
    return Fail(ErrorCode::kNotFound, "there is no mirror link with id " + id.ToString());
  }

  Result<const MirrorLink*> FindUnended(const Uuid& id) const {
    KRONIKA_ASSIGN(const auto* link, Find(id));
    if (link->state != LinkState::kEnded) return link;
    return Refused(
        fmt::format("mirror link {} has ended, and can only be reversed or deleted", link->name));
  }

  const Image& image_;
  const std::int64_t wall_ms_;
};

// An adoption is a removal and a new copy in one batch, so no broker sees the setting missing.
// Returns that removal, if `record` asks for an adoption.
std::optional<Record> RemovalBeforeAdoption(const Image& image, const Record& record) {
  if (const auto* set = std::get_if<MirrorAclSet>(&record)) {
    if (set->present && image.acls.Contains(set->acl) &&
        !IsOwnedByARunningLink(image, image.mirrored_acls.Find(set->acl)))
      return AclRemoved{set->acl};
  }
  if (const auto* set = std::get_if<MirrorQuotaSet>(&record)) {
    const QuotaKey& key = set->quota.key;
    const double* now = image.quotas.Find(key);
    if (now != nullptr && set->quota.value == *now &&
        !IsOwnedByARunningLink(image, image.mirrored_quotas.Find(key)))
      return QuotaSet{key};
  }
  return std::nullopt;
}

// No record of an ended link applies, so a grant that it takes back becomes a plain removal.
std::optional<Record> RevocationByEndedLink(const Image& image, const Record& record) {
  const auto* set = std::get_if<MirrorAclSet>(&record);
  if (set == nullptr || set->present || set->acl.permission != Permission::kAllow ||
      !LinkOwns(image, set->link, set->acl) || IsOwnedByARunningLink(image, &set->link))
    return std::nullopt;
  return AclRemoved{set->acl};
}

}  // namespace

Status CheckAclScope(const Image& image, const MirrorLink& link) {
  const Status known = NeedsFormatVersion(image, kVersionOfAclScopes);
  if (known || !link.narrows_acls()) return {};
  if (link.acls == AclScope::kMirroredBack) {
    return Fail(ErrorCode::kUnsupported,
                "upgrade the old source first, since the link back narrows its ACLs to what it "
                "mirrors: " +
                    known.error().text);
  }
  return Fail(ErrorCode::kUnsupported,
              fmt::format("cannot narrow the link's ACLs to what it mirrors: {}; a new link can "
                          "instead have --no-acls, or --all-acls for a whole standby",
                          known.error().text));
}

bool IsOwnedByARunningLink(const Image& image, const Uuid* owner) {
  const MirrorLink* link = owner != nullptr ? FindMirrorLink(image, *owner) : nullptr;
  return link != nullptr && link->state != LinkState::kEnded;
}

Result<Records> ChangeMirrors(const ControllerView& view, Records wanted) {
  constexpr auto kTooLarge = "the request is too large: send fewer changes";
  if (wanted.size() > kMirrorChangesMax) return Refused(kTooLarge);
  ImagePtr image = WithApplied(view.image, view.image.applied + 1);
  Records out;
  for (Record& record : wanted) {
    if (auto removal = RevocationByEndedLink(*image, record)) {
      KRONIKA_ASSIGN(image, Apply(*image, image->applied, {*removal}));
      out.push_back(std::move(*removal));
      continue;
    }
    if (auto removal = RemovalBeforeAdoption(*image, record)) {
      KRONIKA_ASSIGN(image, Apply(*image, image->applied, {*removal}));
      out.push_back(std::move(*removal));
    }
    KRONIKA_ASSIGN(const bool changes, std::visit(MirrorChangeCheck(*image, view.wall_ms), record));
    if (!changes) continue;
    KRONIKA_ASSIGN(image, Apply(*image, image->applied, {record}));
    out.push_back(std::move(record));
  }
  if (EncodeRecords(out).size() > view.entry_bytes_max) return Refused(kTooLarge);
  if (LocksOut(view.image, view.logins, view.caller, out))
    return Refused(std::string(kLockoutRefusal));
  return out;
}

}  // namespace kronika::metadata
