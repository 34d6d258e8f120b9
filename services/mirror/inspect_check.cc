// The check of a source before a link is created; see inspect_jobs.h.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "base/text/parse_number.h"
#include "client/admin/configs.h"
#include "client/consumer_groups.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/controller/mirrors/mirror_changes.h"
#include "metadata/image/format_version.h"
#include "metadata/image/mirror_lookup.h"
#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/metadata.h"
#include "services/backup/migration/carried_configs.h"
#include "services/backup/migration/copy_check.h"
#include "services/backup/migration/source_check.h"
#include "services/backup/survey.h"
#include "services/mirror/control/source_acls.h"
#include "services/mirror/control/topic_relation.h"
#include "services/mirror/inspect_jobs.h"
#include "services/mirror/source_profile.h"

namespace kronika::mirror::inspect {
namespace {

class WarningsAsNotes final : public backup::Watcher {
 public:
  explicit WarningsAsNotes(std::vector<std::string>& notes) : notes_(notes) {}
  void Begin(backup::Stage /*stage*/, std::int64_t /*offsets*/) override {}
  Status Passed(std::uint64_t /*bytes*/, std::int64_t /*offsets*/) override { return {}; }
  void Warn(const std::string& text) override { notes_.push_back(text); }

 private:
  std::vector<std::string>& notes_;
};

// `authorized` is the bit field of KIP-430, or INT32_MIN if the broker omitted it.
bool LacksOperation(std::int32_t authorized, metadata::Operation operation) {
  return authorized != INT32_MIN && (authorized & (1 << std::to_underlying(operation))) == 0;
}

// Returns the selected topics whose configs can be read.
Result<std::vector<std::string>> CheckTopics(client::Cluster& source,
                                             const metadata::MirrorLink& link, CheckResponse& out) {
  KRONIKA_ASSIGN(const auto selects, control::CompileTopicSelection(link.topics));
  kafka::MetadataRequest request;
  request.topics = std::nullopt;
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = true;
  KRONIKA_ASSIGN(const auto response, source.CallAny(request));
  std::vector<std::string> readable;
  std::vector<std::string> without_id;
  control::Differences left_out;
  for (const auto& topic : response.topics) {
    const std::string name = topic.name.value_or("");
    if (name == metadata::kSchemasTopic && !selects(name))
      out.notes.push_back(backup::SchemasLeftOutText());
    if (topic.is_internal || control::IsBrokerTopic(name)) continue;
    if (!selects(name)) {
      if (name.starts_with("__"))
        left_out.push_back({control::DifferenceKind::kReservedTopicLeftOut, name});
      continue;
    }
    out.topics.push_back(name);
    if (topic.topic_id.IsZero()) without_id.push_back(name);
    if (LacksOperation(topic.topic_authorized_operations, metadata::Operation::kRead))
      out.missing_rights.push_back("READ on topic " + name);
    if (LacksOperation(topic.topic_authorized_operations, metadata::Operation::kDescribeConfigs)) {
      out.missing_rights.push_back("DESCRIBE_CONFIGS on topic " + name);
    } else {
      readable.push_back(name);
    }
  }
  std::ranges::sort(out.topics);
  std::ranges::move(control::DescribeLastingDifferences(left_out), std::back_inserter(out.notes));
  if (!without_id.empty()) {
    out.refusals.push_back(fmt::format(
        "the source reports no topic id for {}; upgrade it, and its inter.broker.protocol.version, "
        "to Kafka 3 or later",
        FirstNames(without_id)));
  }
  if (out.topics.empty()) {
    out.notes.emplace_back(
        "no topic is selected yet; check --topic, and that the source grants DESCRIBE on the "
        "topics, since it hides the others");
  }
  return readable;
}

Status CheckClusterRights(client::Cluster& source, const metadata::MirrorLink& link,
                          CheckResponse& out) {
  kafka::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  KRONIKA_ASSIGN(const auto response, source.CallAny(request));
  const std::int32_t authorized = response.cluster_authorized_operations;
  if (LacksOperation(authorized, metadata::Operation::kDescribe)) {
    if (link.copies_acls()) out.missing_rights.emplace_back("DESCRIBE on the cluster");
    if (link.copies_offsets) {
      out.notes.emplace_back(
          "without DESCRIBE on the source cluster, groups that the link may not describe are "
          "hidden, and their offsets are not copied");
    }
  }
  // Kafka reports no operations at all without DESCRIBE, so this one is tried.
  if (link.copies_quotas && LacksOperation(authorized, metadata::Operation::kDescribeConfigs) &&
      client::IsDenied(backup::DynamicConfigs(source, backup::kAllBrokers)))
    out.missing_rights.emplace_back("DESCRIBE_CONFIGS on the cluster");
  return {};
}

// The link reads the configs only of groups that have some.
Status CheckGroupConfigRights(client::Cluster& source, const metadata::MirrorLink& link,
                              CheckResponse& out) {
  const auto groups = client::ListGroupsWithConfigs(source);
  if (client::IsDenied(groups)) {
    const std::string right = "DESCRIBE_CONFIGS on the cluster";
    if (std::ranges::count(out.missing_rights, right) == 0) out.missing_rights.push_back(right);
    return {};
  }
  if (!groups && groups.error().code == ErrorCode::kUnsupported) return {};
  if (!groups) return std::unexpected(groups.error());
  KRONIKA_ASSIGN(const auto selects, metadata::CompileMirrorFilter(link.groups));
  for (const std::string& group : *groups) {
    if (!selects(group)) continue;
    const auto configs = client::DescribeConfigs(source, client::ConfigOwner::Group(group));
    if (configs) continue;
    if (!client::IsDenied(configs)) return std::unexpected(configs.error());
    out.missing_rights.push_back("DESCRIBE_CONFIGS on group " + group);
  }
  return {};
}

Status CheckGroupRights(client::Cluster& source, const metadata::MirrorLink& link,
                        CheckResponse& out) {
  KRONIKA_ASSIGN(const auto selects, metadata::CompileMirrorFilter(link.groups));
  KRONIKA_ASSIGN(const auto groups, client::ListGroups(source, {}));
  std::map<std::int32_t, kafka::DescribeGroupsRequest> requests;
  for (const client::ListedGroup& listed : groups) {
    if (selects(listed.group)) requests[listed.coordinator].groups.emplace_back(listed.group);
  }
  for (const auto& [coordinator, request] : requests) {
    KRONIKA_ASSIGN(const auto response, source.CallAt(coordinator, request));
    for (const auto& group : response.groups) {
      if (group.error_code == kafka::KafkaError::kGroupAuthorizationFailed)
        out.missing_rights.push_back("DESCRIBE on group " + group.group_id);
    }
  }
  return CheckGroupConfigRights(source, link, out);
}

// A generous estimate: the partitions are copied side by side, so each may take as long as all.
std::int64_t EstimateFirstCopyMs(const backup::SourceFacts& facts, const metadata::Image& image,
                                 const metadata::MirrorLink& link) {
  constexpr double kUsualBytesPerSecond = 20e6;  // for each broker
  constexpr double kSecondsMin = 60;
  double bytes = 0;
  for (const auto& [where, size] : facts.partition_bytes) {
    if (facts.contents.Has(where)) bytes += static_cast<double>(size);
  }
  const double rate =
      link.bytes_per_second > 0 ? static_cast<double>(link.bytes_per_second) : kUsualBytesPerSecond;
  const auto brokers = std::max<std::size_t>(image.ExpectedBrokers().size(), 1);
  const double seconds = bytes / rate / static_cast<double>(brokers);
  return static_cast<std::int64_t>(std::clamp(std::ceil(seconds), kSecondsMin, 1e12)) * 1000;
}

// Their first copy would stop as tombstones_missed (safety rule M3).
void NoteShortTombstoneRetention(const std::vector<backup::StoredTopic>& topics,
                                 std::int64_t copy_ms, CheckResponse& out) {
  std::vector<std::string> names;
  for (const backup::StoredTopic& topic : topics) {
    const auto retention_ms = ParseWhole<std::int64_t>(topic.InForce("delete.retention.ms"));
    if (topic.InForce("cleanup.policy").contains("compact") && retention_ms &&
        *retention_ms < copy_ms)
      names.push_back(topic.name);
  }
  if (names.empty()) return;
  out.notes.push_back(fmt::format(
      "the first copy of these compacted topics may outlast their delete.retention.ms, and then "
      "stops as tombstones_missed: {}; raise that config at the source to at least {}",
      FirstNames(names), copy_ms));
}

// Returns the ACLs that the link would copy now.
Result<client::Acls> CheckAcls(control::Session& session, const metadata::Image& image,
                               CheckResponse& out) {
  if (!session.link.copies_acls()) return {};
  auto read = control::ReadSourceAcls(session, image);
  if (client::IsDenied(read)) return {};  // the missing permission is named
  KRONIKA_ASSIGN(auto acls, std::move(read));
  if (!acls) return {};
  KRONIKA_TRY(acls->complete);
  client::Acls added = acls->wanted;
  std::erase_if(added, [&](const auto& acl) { return image.acls.Contains(acl); });
  if (image.rights == metadata::RightsMode::kOff && !added.empty() &&
      !backup::OnlyOfFirstAdministrator(added)) {
    out.refusals.push_back(fmt::format(
        "the link would copy {} into cluster {}, whose rights mode is off, so they would have no "
        "effect; run `kronika rights report` or `kronika rights enforce` there first{}",
        Plural(added.size(), "ACL"), image.cluster.ToString(),
        session.link.state == metadata::LinkState::kActive ? ", or pass --no-acls" : ""));
  }
  control::Differences narrowed;
  for (const metadata::Acl& acl : acls->narrowed) {
    if (!image.acls.Contains(acl))
      narrowed.push_back({control::DifferenceKind::kAclNarrowed, control::AclText(acl)});
  }
  for (const std::string& line : control::DescribeLastingDifferences(narrowed))
    out.notes.push_back(line + ", or pass --all-acls for a whole standby");
  if (auto topics = control::FindLocalTopicsReached(image, session.link, added); !topics.empty()) {
    out.notes.push_back("the source's ACLs will also apply to this cluster's own topics " +
                        FirstNames(std::move(topics)));
  }
  return std::move(acls->wanted);
}

Status CheckCompatibility(control::Session& session, const metadata::Image& image,
                          const std::vector<std::string>& topics, client::Acls acls,
                          CheckResponse& out) {
  client::Cluster& source = session.source;
  const metadata::MirrorLink& link = session.link;
  WarningsAsNotes watcher(out.notes);
  // To SurveySource(), no topics means all.
  KRONIKA_ASSIGN(auto facts, topics.empty() ? backup::ReadSourceFacts(source, {}, watcher)
                                            : backup::SurveySource(source, topics, watcher));
  NoteShortTombstoneRetention(facts.contents.topics, EstimateFirstCopyMs(facts, image, link), out);
  backup::Settings& settings = facts.contents.settings;
  settings.acls = std::move(acls);
  if (!link.copies_quotas) settings.quotas.clear();
  // Unlike a restore, a link copies neither the authorization mode nor replication factors.
  settings.configs.clear();
  const backup::TargetFacts target{.enforces_acls = image.rights == metadata::RightsMode::kEnforce,
                                   .replication_factor_chosen = true,
                                   .mirrors = true};
  const backup::MigrationReport report = backup::CheckMigration(std::move(facts), target);
  for (const auto& [difference, subjects] : report.differences) {
    if (difference.severity == backup::Severity::kNote) continue;
    // This one qualifies a disk estimate, which is not shown here.
    if (difference.kind == "disk" && difference.resource == "topic") continue;
    (difference.severity == backup::Severity::kError ? out.blockers : out.notes)
        .push_back(backup::DescribeDifference(difference, subjects));
  }
  return {};
}

}  // namespace

std::vector<std::string> FindNameConflicts(const metadata::Image& image,
                                           const metadata::MirrorLink& link,
                                           const std::vector<std::string>& topics) {
  std::map<std::string, std::vector<std::string>> by_cause;
  std::vector<std::string> unused;
  for (const std::string& name : topics) {
    const metadata::TopicPtr topic = image.FindTopic(name);
    const auto* owner = topic && metadata::IsMirroring(*topic)
                            ? metadata::FindMirrorLink(image, topic->mirror->link)
                            : nullptr;
    if (!topic) {
      unused.push_back(name);
    } else if (owner == nullptr) {
      by_cause["already exist in this cluster"].push_back(name);
    } else if (owner->name != link.name) {
      by_cause["are already mirrored by link " + owner->name].push_back(name);
    }
  }
  image.mirror_links.ForEach([&](const Uuid&, const auto& other) {
    if (other->name == link.name || other->source_cluster != link.source_cluster ||
        other->state == metadata::LinkState::kEnded)
      return;
    const auto selects = control::CompileTopicSelection(other->topics);
    for (const std::string& name : unused) {
      if (selects && (*selects)(name) && !std::ranges::binary_search(other->ended_topics, name))
        by_cause["are already selected by link " + other->name].push_back(name);
    }
  });
  std::vector<std::string> out;
  for (const auto& [cause, names] : by_cause) {
    out.push_back(fmt::format("these topics {}: {}; leave them out with --exclude-topic", cause,
                              FirstNames(names)));
  }
  return out;
}

Result<CheckResponse> RunJob(const JobContext& context, const CheckRequest& request) {
  metadata::MirrorLink link = request.link;
  // The controller checks this as well, but a dry run does not reach it.
  KRONIKA_TRY(metadata::CheckAclScope(*context.image, link));
  // Only a reversal asks for this, and its link back could have the wrong scope.
  if (request.access_only && !request.knows_acl_scopes && link.copies_acls() &&
      context.image->format_version >= metadata::kVersionOfAclScopes) {
    return CheckResponse{.refusals = {"this command's release does not know which ACLs a link "
                                      "copies; use `kronika mirror` of the broker's release"}};
  }
  if (link.replication_factor > std::ssize(context.image->ExpectedBrokers()))
    return Fail(ErrorCode::kInvalidArgument, "--replication-factor exceeds the number of brokers");
  KRONIKA_ASSIGN(auto options, SourceOptions(context.profiles_dir, link));
  options.metadata_timeout = options.request_timeout;  // it describes all selected topics at once
  client::Cluster source(std::move(options));
  const auto info = source.DescribeBrokers();
  if (!info) {
    return Fail(ErrorCode::kIo, fmt::format("the broker cannot connect to the source ({}); check "
                                            "--source and --source-profile",
                                            info.error().Describe()));
  }
  CheckResponse out{.source_cluster = info->cluster_id, .knows_acl_scopes = true};
  if (out.source_cluster == context.image->cluster.ToString()) {
    out.refusals.emplace_back(
        "the source has this cluster's id, and a cluster cannot mirror itself; check --source");
  } else if (!link.source_cluster.empty() && link.source_cluster != out.source_cluster) {
    out.refusals.push_back(fmt::format("the source is cluster {}, not {}; check --source",
                                       out.source_cluster, link.source_cluster));
  }
  if (!out.refusals.empty()) return out;
  link.source_cluster = out.source_cluster;
  KRONIKA_ASSIGN(const auto readable, CheckTopics(source, link, out));
  if (!out.refusals.empty()) return out;
  KRONIKA_TRY(CheckClusterRights(source, link, out));
  if (const Status read = link.copies_offsets ? CheckGroupRights(source, link, out) : Status();
      !read)
    out.notes.push_back("permissions on groups were not checked: " + read.error().Describe());
  client::Cluster local(context.own);
  control::Session session{link, source, local, *context.target};
  KRONIKA_ASSIGN(auto acls, CheckAcls(session, *context.image, out));
  if (request.access_only) return out;
  std::ranges::move(FindNameConflicts(*context.image, link, out.topics),
                    std::back_inserter(out.refusals));
  if (const Status read =
          CheckCompatibility(session, *context.image, readable, std::move(acls), out);
      !read)
    out.blockers.push_back("the migration check failed: " + read.error().Describe());
  return out;
}

}  // namespace kronika::mirror::inspect
