// See restore_plan.h.
#include "services/backup/bucket/restore_plan.h"

#include <algorithm>
#include <ranges>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/configs/topic_configs.h"
#include "services/backup/bucket/group_offsets.h"
#include "services/backup/bucket/orphaned_topics.h"
#include "services/backup/bucket/recent_commits.h"
#include "services/backup/bucket/survey_names.h"
#include "services/backup/bucket/uploaded_log.h"
#include "services/backup/cleanup_forecast.h"
#include "services/backup/leaders.h"
#include "services/backup/migration/carried_configs.h"
#include "services/backup/parallel.h"
#include "services/backup/restore_groups.h"

namespace kronika::backup {
namespace {

// One topic of the newest survey.
struct TopicSearch {
  const StoredTopic& topic;
  const SurveyedTopic& surveyed;
  RestoreMark mark;
  std::vector<UploadQuery> queries = {};  // these two by partition
  std::vector<UploadedLog> logs = {};
  std::set<std::size_t> begun = {};  // partitions whose start an interrupted restore has set
};

class Planner {
 public:
  Planner(client::Cluster& cluster, const Bucket& bucket, const RestoreChoices& choices,
          const UploadChoices& uploads, Watcher& watcher)
      : cluster_(cluster),
        bucket_(bucket),
        choices_(choices),
        uploads_(uploads),
        watcher_(watcher) {}

  Result<RestorePlan> Run() {
    KRONIKA_ASSIGN(target_, cluster_.Describe(std::nullopt));
    KRONIKA_TRY(ChooseCluster());
    if (uploads_.survey) KRONIKA_TRY(ChooseSurvey(*uploads_.survey));
    listed_ = surveys_;
    KRONIKA_ASSIGN(auto newest, TakeSurvey());
    if (!newest)
      return Fail(ErrorCode::kCorruption, "no metadata backup can be read", bucket_.location());
    newest_ = std::move(*newest);
    if (newest_.contents.topics.empty())
      watcher_.Warn("cluster " + source_.ToString() +
                    " had no topics in that metadata backup; --list-surveys shows the others");
    if (!uploads_.survey) KRONIKA_TRY(WarnOfOrphans());
    plan_.contents = {newest_.contents.cluster_id, newest_.contents.taken_ms,
                      newest_.contents.settings};
    if (choices_.access) plan_.users.assign(newest_.users.begin(), newest_.users.end());
    for (const StoredTopic& topic : newest_.contents.topics) {
      if (choices_.topics.empty() || choices_.topics.contains(topic.name))
        KRONIKA_TRY(AddSearch(topic));
    }
    const std::string schemas(metadata::kSchemasTopic);
    if (!choices_.topics.empty() && !choices_.topics.contains(schemas) &&
        newest_.topics.contains(schemas) && source_.ToString() != target_.cluster_id)
      watcher_.Warn(SchemasLeftOutText());
    if (WarnOfLeftOutStreamsTopics(newest_.contents, choices_, watcher_))
      plan_.has_unrequested_loss = true;
    KRONIKA_TRY(PassOverLocalTopics());
    KRONIKA_TRY(FindLogs());
    for (TopicSearch& search : searches_) AddTopic(search);
    KRONIKA_ASSIGN(const auto reached, FindReachedSurvey());
    KRONIKA_TRY(
        AddRecentCommits(bucket_, UploadsAfter(reached.value_or(StoredSurvey{})), watcher_));
    if (uploads_.newest_offsets) plan_.behind.clear();
    if (choices_.groups) AddGroups(uploads_.newest_offsets ? newest_ : reached);
    return std::move(plan_);
  }

 private:
  Status ChooseCluster() {
    KRONIKA_ASSIGN(auto all, ListAllSurveys(bucket_));
    if (all.empty()) {
      return Fail(ErrorCode::kNotFound,
                  "the location has neither a finished backup nor a cluster's metadata backups: "
                  "specify the prefix of `kronika backup`, or the brokers' storage_url",
                  bucket_.location());
    }
    const auto others = all;
    std::erase_if(all, [&](const auto& each) {
      return uploads_.cluster ? each.first != uploads_.cluster
                              : each.first.ToString() == target_.cluster_id;
    });
    if (all.empty() && !uploads_.cluster) {
      return Fail(ErrorCode::kInvalidArgument,
                  "the only cluster at this location is the restore target itself: specify the new "
                  "cluster with -b, or use --from-cluster=" +
                      target_.cluster_id + " to restore this cluster's own uploads",
                  bucket_.location());
    }
    if (all.size() != 1)
      return Fail(ErrorCode::kInvalidArgument,
                  "choose one of its clusters with --from-cluster=ID: " + DescribeClusters(others),
                  bucket_.location());
    std::tie(source_, surveys_) = std::move(*all.begin());
    for (const auto& [id, surveys] : others) KRONIKA_TRY(WarnIfSuccessor(id, surveys.back()));
    std::erase_if(surveys_, [&](const auto& each) {
      return each.name.history.generation > uploads_.generation_max;
    });
    if (!surveys_.empty()) return {};
    return Fail(ErrorCode::kNotFound, "the cluster has no metadata backup that old",
                "--generation");
  }

  Status ChooseSurvey(std::uint64_t number) {
    while (!surveys_.empty() && surveys_.back().name.number != number) surveys_.pop_back();
    if (surveys_.empty()) {
      return Fail(ErrorCode::kNotFound,
                  "the cluster has no such metadata backup; --list-surveys shows those that it has",
                  "--survey");
    }
    history_max_ = surveys_.back().name.history;
    return {};
  }

  Status WarnOfOrphans() {
    KRONIKA_ASSIGN(const auto orphans, FindOrphanedTopics(bucket_, source_, listed_, newest_));
    for (const OrphanedTopic& topic : orphans) {
      if (!choices_.topics.empty() && !choices_.topics.contains(topic.name)) continue;
      plan_.has_unrequested_loss = true;
      watcher_.Warn(fmt::format(
          "topic {} with about {} is skipped: the bucket has it, but it was dropped from the "
          "cluster's metadata by a storage claim or a recovery; --survey={} restores it",
          topic.name, Plural(topic.offsets, "record"), topic.survey));
    }
    return {};
  }

  void WarnOfLeftOut(const UploadQuery& query, const UploadedLog& found) {
    plan_.has_unrequested_loss = true;
    watcher_.Warn(fmt::format("{}: skipping {}, although the bucket has some of them; {}",
                              query.name, Plural(found.offsets_left_out, "later offset"),
                              query.copies
                                  ? "without --copy, a topic that is not compacted keeps them"
                                  : "put the lost object back first"));
  }

  void WarnOfAbandoned(const std::string& partition, const UploadedLog& found) {
    plan_.has_unrequested_loss = true;
    std::string advice = "use --topic to restore only other topics";
    for (const ListedSurvey& each : listed_) {
      if (each.name.history == found.history)
        advice = fmt::format("--survey={} restores that earlier state", each.name.number);
    }
    watcher_.Warn(
        fmt::format("{}: no upload since the last claim or recovery can be used, so up to {} may "
                    "come from a log history that the cluster abandoned; {}",
                    partition, Plural(found.log.end - found.log.start, "record"), advice));
  }

  std::string DescribeClusters(const std::map<Uuid, ListedSurveys>& clusters) const {
    std::vector<std::string> out;
    for (const auto& [id, surveys] : clusters) {
      const auto survey = ReadSurvey(bucket_, surveys.back());
      out.push_back(fmt::format(
          "{} ({}{}last metadata backup {} ago)", id.ToString(),
          id.ToString() == target_.cluster_id ? "the restore target, " : "",
          survey ? fmt::format("{}, ", Plural(survey->contents.topics.size(), "topic")) : "",
          AgeOf(surveys.back().name.taken_ms)));
    }
    return fmt::to_string(fmt::join(out, ", "));
  }

  Status WarnIfSuccessor(const Uuid& other, const ListedSurvey& newest) {
    if (other == source_ || other.ToString() == target_.cluster_id) return {};
    KRONIKA_TRY(watcher_.Passed(0, 0));
    // What is wrong with another cluster's survey does not hinder this restore.
    const StoredSurvey survey = ReadSurvey(bucket_, newest).value_or(StoredSurvey{});
    const auto has_adopted = [&](const StoredTopic& topic) {
      const auto origins = topic.configs.find(std::string(metadata::kRestoreOriginsConfig));
      return origins != topic.configs.end() && origins->second.contains(source_.ToString());
    };
    if (std::ranges::none_of(survey.contents.topics, has_adopted)) return {};
    watcher_.Warn(fmt::format(
        "cluster {0} (last metadata backup {1} ago) was restored from the same objects. Unless "
        "that was a rehearsal, specify --from-cluster={0}: this restore lacks its newer records, "
        "and after a claim deletes objects that it needs",
        other.ToString(), AgeOf(newest.name.taken_ms)));
    return {};
  }

  // The newest that is not taken yet and can be read.
  Result<std::optional<StoredSurvey>> TakeSurvey() {
    for (; !surveys_.empty(); surveys_.pop_back()) {
      KRONIKA_TRY(watcher_.Passed(0, 0));
      auto survey = ReadSurvey(bucket_, surveys_.back());
      if (survey) {
        history_ = surveys_.back().name.history;
        surveys_.pop_back();
        std::erase_if(surveys_, [&](const auto& each) { return each.name.history != history_; });
        return std::move(*survey);
      }
      if (!IsOfOneObject(survey.error())) return std::unexpected(survey.error());
      watcher_.Warn(
          "skipping a metadata backup that cannot be read, and looking for an older one: " +
          survey.error().Describe());
    }
    return std::nullopt;
  }

  Status AddSearch(const StoredTopic& topic) {
    const SurveyedTopic& surveyed = newest_.topics.at(topic.name);
    StoredTopic wanted{.configs = topic.configs, .inherited = topic.inherited};
    wanted.Reconfigure(choices_.configs);
    const bool copies = uploads_.copies || source_.ToString() == target_.cluster_id ||
                        wanted.InForce("cleanup.policy").contains("compact");
    // A survey has all the configs that matter here, so the new cluster's defaults do not count.
    const LossQuery losses = CleanupForecast(wanted, {}).Query(client::WallMilliseconds());
    searches_.push_back({topic, surveyed, {surveyed.id, copies}});
    for (std::int32_t number = 0; const StoredLog& log : topic.partitions) {
      searches_.back().queries.push_back({.name = fmt::format("{}-{}", topic.name, number),
                                          .folder = {source_, surveyed.id, number},
                                          .start = log.start,
                                          .copies = copies,
                                          .generation_max = history_max_.generation,
                                          .claim_max = history_max_.claim,
                                          .losses = losses});
      ++number;
    }
    const std::string& name = choices_.topics.empty() ? topic.name : choices_.topics.at(topic.name);
    if (!std::ranges::binary_search(target_.topics, name, {}, &client::TopicInfo::name)) return {};
    return PinToBegun(searches_.back(), name);
  }

  // A topic with another mark, or none, is refused later.
  Status PinToBegun(TopicSearch& search, const std::string& name) {
    KRONIKA_ASSIGN(auto marks,
                   client::DescribeOneConfig(cluster_, {name}, metadata::kRestoreConfig));
    const auto mark = RestoreMark::Parse(marks[name]);
    if (!mark || mark->topic != search.mark.topic || mark->pins.size() > search.queries.size())
      return {};
    const client::Moment deadline = client::Now() + PatienceOf(cluster_);
    KRONIKA_ASSIGN(auto ends, client::ListOffsets(cluster_, name, client::kEndOfLog, deadline));
    KRONIKA_ASSIGN(auto starts, client::ListOffsets(cluster_, name, client::kStartOfLog, deadline));
    search.queries.resize(mark->pins.size());
    for (std::size_t at = 0; at < mark->pins.size(); ++at) {
      UploadQuery& query = search.queries[at];
      query.last = mark->pins[at];
      if (ends[query.folder.partition] == 0) continue;
      query.start = starts[query.folder.partition];
      search.begun.insert(at);
    }
    return {};
  }

  // A topic that does not upload may have done so before. One listing tells for all its partitions.
  Status PassOverLocalTopics() {
    std::int64_t partitions = 0;
    for (const TopicSearch& search : searches_) partitions += std::ssize(search.queries);
    watcher_.Begin(Stage::kListing, partitions);
    return InParallel(searches_.size(), watcher_, [&](SharedWork& work) -> Status {
      while (const auto at = work.Next()) {
        TopicSearch& search = searches_[*at];
        if (search.surveyed.uploads) continue;
        KRONIKA_ASSIGN(const bool any,
                       bucket_.HasAny(wal::TopicPrefix(source_, search.surveyed.id)));
        if (any) continue;
        for (UploadQuery& query : search.queries) query.last = query.last.value_or(kNoExtent);
      }
      return {};
    });
  }

  Status FindLogs() {
    std::vector<std::pair<TopicSearch*, std::size_t>> partitions;
    for (TopicSearch& search : searches_) {
      search.logs.resize(search.queries.size());
      for (std::size_t at = 0; at < search.logs.size(); ++at) partitions.emplace_back(&search, at);
    }
    return InParallel(partitions.size(), watcher_, [&](SharedWork& work) -> Status {
      while (const auto next = work.Next()) {
        const auto [search, at] = partitions[*next];
        KRONIKA_ASSIGN(search->logs[at], FindUploadedLog(bucket_, search->queries[at], work));
        KRONIKA_TRY(work.Passed(0, 1));
      }
      return {};
    });
  }

  void AddTopic(TopicSearch& search) {
    StoredTopic& topic = plan_.contents.topics.emplace_back(search.topic);
    const auto earlier = topic.configs.extract(std::string(metadata::kRestoreOriginsConfig));
    topic.partitions.clear();
    std::set<std::string> origins;
    for (std::size_t at = 0; at < search.logs.size(); ++at) {
      const StoredLog& surveyed = search.topic.partitions[at];
      const UploadedLog& found = search.logs[at];
      // No offset of a topic that stayed on the disks is given to another record.
      const bool skips = !search.surveyed.uploads && found.log.end == found.log.start &&
                         !search.begun.contains(at);
      const StoredLog& log = topic.partitions.emplace_back(
          skips ? UploadedLog::EmptyAt(std::max(surveyed.end, found.log.end)).log : found.log);
      const auto within = [&](std::int64_t offset) {
        return std::clamp(offset, surveyed.start, surveyed.end);
      };
      const bool abandoned =
          log.start < log.end &&
          (found.superseded || (search.surveyed.uploads && found.history < history_));
      const std::int64_t kept = abandoned ? 0 : within(log.end) - within(log.start);
      plan_.partitions.push_back({.where = {topic.name, static_cast<std::int32_t>(at)},
                                  .start = log.start,
                                  .end = log.end,
                                  .youngest_ms = found.youngest_ms,
                                  .lost = surveyed.end - surveyed.start - kept,
                                  .adopted = IsAdopted(log),
                                  .lacks_objects = found.lacks_objects});
      if (found.offsets_left_out > 0) WarnOfLeftOut(search.queries[at], found);
      const bool forked =
          search.surveyed.uploads && log.start < log.end && found.history != history_;
      if (abandoned) {
        WarnOfAbandoned(search.queries[at].name, found);
      } else if (forked) {
        watcher_.Warn(fmt::format(
            "{}: a storage claim or a recovery happened between its last upload and the newest "
            "metadata backup, so its records may differ from those that the groups had read",
            search.queries[at].name));
      }
      ranges_[topic.name].push_back(
          {log.start, log.end,
           forked ? log.start : std::min(log.end, log.remote->facts->FirstAborted())});
      search.mark.pins.push_back(found.last);
      for (const auto& folder : found.adopted)
        origins.insert(folder.cluster.ToString() + "/" + folder.topic.ToString());
      if (earlier.empty() || found.last != kNoExtent || surveyed.end == surveyed.start) continue;
      watcher_.Warn(
          fmt::format("topic {} was restored from {}, and some partitions have uploaded nothing "
                      "since; --from-cluster with that cluster may restore more records",
                      topic.name, earlier.mapped()));
    }
    topic.mark = search.mark.ToString();
    topic.origins = fmt::format("{}", fmt::join(origins, ","));
    if (search.surveyed.stale.empty()) return;
    watcher_.Warn(
        fmt::format("topic {}: {} had no leader at the newest metadata backup, and may have lost "
                    "more than is shown",
                    topic.name, Plural(search.surveyed.stale.size(), "partition")));
  }

  // The newest one whose ends all uploads reach.
  Result<std::optional<StoredSurvey>> FindReachedSurvey() {
    std::optional<StoredSurvey> reached = newest_;
    while (reached) {
      auto behind = PartitionsBehind(*reached, newest_, ranges_);
      if (behind.empty()) break;
      plan_.behind = std::move(behind);
      KRONIKA_ASSIGN(reached, TakeSurvey());
    }
    return reached;
  }

  std::vector<RecentUploads> UploadsAfter(const StoredSurvey& reached) {
    std::vector<RecentUploads> out;
    for (std::size_t topic = 0; topic < searches_.size(); ++topic) {
      const TopicSearch& search = searches_[topic];
      const StoredTopic* then = reached.Find(search.topic.name, search.surveyed.id);
      for (std::size_t at = 0; StoredLog& log : plan_.contents.topics[topic].partitions) {
        const bool existed = then != nullptr && at < then->partitions.size();
        const std::int64_t from = std::max(log.start, existed ? then->partitions[at].end : 0);
        if (from < log.end) out.push_back({search.queries[at], search.logs[at].last, from, log});
        ++at;
      }
    }
    return out;
  }

  void AddGroups(const std::optional<StoredSurvey>& reached) {
    if (newest_.has_stale_groups)
      watcher_.Warn(
          "a group coordinator was offline during the newest metadata backup: its groups get older "
          "offsets, and new groups get none");
    if (newest_.contents.groups.empty() && newest_.contents.share_groups.empty()) return;
    if (reached) plan_.offsets_ms = reached->contents.taken_ms;
    const StoredSurvey chosen = reached.value_or(StoredSurvey{});
    for (const client::GroupKind kind : kGroupKinds)
      plan_.contents.GroupsOf(kind) = ChooseOffsets(kind, chosen, newest_, ranges_);
  }

  client::Cluster& cluster_;
  const Bucket& bucket_;
  const RestoreChoices& choices_;
  const UploadChoices& uploads_;
  Watcher& watcher_;
  client::ClusterInfo target_;
  Uuid source_;
  SurveyName::History history_max_{UINT64_MAX, uploads_.generation_max};
  ListedSurveys listed_;   // up to the chosen one
  ListedSurveys surveys_;  // not taken yet
  StoredSurvey newest_;
  SurveyName::History history_;  // of the surveys that are taken
  std::vector<TopicSearch> searches_;
  RestoredRanges ranges_;
  RestorePlan plan_;
};

}  // namespace

Result<RestorePlan> PlanRestore(client::Cluster& cluster, const Bucket& bucket,
                                const RestoreChoices& choices, const UploadChoices& uploads,
                                Watcher& watcher) {
  return Planner(cluster, bucket, choices, uploads, watcher).Run();
}

Status CheckBrokersUseBucket(client::Cluster& cluster, const Bucket& bucket, Watcher& watcher) {
  KRONIKA_ASSIGN(const auto info, cluster.DescribeBrokers());
  for (const client::BrokerInfo& broker : info.brokers) {
    const auto configs = client::DescribeConfigs(cluster, client::ConfigOwner::Broker(broker.id))
                             .value_or(std::vector<client::ConfigInfo>());
    const auto url =
        std::ranges::find(configs, metadata::kStorageUrlConfig, &client::ConfigInfo::name);
    if (url == configs.end()) {
      watcher.Warn(fmt::format("could not check that the storage_url of broker {} is {}", broker.id,
                               bucket.location()));
    } else if (url->value != bucket.location()) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("the cluster cannot adopt these objects, because the storage_url of "
                              "broker {} is {}: bootstrap it with this one, or use --copy",
                              broker.id, url->value.empty() ? "not set" : url->value),
                  bucket.location());
    }
  }
  return {};
}

std::string AgeOf(std::int64_t wall_ms) {
  const std::int64_t now_ms = client::WallMilliseconds();
  const std::int64_t seconds = (now_ms - std::clamp<std::int64_t>(wall_ms, 0, now_ms)) / 1000;
  for (const auto& [size, unit] : {std::pair(86'400L, 'd'), {3600L, 'h'}, {60L, 'm'}}) {
    if (seconds >= 2 * size) return fmt::format("{}{}", seconds / size, unit);
  }
  return fmt::format("{}s", seconds);
}

}  // namespace kronika::backup
