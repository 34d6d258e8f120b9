// See report_gatherer.h.
#include "broker/mirror/report_gatherer.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <utility>

#include "base/text/name_list.h"
#include "broker/rpc/payload_fields.h"
#include "broker/rpc/peer_calls.h"
#include "metadata/configs/protection.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::broker {

// What one broker responds with.
struct MirrorShare {
  struct Link {
    std::string name = {};
    std::int64_t bytes_per_second = 0;
    std::int64_t time_left_ms = -1;
    std::optional<LinkProgress> progress = {};
    bool throttled = false;
    static void Fields(auto& io, auto& self) {
      io(self.name, self.bytes_per_second, self.time_left_ms, self.progress, self.throttled);
    }
  };
  std::vector<Link> links;
  std::vector<LedMirror> partitions;
  static void Fields(auto& io, auto& self) {
    io(self.links, self.partitions);
    io.IgnoreRest();
  }
};

namespace {

constexpr Duration kMirrorReportTimeout = std::chrono::seconds(2);
constexpr std::size_t kMirrorReportsOnLoopMax = 512;
constexpr std::size_t kMirrorSharesOnLoopBytes = 64 << 10;

// Calls `done(work())`. Work that is `large` runs in the background, and must own what it uses.
void ComputeReportPart(Scope& scope, bool large, auto work, auto done) {
  if (!large) return done(work());
  const auto out = std::make_shared<decltype(work())>();
  scope.Background([out, work = std::move(work)]() mutable { *out = work(); },
                   [out, done = std::move(done)]() mutable { done(std::move(*out)); });
}

// Any thread. The mirrored topics of that link, or of all if `link` is empty.
std::vector<metadata::TopicPtr> TopicsToReport(const metadata::Image& image,
                                               std::string_view link) {
  const metadata::MirrorLink* only = metadata::FindMirrorLink(image, link);
  std::vector<metadata::TopicPtr> out;
  image.mirrored_topics.ForEach([&](const Uuid& id, const Uuid& its_link) {
    if (!link.empty() && (only == nullptr || only->id != its_link)) return;
    metadata::TopicPtr topic = image.FindTopic(id);
    if (topic && topic->mirror) out.push_back(std::move(topic));
  });
  return out;
}

// A report that the brokers' shares fill in.
class JoinedMirrorReport {
 public:
  JoinedMirrorReport(const metadata::Image& image, std::string_view name) {
    report_.cluster = image.cluster.ToString();
    report_.site_switch = image.site_switch;
    image.mirror_links.ForEach([&](const Uuid&, const auto& link) {
      if (name.empty() || link->name == name)
        report_.links.push_back({.link = *link, .time_left_ms = 0});
    });
    std::ranges::sort(report_.links, {}, [](const auto& each) { return each.link.name; });
    for (MirrorLinkReport& link : report_.links) {
      for (const metadata::TopicPtr& topic : metadata::TopicsOfLink(image, link.link.id)) {
        link.topics.push_back({.name = topic->name, .id = topic->id, .mirror = *topic->mirror});
        link.topics.back().partitions.resize(topic->partitions.size());
        if (IsMirroring(*topic) && IsProtected(*topic))
          protected_[link.link.id].push_back(topic->name);
      }
      for (MirrorTopicReport& topic : link.topics) topics_[topic.id] = &topic;
    }
  }

  void Add(MirrorShare share) {
    for (MirrorLinkReport& link : report_.links) {
      const auto found = std::ranges::find(share.links, link.link.name, &MirrorShare::Link::name);
      if (found == share.links.end()) continue;
      link.bytes_per_second += found->bytes_per_second;
      link.throttled = link.throttled || found->throttled;
      link.time_left_ms = MaxIfKnown(link.time_left_ms, found->time_left_ms);
      if (found->progress && found->progress->synced_at_ms >= link.progress.synced_at_ms)
        link.progress = std::move(*found->progress);
    }
    for (LedMirror& led : share.partitions) {
      const auto topic = topics_.find(led.id.topic);
      if (topic == topics_.end() || topic->second->mirror.period != led.period) continue;
      auto& partitions = topic->second->partitions;
      const auto number = static_cast<std::size_t>(led.id.number);
      // A deposed leader may not know it yet.
      if (number < partitions.size() && led.report.leader_epoch >= partitions[number].leader_epoch)
        partitions[number] = std::move(led.report);
    }
  }

  MirrorReport Finish(std::int64_t now_ms) {
    report_.now_ms = now_ms;
    for (MirrorLinkReport& link : report_.links) {
      SumLag(link);
      // A failover prints the notes, also when the source or the controller cannot be reached.
      if (const auto found = protected_.find(link.link.id); found != protected_.end())
        link.progress.notes.push_back(std::string(metadata::kProtectedMirrorsNote) +
                                      FirstNames(std::move(found->second)));
    }
    return std::move(report_);
  }

 private:
  static std::int64_t MaxIfKnown(std::int64_t one, std::int64_t other) {
    return one < 0 || other < 0 ? -1 : std::max(one, other);
  }

  static void SumLag(MirrorLinkReport& link) {
    link.lag_records = link.lag_ms = 0;
    for (const MirrorTopicReport& topic : link.topics) {
      if (topic.mirror.state != metadata::MirrorState::kMirroring) continue;
      for (const MirrorPartitionReport& each : topic.partitions) {
        link.lag_ms = MaxIfKnown(link.lag_ms, each.lag_ms);
        if (each.source_end < 0) link.lag_records = -1;
        if (link.lag_records >= 0)
          link.lag_records += std::max<std::int64_t>(each.source_end - each.copied_end, 0);
      }
    }
    if (link.lag_records <= 0) link.time_left_ms = link.lag_records;
  }

  MirrorReport report_;
  std::map<Uuid, MirrorTopicReport*> topics_;
  std::map<Uuid, std::vector<std::string>> protected_;  // names of topics, by link
};

// Any thread. The partitions of a missing or malformed share stay unknown.
MirrorReport JoinMirrorShares(const metadata::Image& image, std::string_view link,
                              const Slices& shares, std::int64_t now_ms) {
  JoinedMirrorReport joined(image, link);
  for (const Slice& bytes : shares) {
    auto share = ReadPayload<MirrorShare>(bytes.bytes(), "a malformed report of mirrors");
    if (share) joined.Add(std::move(*share));
  }
  return joined.Finish(now_ms);
}

}  // namespace

std::string_view NameOf(MirrorStop stop) {
  switch (stop) {
    case MirrorStop::kNone:
      return "";
    case MirrorStop::kDiverged:
      return "diverged";
    case MirrorStop::kTopicRecreated:
      return "topic_recreated";
    case MirrorStop::kTombstonesMissed:
      return "tombstones_missed";
    case MirrorStop::kEpochTooHigh:
      return "epoch_too_high";
    case MirrorStop::kInvalidBatch:
      return "invalid_batch";
    case MirrorStop::kLocalTail:
      return "local_tail";
  }
  return "unknown";  // from a later release
}

ReportGatherer::ReportGatherer(Environment environment) : environment_(std::move(environment)) {
  rpc::ReportMirrors::Serve(environment_.calls,
                            scope_.Guard([this](BrokerId, const Slice& link, Callback<Slice> done) {
                              ReportOwn(link.text(), std::move(done));
                            }));
}

void ReportGatherer::ReportOwn(std::string_view link, Callback<Slice> done) {
  const metadata::ImagePtr image = environment_.image();
  MirrorShare share;
  for (LinkSummary& each : environment_.summaries()) {
    if (!link.empty() && each.name != link) continue;
    share.links.push_back({each.name, each.bytes_per_second, each.time_left_ms,
                           std::move(each.progress), each.throttled});
  }
  // The partitions of a shard that does not answer stay unknown.
  auto join = [this, share = std::move(share),
               done = std::move(done)](std::vector<Result<std::vector<LedMirror>>> shards) mutable {
    for (auto& led : shards) {
      if (led) std::ranges::move(*led, std::back_inserter(share.partitions));
    }
    const bool large = share.partitions.size() > kMirrorReportsOnLoopMax;
    auto encode = [share = std::move(share)] { return Slice::CopyOf(WritePayload(share)); };
    ComputeReportPart(scope_, large, std::move(encode), std::move(done));
  };
  auto ask = [this, join = std::move(join)](std::vector<metadata::TopicPtr> topics) mutable {
    environment_.shards.AskAll<std::vector<LedMirror>>(
        [topics = std::move(topics)](ShardMirrors& shard,
                                     Callback<std::vector<LedMirror>> answer) mutable {
          shard.Report(std::move(topics), std::move(answer));
        },
        scope_.Guard(std::move(join)));
  };
  auto find = [image, name = std::string(link)] { return TopicsToReport(*image, name); };
  ComputeReportPart(scope_, image->mirrored_topics.size() > kMirrorReportsOnLoopMax,
                    std::move(find), std::move(ask));
}

void ReportGatherer::Gather(const std::string& link, Callback<MirrorReport> done) {
  if (scope_.ended()) return done(Fail(ErrorCode::kShutdown, "the broker is stopping"));
  const metadata::ImagePtr image = environment_.image();
  if (!link.empty() && metadata::FindMirrorLink(*image, link) == nullptr) {
    return done(Fail(ErrorCode::kNotFound,
                     "there is no mirror named " + link + "; `kronika mirror status` lists them"));
  }
  // Before the first link, other brokers may not know the call.
  if (image->mirror_links.empty())
    return done(JoinMirrorShares(*image, link, {}, scope_.WallNowMs()));
  auto brokers = image->RegisteredBrokers();
  if (!std::ranges::contains(brokers, environment_.self)) brokers.push_back(environment_.self);
  const auto add = std::make_shared<Callback<Slice>>(
      scope_.Guard([this, image, link, shares = Slices(), left = brokers.size(),
                    done = std::move(done)](Result<Slice> bytes) mutable {
        if (bytes) shares.push_back(std::move(*bytes));
        if (--left > 0) return;
        const bool large = TotalSize(shares) > kMirrorSharesOnLoopBytes;
        auto join = [image, link, shares = std::move(shares), now_ms = scope_.WallNowMs()] {
          return JoinMirrorShares(*image, link, shares, now_ms);
        };
        ComputeReportPart(scope_, large, std::move(join), std::move(done));
      }));
  const auto take = [add](Result<Slice> bytes) { (*add)(std::move(bytes)); };
  for (const BrokerId id : brokers) {
    if (id == environment_.self) continue;
    rpc::ReportMirrors::Send(environment_.calls, id, link.empty() ? Slice() : Slice::CopyOf(link),
                             kMirrorReportTimeout, take);
  }
  ReportOwn(link, take);
}

}  // namespace kronika::broker
