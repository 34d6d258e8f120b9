// See promotion.h.
#include "services/mirror/control/promotion.h"

#include "base/text/name_list.h"
#include "services/mirror/control/local_groups.h"
#include "services/mirror/control/open_transactions.h"
#include "services/mirror/control/topics.h"

namespace kronika::mirror::control {

namespace {

constexpr client::Milliseconds kPromotionPoll{100};
constexpr int kSwitchQuietRetries = 2;
// The removal of offsets gets this part of the time that is left, up to the maximum.
constexpr int kRemovalTimeDivisor = 4;
constexpr client::Moment::duration kRemovalTimeMax = client::Milliseconds(5000);

Status Refuse(std::string why) {
  return Fail(ErrorCode::kBusy, std::move(why));
}

std::string NamesOf(const GroupOffsets& groups) {
  std::vector<std::string> names;
  for (const auto& [group, offsets] : groups) names.push_back(group.first);
  return FirstNames(std::move(names));
}

// Every step before the deciding record. Their errors are refusals.
class Preparation {
 public:
  Preparation(Session& session, const broker::PromotionRequest& request, client::Moment deadline)
      : session_(session), request_(request), deadline_(deadline) {}

  const std::vector<metadata::TopicPtr>& topics() const { return topics_; }
  bool has_work() const {
    return whole_link() ? session_.link.state != metadata::LinkState::kEnded : !topics_.empty();
  }

  // A dry run is usually refused while the producers still run, and that is when they matter.
  std::vector<std::string> NotesOfRefusal() {
    std::vector<std::string> out;
    if (request_.dry_run && !ends_.empty()) {
      const auto differences = CompareProducers();
      if (session_.ValueOrProblem("compare producers", differences) != nullptr)
        out = DescribeDifferences(*differences, Effect::kRestarts);
    }
    out.insert(out.begin(), session_.problems.begin(), session_.problems.end());
    if (!settled_) out.insert(out.end(), early_losses_.begin(), early_losses_.end());
    return out;
  }

  Status Run(Rounds& rounds, broker::PromotionResponse& out) {
    KRONIKA_TRY(SelectTopics());
    if (!has_work()) return {};
    if (session_.link.state == metadata::LinkState::kPaused)
      return Refuse("the link is paused; run `kronika mirror resume` first");
    KRONIKA_ASSIGN(const auto source, Describe());
    if (!request_.dry_run) {
      KRONIKA_TRY(FollowSourceTopics(session_, source));
      KRONIKA_TRY(SelectTopics());
    }
    KRONIKA_ASSIGN(ends_, ReadAllEnds());
    KRONIKA_TRY(CheckCopyEarly());
    KRONIKA_ASSIGN(const auto image, session_.target.Image());
    PartialPromotionGuard guard(*image, session_.link, topics_, whole_link());
    KRONIKA_TRY(guard.Check(session_, source_));
    const client::Moment quiet_until = client::Now() + client::Milliseconds(request_.quiet_ms);
    settings_ = ReadSettings(session_);
    if (!request_.dry_run) {
      session_.NoteFailure("copy topic configs", CopyTopicConfigs(session_, source, topics_));
      CopySettings(session_, settings_, rounds.copied_configs());
    }
    producers_.active = ReadActiveProducers(session_, source, topics_);
    KRONIKA_TRY(AwaitQuiet(quiet_until));
    KRONIKA_TRY(AwaitCopy());
    KRONIKA_TRY(AwaitTransactions(guard));
    return MoveClients(rounds, guard, out);
  }

 private:
  bool whole_link() const { return request_.topics.empty(); }

  Status Pause() {
    client::Pause(kPromotionPoll);
    KRONIKA_ASSIGN(const auto image, session_.target.Image());
    // The controller would refuse the deciding record, and another attempt may be waiting.
    const metadata::MirrorLink* link = FindMirrorLink(*image, session_.link.id);
    if (request_.is_switch() &&
        (link == nullptr || link->switch_attempt != request_.switch_attempt))
      return Refuse("another command has cancelled the switch, or taken it over");
    return {};
  }

  Status SelectTopics() {
    KRONIKA_ASSIGN(const auto image, session_.target.Image());
    const std::set<std::string> named(request_.topics.begin(), request_.topics.end());
    for (const std::string& name : named) {
      const metadata::TopicPtr topic = image->FindTopic(name);
      if (!topic || !topic->mirror || topic->mirror->link != session_.link.id)
        return Refuse("the link has no topic " + name +
                      "; `kronika mirror status` lists its topics");
    }
    topics_ = MirroringTopics(*image, session_.link.id);
    if (!whole_link())
      std::erase_if(topics_, [&](const auto& each) { return !named.contains(each->name); });
    return {};
  }

  Result<client::ClusterInfo> Describe() {
    auto source = DescribeSource(session_);
    if (source) return source;
    return Fail(ErrorCode::kUnavailable, "cannot reach the source (" + source.error().Describe() +
                                             "); if it is lost, run `kronika mirror failover`");
  }

  // With the source as it was last described. The result borrows `image`.
  Sides SidesWith(const metadata::Image& image) const {
    return {.link = session_.link,
            .source = source_,
            .image = image,
            .only = {request_.topics.begin(), request_.topics.end()},
            .late = &late_};
  }

  // `active` stays: it was read during the quiet time.
  Status ReadProducers() {
    KRONIKA_ASSIGN(auto read, ReadTransactionalIds(session_));
    read.active = std::move(producers_.active);
    producers_ = std::move(read);
    return {};
  }

  Result<Differences> CompareProducers() {
    KRONIKA_TRY(ReadProducers());
    KRONIKA_ASSIGN(const auto image, session_.target.Image());
    Sides sides = SidesWith(*image);
    sides.producers = &producers_;
    return Compare(sides);
  }

  // Only the end of the whole link concerns the topics whose mirror has ended before.
  Status ReadLateRecords(Rounds& rounds) {
    if (!whole_link()) return {};
    for (;;) {
      KRONIKA_ASSIGN(late_, rounds.ReadLateRecords(session_, source_));
      const std::string& unread = rounds.late_watch().unread();
      if (unread.empty() || request_.accept_loss) return {};
      if (client::Now() >= deadline_) {
        return Refuse("cannot tell whether the source has late records in " + unread +
                      ", whose mirror has ended; bring that partition online, or pass "
                      "--accept-loss");
      }
      KRONIKA_TRY(Pause());
      KRONIKA_ASSIGN(source_, Describe());
    }
  }

  static Status CheckObstacles(const Differences& differences) {
    const auto obstacles = DescribeDifferences(differences, Effect::kBlocks);
    return obstacles.empty() ? Status() : Refuse(obstacles.front());
  }

  Result<Differences> CompareOrRefuse(const Sides& sides) const {
    KRONIKA_ASSIGN(auto differences, Compare(sides));
    if (!request_.follows_deletions) KeepDeletedRecords(differences);
    KRONIKA_TRY(CheckObstacles(differences));
    return differences;
  }

  // An election at the source is waited for.
  Result<Ends> ReadAllEnds() {
    for (;;) {
      KRONIKA_ASSIGN(source_, Describe());
      KRONIKA_ASSIGN(const auto image, session_.target.Image());
      KRONIKA_ASSIGN(const auto differences, CompareOrRefuse(SidesWith(*image)));
      if (settled_) KRONIKA_TRY(CheckLosses(differences));
      Ends ends = ReadEnds(session_, source_, topics_);
      const Status known = CheckAllKnown(ends);
      if (known) return ends;
      if (client::Now() >= deadline_) return std::unexpected(known.error());
      KRONIKA_TRY(Pause());
    }
  }

  // While producers still write, so that nobody stops them for a promotion that cannot pass.
  Status CheckCopyEarly() {
    KRONIKA_ASSIGN(copy_, session_.target.Gather(session_.link.name));
    KRONIKA_ASSIGN(const auto image, session_.target.Image());
    Sides sides = SidesWith(*image);
    sides.copy = &copy_;
    KRONIKA_ASSIGN(const auto differences, CompareOrRefuse(sides));
    early_losses_ = DescribeDifferences(differences, Effect::kLoses);
    return {};
  }

  // In a switch, batches that were accepted before the listeners closed may still be committed.
  Status AwaitQuiet(client::Moment until) {
    for (int retries = request_.is_switch() ? kSwitchQuietRetries : 0;; --retries) {
      while (client::Now() < until) KRONIKA_TRY(Pause());
      if (retries == 0) return CheckEndsUnchanged();
      KRONIKA_ASSIGN(const auto now, ReadAllEnds());
      if (std::exchange(ends_, now) == now) return {};
      until = client::Now() + client::Milliseconds(request_.quiet_ms);
    }
  }

  Status CheckEndsUnchanged() {
    KRONIKA_ASSIGN(const auto now, ReadAllEnds());
    if (now == ends_) return {};
    std::vector<std::string> moved;
    for (const auto& [topic, after] : now) {
      const auto& before = ends_.at(topic);
      for (std::size_t at = 0; at < after.size(); ++at) {
        if (at >= before.size() || before[at] != after[at])
          moved.push_back(fmt::format("{}-{}", topic, at));
      }
    }
    return Refuse("producers still write to " + FirstNames(moved) +
                  " at the source; stop them or close its client listener, then retry");
  }

  Status CheckLosses(const Differences& differences) const {
    const auto losses = DescribeDifferences(differences, Effect::kLoses);
    if (losses.empty() || request_.accept_loss) return {};
    return Refuse(fmt::format("{}; to promote without them, pass --accept-loss",
                              fmt::join(losses, "; also, ")));
  }

  // Stable offsets do not count here: the end aborts what is open.
  Status AwaitCopy() {
    for (;;) {
      KRONIKA_ASSIGN(copy_, session_.target.Gather(session_.link.name));
      KRONIKA_ASSIGN(const auto image, session_.target.Image());
      Sides sides = SidesWith(*image);
      sides.copy = &copy_;
      sides.ends = &ends_;
      const Differences differences = CompareLogs(sides);
      KRONIKA_TRY(CheckObstacles(differences));
      const auto behind = DescribeDifferences(differences, Effect::kPending);
      if (behind.empty()) return {};
      if (client::Now() >= deadline_)
        return Refuse(behind.front() + " in time; retry when `kronika mirror status` shows no lag");
      KRONIKA_TRY(Pause());
    }
  }

  Status AwaitTransactions(PartialPromotionGuard& guard) {
    for (;;) {
      KRONIKA_ASSIGN(auto awaited, guard.Check(session_, source_));
      if (awaited.empty()) return {};
      if (client::Now() >= deadline_) {
        return Refuse("the open transactions of " + FirstNames(std::move(awaited)) +
                      " may still write to a promoted topic; retry when they have ended");
      }
      KRONIKA_TRY(Pause());
    }
  }

  void RemoveOffsetsInTime(const GroupOffsets& stale) {
    const client::Moment now = client::Now();
    const auto time = std::min(kRemovalTimeMax, (deadline_ - now) / kRemovalTimeDivisor);
    const auto left = RemoveCopiedOffsets(session_, stale, now + time);
    if (session_.ValueOrProblem("remove group offsets", left) == nullptr || left->empty()) return;
    session_.notes.push_back(
        "there was no time to remove copied offsets that the source lacks; check these groups: " +
        NamesOf(*left));
  }

  bool IsNoted(DifferenceKind kind) const {
    using enum DifferenceKind;
    if (kind == kProducerIdCollides) return false;  // the response has a field for these
    if (kind == kTransactionalIdInUse) return request_.dry_run;  // else the coordinators decide
    if (kind == kSettingPending) return !request_.dry_run;  // a dry run has not copied the settings
    return EffectOf(kind) != Effect::kPending;              // the offsets are written next
  }

  // Removes the copies of offsets that the source has deleted, and notes every difference that will
  // outlast the promotion. Losses are first judged here, so that one refusal has them all.
  Status SettleDifferences(Rounds& rounds, const ListedOffsets& offsets,
                           broker::PromotionResponse& out) {
    KRONIKA_TRY(ReadLateRecords(rounds));
    KRONIKA_ASSIGN(deleted_, FindDeletedRecords(session_, source_, topics_));
    KRONIKA_ASSIGN(const auto image, session_.target.Image());
    Sides sides = SidesWith(*image);
    sides.copy = &copy_;
    sides.ends = &ends_;
    sides.deleted = &deleted_;
    sides.settings = &settings_;
    sides.producers = &producers_;
    sides.source_offsets = &offsets;
    sides.offset_metadata_max = session_.target.OffsetMetadataMax();
    auto local = ReadLocalOffsets(session_);
    if (!local)
      return Refuse("cannot read this cluster's groups (" + local.error().Describe() + "); retry");
    sides.local_offsets = &*local;
    unrelated_groups_ = FindUnrelatedGroups(*image, session_.link.id, *local);
    const auto stale = KeepRemovable(rounds.WithoutLocalGroups(FindOffsetsOnlyHere(sides)));
    if (!stale.empty() && !request_.dry_run) {
      rounds.ForgetOffsets();
      RemoveOffsetsInTime(stale);
      auto left = ReadLocalOffsets(session_);
      if (session_.ValueOrProblem("compare group offsets", left) != nullptr)
        *local = std::move(*left);
    }
    KRONIKA_ASSIGN(auto differences, CompareOrRefuse(sides));
    settled_ = true;
    KRONIKA_TRY(CheckLosses(differences));
    const std::set<std::int64_t> forgotten = FindCollidingProducerIds(sides);
    out.forgotten_producers.assign(forgotten.begin(), forgotten.end());
    std::erase_if(differences, [&](const Difference& each) { return !IsNoted(each.kind); });
    for (const Effect effect : {Effect::kLoses, Effect::kDeletes, Effect::kPending,
                                Effect::kRestarts, Effect::kStays, Effect::kLeftOut})
      std::ranges::move(DescribeDifferences(differences, effect),
                        std::back_inserter(session_.notes));
    if (request_.dry_run && !stale.empty())
      session_.notes.push_back(
          "of the offsets that the source lacks, the promotion will remove those that are copies, "
          "in these groups: " +
          NamesOf(stale));
    return {};
  }

  Status MoveClients(Rounds& rounds, PartialPromotionGuard& guard, broker::PromotionResponse& out) {
    // In this order, the offsets include those of every transaction that is listed as committed.
    KRONIKA_TRY(ReadProducers());
    KRONIKA_ASSIGN(auto ids, SelectMovingIds(producers_, ends_, whole_link()));
    const auto is_open = [](const auto& each) { return each.state == "Ongoing"; };
    SourceTransactions open;
    std::ranges::copy_if(ids, std::back_inserter(open), is_open);
    std::erase_if(ids, is_open);
    if (request_.is_switch()) KRONIKA_TRY(CheckNoTransactionIsOpen(open, copy_));
    KRONIKA_ASSIGN(auto offsets, ReadGroupOffsets(session_));
    if (!offsets.denied.empty())
      return Refuse("groups would lose their offsets; let the link DESCRIBE them at the source");
    KRONIKA_TRY(CheckEndsUnchanged());
    KRONIKA_TRY(SettleDifferences(rounds, offsets, out));
    GroupOffsets& groups = offsets.groups;
    EraseGroups(unrelated_groups_, groups);
    KRONIKA_TRY(NoteWaitingGroups(groups));
    KeepOffsetsOf(ends_, groups);
    KRONIKA_TRY(LeaveOutGroupsInUse(groups));
    out.groups = std::ssize(groups);
    if (!request_.dry_run) {
      rounds.ForgetOffsets();
      GroupOffsets written;
      KRONIKA_ASSIGN(out.groups, WriteGroupOffsets(session_, groups, written));
    }
    if (request_.is_switch() && out.groups < std::ssize(groups))
      return Refuse("some groups have members or another type here, and would lose their offsets");
    KRONIKA_TRY(AdoptTransactionalIds(session_, producers_, std::move(ids), request_.dry_run, out));
    KRONIKA_TRY(CheckStillWanted(guard));
    const bool deletes = request_.follows_deletions && !request_.dry_run && !deleted_.empty();
    if (deletes) KRONIKA_TRY(DeleteCopies(session_, deleted_));
    // This fences their producers, so it comes as late as it can.
    KRONIKA_TRY(AdoptTransactionalIds(session_, producers_, open, request_.dry_run, out));
    if (deletes || !open.empty()) KRONIKA_TRY(CheckStillWanted(guard));
    if (request_.follows_deletions) SkipDeleted(deleted_, groups);
    NoteRepeats(session_, ends_, groups);
    return {};
  }

  Status LeaveOutGroupsInUse(GroupOffsets& groups) {
    if (groups.empty()) return {};
    KRONIKA_ASSIGN(const auto with_members, ListGroupsWithMembers(session_));
    std::vector<std::string> names;
    for (const SourceGroup& group : with_members) {
      if (groups.erase(group) > 0) names.push_back(group.first);
    }
    if (names.empty()) return {};
    if (request_.is_switch()) return Refuse(NoteOfGroupsInUse(names));
    if (!request_.accept_loss)
      return Refuse(NoteOfGroupsInUse(names) + "; stop them and retry, or pass --accept-loss");
    session_.notes.push_back(NoteOfGroupsInUse(names));
    return {};
  }

  Status CheckStillWanted(PartialPromotionGuard& guard) {
    KRONIKA_TRY(guard.Check(session_, source_));
    KRONIKA_TRY(CheckEndsUnchanged());
    if (client::Now() < deadline_) return {};
    // The operator has been told of a timeout by now, and may have reopened the source.
    return Refuse("the promotion took too long; retry with a higher --wait-ms");
  }

  Status NoteWaitingGroups(const GroupOffsets& groups) {
    KRONIKA_ASSIGN(const auto image, session_.target.Image());
    const auto is_promoted = [&](const auto& each) { return ends_.contains(each.first.topic); };
    const auto stays = [&](const auto& each) {
      const metadata::TopicPtr topic = image->FindTopic(each.first.topic);
      return topic && IsMirroring(*topic) && !is_promoted(each);
    };
    std::vector<std::string> names;
    for (const auto& [group, offsets] : groups) {
      if (std::ranges::any_of(offsets, is_promoted) && std::ranges::any_of(offsets, stays))
        names.push_back(group.first);
    }
    if (!names.empty())
      session_.notes.push_back(
          "these groups cannot move until their other topics are promoted too: " +
          FirstNames(names));
    return {};
  }

  Session& session_;
  const broker::PromotionRequest& request_;
  const client::Moment deadline_;
  std::vector<metadata::TopicPtr> topics_;
  Ends ends_;
  client::ClusterInfo source_;
  SourceSettings settings_;
  ListedProducers producers_;
  broker::MirrorLinkReport copy_;
  std::vector<broker::LateRecords> late_;
  std::vector<DeletedRecords> deleted_;
  GroupNames unrelated_groups_;
  std::vector<std::string> early_losses_;
  bool settled_ = false;
};

}  // namespace

Result<broker::PromotionResponse> Promote(Session& session, Rounds& rounds,
                                          const metadata::Caller& caller,
                                          const broker::PromotionRequest& request,
                                          client::Moment deadline) {
  session.shared_producer_ids_end = request.shared_producer_ids_end;
  Preparation preparation(session, request, deadline);
  broker::PromotionResponse out;
  const Status ready = preparation.Run(rounds, out);
  KRONIKA_TRY(session.target.Image());
  if (!ready)
    return broker::PromotionResponse{.refusals = {ready.error().Describe()},
                                     .notes = preparation.NotesOfRefusal()};
  metadata::MirrorEnded ended{.link = session.link.id,
                              .state = metadata::MirrorState::kPromoted,
                              .shared_producer_ids_end = request.shared_producer_ids_end,
                              .switch_attempt = request.switch_attempt};
  for (const metadata::TopicPtr& topic : preparation.topics()) {
    out.topics.push_back(topic->name);
    if (!request.topics.empty()) ended.topics.push_back(topic->id);
  }
  if (preparation.has_work() && !request.dry_run)
    KRONIKA_TRY(EndMirrorsAndTidyAcls(session, caller, ended));
  out.notes = session.problems;
  out.notes.insert(out.notes.end(), session.notes.begin(), session.notes.end());
  return out;
}

}  // namespace kronika::mirror::control
