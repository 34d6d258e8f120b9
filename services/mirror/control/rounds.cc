// See rounds.h.
#include "services/mirror/control/rounds.h"

#include <iterator>
#include <ranges>

#include "services/mirror/control/local_groups.h"
#include "services/mirror/control/topics.h"

namespace kronika::mirror::control {

namespace {

constexpr std::size_t kConfigsPerRound = 500;
constexpr std::size_t kRemovedGroupsPerRound = 500;
// Unchanged offsets are written again this often, in case their group was deleted here.
constexpr std::int64_t kRewriteIntervalMs = 600'000;
constexpr client::Milliseconds kRemovalTimePerRound{1000};

// Whether the comparison lacked a part that it needs to find this kind.
bool IsUnread(DifferenceKind kind, const Sides& sides) {
  using enum DifferenceKind;
  if (kind == kAclOnlyHere || kind == kDenyKept || kind == kAclNarrowed || kind == kRightReturns)
    return !sides.settings->acls;
  if (kind == kDenyMissing) return !sides.settings->uncopied_denials;
  if (kind == kQuotaOnlyHere || kind == kQuotaDiffers) return !sides.settings->quotas;
  if (kind == kGroupConfigOnlyHere || kind == kGroupConfigsLeftOut)
    return !sides.settings->group_configs;
  if (kind == kPolicyDiffers || kind == kPolicyOnlyHere) return !sides.settings->topic_policies;
  if (kind == kOffsetMetadata || kind == kGroupLeftOut || kind == kChangelogLeftOut)
    return sides.source_offsets == nullptr;
  return (kind == kOffsetsOnlyHere || kind == kGroupNameTaken) &&
         (sides.source_offsets == nullptr || sides.local_offsets == nullptr);
}

}  // namespace

Status Rounds::Run(Session& session) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  progress_.problems = FindAclProblems(*image, session.link);
  if (session.link.state == metadata::LinkState::kActive) return Copy(session, *image);
  SetHolders({}, 0);
  return Watch(session, *image);
}

broker::LinkProgress Rounds::Progress(std::int64_t now_ms) const {
  broker::LinkProgress out = progress_;
  if (out.hold) {
    const bool overdue = now_ms - out.hold->since_ms >= kOffsetsHoldMaxMs;
    (overdue ? out.problems : out.notes).push_back(DescribeHold(holders_, overdue));
  }
  Differences shown = differences_;
  // The attempt to mirror such a topic reports the cause.
  std::erase_if(shown, [](const Difference& each) {
    return each.kind == DifferenceKind::kTopicMissing || each.kind == DifferenceKind::kNameTaken;
  });
  for (const Effect effect : {Effect::kLoses, Effect::kBlocks})
    std::ranges::move(DescribeDifferences(shown, effect), std::back_inserter(out.problems));
  std::ranges::move(DescribeLastingDifferences(shown), std::back_inserter(out.notes));
  return out;
}

GroupOffsets Rounds::WithoutLocalGroups(GroupOffsets only_here) const {
  std::erase_if(only_here, [&](const auto& each) {
    const auto tried = local_offsets_.find(each.first);
    return tried != local_offsets_.end() &&
           std::ranges::equal(std::views::keys(tried->second), std::views::keys(each.second));
  });
  return only_here;
}

Result<std::vector<broker::LateRecords>> Rounds::ReadLateRecords(
    Session& session, const client::ClusterInfo& source) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  KRONIKA_TRY(late_.Update(session, source, *image, progress_.late));
  return progress_.late;
}

// For a link that is paused or has ended.
Status Rounds::Watch(Session& session, const metadata::Image& image) {
  const bool ended = session.link.state == metadata::LinkState::kEnded;
  if (ended) {
    for (Difference& each : differences_) {
      if (each.kind == DifferenceKind::kRecreatedAfterFailover)
        each.kind = DifferenceKind::kRecreatedAfterEnd;
    }
    std::erase_if(differences_, [](const Difference& each) {
      return each.kind != DifferenceKind::kRecreatedAfterEnd;
    });
  } else if (std::ranges::all_of(TopicsOfLink(image, session.link.id),
                                 [](const auto& each) { return IsMirroring(*each); })) {
    progress_.late.clear();
    return {};
  }
  KRONIKA_ASSIGN(const auto source, DescribeSource(session));
  if (ended) {
    KRONIKA_ASSIGN(differences_, Compare({.link = session.link, .source = source, .image = image}));
  }
  return late_.Update(session, source, image, progress_.late);
}

Status Rounds::Copy(Session& session, const metadata::Image& image) {
  const auto topics = MirroringTopics(image, session.link.id);
  // This needs no source: after a disaster, the last snapshot is the one that matters.
  if (waiting_) session.NoteFailure("copy group offsets", WriteSnapshotIfCovered(session));
  if (topics.empty()) SetHolders({}, 0);
  KRONIKA_TRY(DescribeSource(session, std::vector<std::string>{}));
  const std::int64_t now_ms = client::WallMilliseconds();
  const auto read = topics.empty() ? ListedOffsets() : ReadGroupOffsets(session);
  const ListedOffsets* offsets = session.ValueOrProblem("read group offsets at the source", read);
  const bool needs_offsets = !topics.empty() && session.link.copies_offsets;
  if (!needs_offsets) offsets = nullptr;
  // Topics come after the offsets, since a group may have produced to a new one.
  KRONIKA_ASSIGN(const auto source, DescribeSource(session));
  const Status followed = FollowSourceTopics(session, source);
  session.NoteFailure("follow the source's topics", followed);
  auto read_here = offsets != nullptr ? ReadLocalOffsets(session) : ListedOffsets();
  ListedOffsets* local =
      session.ValueOrProblem("compare group offsets", read_here) != nullptr ? &*read_here : nullptr;
  if (offsets != nullptr && local != nullptr) {
    const GroupNames unrelated = FindUnrelatedGroups(image, session.link.id, *local);
    GroupOffsets groups = offsets->groups;
    EraseGroups(unrelated, groups);
    if (waiting_) EraseGroups(unrelated, waiting_->groups);
    if (followed && !waiting_)
      session.NoteFailure("copy group offsets",
                          CompleteSnapshot(session, source, {now_ms, groups}));
    session.NoteFailure("reserve groups", ReserveGroups(session, std::move(groups), written_));
  }

  if (configs_from_ >= topics.size()) configs_from_ = 0;
  const auto due = std::span(topics).subspan(
      configs_from_, std::min(kConfigsPerRound, topics.size() - configs_from_));
  configs_from_ += due.size();
  session.NoteFailure("copy topic configs",
                      CopyTopicConfigs(session, source, {due.begin(), due.end()}));
  const SourceSettings settings = ReadSettings(session, {&source, offsets, local, &narrowed_});
  CopySettings(session, settings, copied_configs_);
  const ListedOffsets none;
  session.NoteFailure(
      "compare the clusters",
      CompareAfterCopy(session, source, settings, needs_offsets ? offsets : &none, local));
  if (session.problems.empty()) progress_.synced_at_ms = client::WallMilliseconds();
  return late_.Update(session, source, image, progress_.late);
}

// The partitions are left to `status`, which has their present state. What is known of a part that
// could not be read stays.
Status Rounds::CompareAfterCopy(Session& session, const client::ClusterInfo& source,
                                const SourceSettings& settings, const ListedOffsets* offsets,
                                ListedOffsets* local) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  Sides sides{.link = session.link,
              .source = source,
              .image = *image,
              .settings = &settings,
              .source_offsets = offsets,
              .local_offsets = local,
              .offset_metadata_max = session.target.OffsetMetadataMax()};
  const bool compares_offsets =
      offsets != nullptr && !MirroringTopics(*image, session.link.id).empty();
  if (local != nullptr && compares_offsets)
    session.NoteFailure("remove group offsets", RemoveOffsetsOnlyHere(session, sides, *local));
  KRONIKA_ASSIGN(auto found, Compare(sides));
  std::erase_if(differences_, [&](const Difference& each) { return !IsUnread(each.kind, sides); });
  std::ranges::move(found, std::back_inserter(differences_));
  std::ranges::stable_sort(differences_, {}, &Difference::kind);
  return {};
}

// Takes the offsets that it has tried out of `local`. Those that are still there in the next round
// were committed here.
Status Rounds::RemoveOffsetsOnlyHere(Session& session, const Sides& sides, ListedOffsets& local) {
  GroupOffsets only_here = FindOffsetsOnlyHere(sides);
  std::erase_if(local_offsets_, [&](const auto& each) { return !only_here.contains(each.first); });
  GroupOffsets untried = KeepRemovable(WithoutLocalGroups(std::move(only_here)));
  while (untried.size() > kRemovedGroupsPerRound) untried.erase(std::prev(untried.end()));
  for (const auto& [group, offsets] : untried) {
    for (const auto& [where, committed] : offsets) {
      if (written_.contains(group)) written_[group].erase(where);
      if (waiting_ && waiting_->groups.contains(group)) waiting_->groups[group].erase(where);
    }
  }
  KRONIKA_ASSIGN(const auto left,
                 RemoveCopiedOffsets(session, untried, client::Now() + kRemovalTimePerRound));
  for (auto& [group, offsets] : untried) {
    if (left.contains(group)) continue;
    for (const auto& [where, committed] : offsets) local.groups[group].erase(where);
    local_offsets_[group] = std::move(offsets);
  }
  return {};
}

// A hold lasts from `since_ms` until it has no holders.
void Rounds::SetHolders(std::vector<Holder> holders, std::int64_t since_ms) {
  holders_ = std::move(holders);
  if (holders_.empty()) return progress_.hold.reset();
  const client::TopicPartition& first = holders_.front().where;
  progress_.hold = {progress_.hold ? progress_.hold->since_ms : since_ms, first.topic,
                    first.partition};
}

Status Rounds::CompleteSnapshot(Session& session, const client::ClusterInfo& source,
                                Snapshot snapshot) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  const auto topics = MirroringTopics(*image, session.link.id);
  if (!snapshot.groups.empty()) {
    // A group may have produced to the new topic, which is not copied.
    if (auto recreated = FindRecreatedHolders(source, topics); !recreated.empty()) {
      SetHolders(std::move(recreated), snapshot.read_at_ms);
      return {};
    }
    snapshot.ends = ReadEnds(session, source, topics);
  }
  KRONIKA_TRY(CheckAllKnown(snapshot.ends));
  KeepOffsetsOf(snapshot.ends, snapshot.groups);
  std::map<std::string, Uuid> ids;
  for (const metadata::TopicPtr& topic : topics) ids[topic->name] = topic->id;
  if (!std::ranges::includes(ids, topic_ids_) || snapshot.read_at_ms >= rewrite_at_ms_) {
    written_.clear();
    local_offsets_.clear();
    rewrite_at_ms_ = snapshot.read_at_ms + kRewriteIntervalMs;
  }
  topic_ids_ = std::move(ids);
  waiting_ = std::move(snapshot);
  return {};
}

Status Rounds::WriteSnapshotIfCovered(Session& session) {
  if (!waiting_->groups.empty()) {
    KRONIKA_ASSIGN(const auto report, session.target.Gather(session.link.name));
    std::map<std::string, Uuid> ids;
    for (const broker::MirrorTopicReport& topic : report.topics) ids[topic.name] = topic.id;
    // A topic was deleted here, to be copied anew.
    if (!std::ranges::includes(ids, topic_ids_)) {
      ForgetOffsets();
      return {};
    }
    SetHolders(FindHolders(report, waiting_->ends), waiting_->read_at_ms);
    if (progress_.hold) return {};
  }
  SetHolders({}, 0);
  const Snapshot covered = *std::exchange(waiting_, std::nullopt);
  KRONIKA_ASSIGN(progress_.groups, WriteGroupOffsets(session, covered.groups, written_));
  progress_.offsets_at_ms = covered.read_at_ms;
  return {};
}

}  // namespace kronika::mirror::control
