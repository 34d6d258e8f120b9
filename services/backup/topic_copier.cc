// See topic_copier.h.
#include "services/backup/topic_copier.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "metadata/configs/schemas_topic.h"
#include "services/backup/copy.h"
#include "services/backup/cut.h"
#include "wal/log/segment/names.h"

namespace kronika::backup {
namespace {

// Each one copies only what was written during the one before.
constexpr int kCutsMax = 20;

class TopicCopier {
 public:
  TopicCopier(client::Cluster& cluster, const SurveyScope& scope, Survey& survey, LogStore& store,
              Watcher& watcher)
      : cluster_(cluster), scope_(scope), survey_(survey), store_(store), watcher_(watcher) {}

  Status Run() {
    watcher_.Begin(Stage::kCopying, survey_.CountOffsets());
    KRONIKA_TRY(CopyCompacted());
    KRONIKA_TRY(ExtendEach(Order::kOther));
    KRONIKA_TRY(ReadEndOfSchemas());
    KRONIKA_TRY(ExtendEach(Order::kSchemas));
    return Finish();
  }

 private:
  enum class Order : std::uint8_t { kCompacted, kOther, kSchemas };
  struct Unfinished {
    explicit Unfinished(std::unique_ptr<LogSink> made) : sink(std::move(made)), copy(*sink) {}
    std::unique_ptr<LogSink> sink;
    PartitionCopy copy;
  };

  static Order OrderOf(const StoredTopic& topic) {
    if (topic.name == metadata::kSchemasTopic) return Order::kSchemas;
    return topic.InForce("cleanup.policy").contains("compact") ? Order::kCompacted : Order::kOther;
  }

  Status CopyCompacted() {
    for (int cuts = 1;; ++cuts) {
      KRONIKA_TRY(ExtendEach(Order::kCompacted));
      const auto passed = FindTopicPastTheCut();
      if (!passed) return {};
      if (cuts == kCutsMax) {
        return Fail(ErrorCode::kBusy,
                    "compaction keeps overtaking the backup, so no point was found at which every "
                    "transaction is whole: raise --rate, or the topic's min.compaction.lag.ms",
                    "topic " + *passed);
      }
      KRONIKA_TRY(TakeCut(cluster_, scope_, survey_, watcher_));
    }
  }

  // None also if another cut would not help.
  std::optional<std::string> FindTopicPastTheCut() const {
    if (!survey_.cut.is_paused) return std::nullopt;
    const auto has_later_commits = [](const Unfinished& each) {
      return !each.copy.doubts().commits.empty();
    };
    for (const auto& [name, partitions] : copies_) {
      if (survey_.contents.Has({name, 0}) && !survey_.cut.mirrored_topics.contains(name) &&
          std::ranges::any_of(partitions, has_later_commits))
        return name;
    }
    return std::nullopt;
  }

  Status ExtendEach(Order order) {
    for (std::size_t at = 0; at < survey_.infos.size();) {
      const StoredTopic& topic = survey_.contents.topics[at];
      Leaders leaders(cluster_, survey_.infos[at], watcher_);
      Status copied = OrderOf(topic) == order ? Extend(leaders, topic) : Status();
      if (copied) {
        ++at;
        continue;
      }
      if (!leaders.topic_deleted() || !scope_.topics.empty()) return copied;
      survey_.LeaveOut(at, watcher_);
    }
    return {};
  }

  Status Extend(Leaders& leaders, const StoredTopic& topic) {
    std::deque<Unfinished>& copies = copies_[topic.name];
    for (std::size_t at = 0; at < topic.partitions.size(); ++at) {
      const auto number = static_cast<std::int32_t>(at);
      if (at == copies.size()) {
        KRONIKA_ASSIGN(auto sink, store_.Create(wal::PartitionDirectory(topic.name, number)));
        copies.emplace_back(std::move(sink));
      }
      KRONIKA_TRY(
          copies[at].copy.Extend(leaders, {topic, number, survey_.cut, transactions_until_}));
    }
    return {};
  }

  Status ReadEndOfSchemas() {
    const auto schemas = survey_.FindSchemas();
    if (!schemas) return {};
    Status read = ReadEnds(cluster_, survey_.contents.topics[*schemas]);
    if (read || read.error().code != ErrorCode::kNotFound || !scope_.topics.empty()) return read;
    survey_.LeaveOut(*schemas, watcher_);
    return {};
  }

  Status Finish() {
    DoubtfulTransactions doubtful;
    for (StoredTopic& topic : survey_.contents.topics) {
      auto copies = copies_.extract(topic.name);
      for (std::size_t at = 0; Unfinished& each : copies.mapped()) {
        KRONIKA_TRY(watcher_.Passed(0, 0));
        doubtful.Add(topic.name + "-" + std::to_string(at), each.copy.doubts());
        KRONIKA_ASSIGN(topic.partitions[at], each.copy.Finish());
        ++at;
      }
    }
    for (const auto& [deleted, copies] : copies_) {
      for (std::int32_t number = 0; number < std::ssize(copies); ++number)
        store_.Remove(wal::PartitionDirectory(deleted, number));
    }
    doubtful.Report(CauseOfDoubts(survey_.cut), watcher_);
    return {};
  }

  client::Cluster& cluster_;
  const SurveyScope& scope_;
  Survey& survey_;
  LogStore& store_;
  Watcher& watcher_;
  const client::Moment transactions_until_ = cluster_.RequestDeadline();
  std::map<std::string, std::deque<Unfinished>> copies_;  // by topic and partition
};

}  // namespace

Status CopyTopics(client::Cluster& cluster, const SurveyScope& scope, Survey& survey,
                  LogStore& store, Watcher& watcher) {
  return TopicCopier(cluster, scope, survey, store, watcher).Run();
}

}  // namespace kronika::backup
