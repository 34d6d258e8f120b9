// See reversal_plan.h.
#include "cmd/kronika/mirror/reversal_plan.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>

#include "cmd/kronika/mirror/report_view.h"
#include "metadata/image/mirror_lookup.h"
#include "services/mirror/control/topic_relation.h"

namespace kronika::cmd::mirrors {
namespace {

using broker::MirrorLinkReport;
using broker::MirrorPartitionReport;
using broker::MirrorTopicReport;

std::unexpected<Error> RefuseReversal(const std::string& cause) {
  return Fail(ErrorCode::kInvalidArgument, "nothing was changed: " + cause);
}

bool HasStop(const MirrorTopicReport& topic, broker::MirrorStop stop) {
  return std::ranges::count(topic.partitions, stop, &MirrorPartitionReport::stop) > 0;
}

void KeepTail(const std::string& name, const Uuid& id, ReversalPlan& plan) {
  plan.kept.push_back({id, mirror::control::KeptTailName(name, id)});
  plan.copied_anew[name] = plan.kept.back().new_name;
}

// The end of a mirror writes one marker for each transaction that it aborts.
std::int64_t EndOfOwnMarkers(const MirrorPartitionReport& partition) {
  return partition.copied_end + std::ssize(partition.transactions);
}

// By the old source's clock; -1: unknown. Only its age passes from one cluster to the other, so
// their clocks need not agree.
std::int64_t TimeOfSwitch(const ReversalFacts& facts, const MirrorTopicReport& topic) {
  const SwitchTraces& current = facts.current_traces;
  const auto found = current.switched_at_ms.find(topic.id);
  if (facts.old_traces.now_ms < 0 || found == current.switched_at_ms.end()) return -1;
  const std::int64_t age_ms = current.now_ms - found->second;
  if (age_ms < 0) return -1;  // that clock was set back
  return std::max<std::int64_t>(facts.old_traces.now_ms - age_ms, 0);
}

bool HaveEquivalentMarkers(const ReversalFacts& facts, const MirrorTopicReport& topic,
                           std::int32_t partition) {
  constexpr std::int64_t kDelaysPerRetention = 10;
  const auto old = facts.old_traces.markers.find({topic.name, partition});
  if (old == facts.old_traces.markers.end()) return false;
  // The other log got its markers at the end of its mirror, even if it has compacted them away.
  if (TimeOfSwitch(facts, topic) >= 0) return true;
  // Otherwise the log counts its lag from its last batch (safety rule M3). In a compacted topic, a
  // marker that was written long after the switch would then hide missed tombstones.
  const auto current = facts.current_traces.markers.find({topic.name, partition});
  if (current == facts.current_traces.markers.end()) return false;
  const std::optional<std::int64_t> retention_ms = current->second.delete_retention_ms;
  return !retention_ms || old->second.written_at_ms - current->second.written_at_ms <=
                              *retention_ms / kDelaysPerRetention;
}

// Whether the old topic has exactly the records that were copied from it.
bool EndsWithTheCopy(const ReversalFacts& facts, const mirror::inspect::LocalTopic& old,
                     const MirrorTopicReport& topic) {
  if (old.id != topic.mirror.source_topic || old.ends.size() > topic.partitions.size())
    return false;
  if (HasStop(topic, broker::MirrorStop::kDiverged) ||
      HasStop(topic, broker::MirrorStop::kLocalTail))
    return false;
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const std::int64_t end = i < old.ends.size() ? old.ends[i] : 0;
    const bool has_markers = HaveEquivalentMarkers(facts, topic, static_cast<std::int32_t>(i));
    const MirrorPartitionReport& partition = topic.partitions[i];
    if (end != (has_markers ? EndOfOwnMarkers(partition) : partition.copied_end)) return false;
  }
  return true;
}

// False: a link of the old source mirrors it already.
Result<bool> NeedsReversal(const ReversalFacts& facts, const MirrorTopicReport& topic) {
  for (const MirrorLinkReport& link : facts.old.links) {
    const MirrorTopicReport* old = FindTopicReport(link, topic.name);
    if (old == nullptr) continue;
    const bool from_here = link.link.source_cluster == facts.current.cluster;
    if (from_here && StillMirrors(*old)) return false;
    if (StillMirrors(*old)) {
      return RefuseReversal(
          fmt::format("the old source mirrors topic {} from another cluster; end its link {} first",
                      topic.name, link.link.name));
    }
    // Each reversal raises the floor, so the higher one belongs to the later mirror.
    if (from_here && old->mirror.epoch_floor > topic.mirror.epoch_floor) {
      return RefuseReversal(
          fmt::format("topic {} has since been promoted or failed over in the old source; swap "
                      "--admin and --old-admin",
                      topic.name));
    }
  }
  // A mirror takes no local transaction marker, so a commit would be acknowledged and then lost.
  if (const auto old = facts.old_topics.find(topic.name);
      old != facts.old_topics.end() && old->second.open_transaction) {
    return RefuseReversal(fmt::format(
        "topic {} has an open transaction in the old source; wait until it ends or times "
        "out, or use `kronika txn list` and `kronika txn abort` there",
        topic.name));
  }
  if (std::ranges::all_of(topic.partitions, &MirrorPartitionReport::ended)) return true;
  return RefuseReversal(
      fmt::format("some partitions of topic {} do not accept writes yet; see `kronika mirror "
                  "status --partitions`",
                  topic.name));
}

void PlanTopic(const ReversalFacts& facts, const MirrorTopicReport& topic, ReversalPlan& plan) {
  const auto found = facts.old_topics.find(topic.name);
  if (found == facts.old_topics.end()) {
    plan.copied_anew.try_emplace(topic.name);
    return;
  }
  const mirror::inspect::LocalTopic& old = found->second;
  if (!EndsWithTheCopy(facts, old, topic)) return KeepTail(old.name, old.id, plan);
  std::int32_t epoch = 0;
  for (const auto& partition : topic.partitions) epoch = std::max(epoch, partition.leader_epoch);
  const Term floor{static_cast<std::uint64_t>(epoch) + metadata::kMirrorEpochDistance};
  plan.begun.push_back({old.id,
                        {.source_topic = topic.id,
                         .epoch_floor = floor,
                         .begins_at = old.ends,
                         .switched_at_ms = TimeOfSwitch(facts, topic)}});
  plan.continued.push_back(topic.name);
}

// Takes up the link back that an earlier run has created.
Status ContinueLinkBack(const ReversalFacts& facts, const MirrorLinkReport& back,
                        const std::vector<std::string>& names, ReversalPlan& plan) {
  KRONIKA_ASSIGN(const auto selects, metadata::CompileMirrorFilter(back.link.topics));
  const auto covers = [&](const std::string& name) {
    return selects(name) && !std::ranges::binary_search(back.link.ended_topics, name);
  };
  if (back.link.source_cluster != facts.current.cluster ||
      back.link.bootstrap != facts.wanted.bootstrap || back.link.profile != facts.wanted.profile ||
      !std::ranges::all_of(names, covers)) {
    return RefuseReversal(
        fmt::format("the old source has a link {} with another source or other topics; choose a "
                    "new name with --old-link",
                    back.link.name));
  }
  plan.link = back.link;
  for (const MirrorTopicReport& topic : back.topics) {
    if (!StillMirrors(topic)) continue;
    if (HasStop(topic, broker::MirrorStop::kLocalTail)) {
      KeepTail(topic.name, topic.id, plan);
    } else if (topic.mirror.begins_at.empty()) {
      plan.copied_anew.try_emplace(topic.name);
    } else {
      plan.continued.push_back(topic.name);
    }
  }
  std::ranges::sort(plan.continued);
  return {};
}

metadata::MirrorLink NewLinkBack(const ReversalFacts& facts,
                                 const std::vector<std::string>& names) {
  const MirrorLinkReport& forward = facts.current.links.front();
  metadata::MirrorLink link = facts.wanted;
  link.source_cluster = facts.current.cluster;
  link.state = metadata::LinkState::kPaused;
  link.topics = forward.link.topics;
  link.groups = forward.link.groups;
  link.bytes_per_second = forward.link.bytes_per_second;
  link.copies_offsets = forward.link.copies_offsets;
  // Links in both directions would bring back each other's removed ACLs and quotas.
  const bool ended = forward.link.state == metadata::LinkState::kEnded;
  link.acls = forward.link.narrows_acls() ? metadata::AclScope::kMirroredBack : forward.link.acls;
  if (!ended) link.acls = metadata::AclScope::kNone;
  link.copies_quotas = ended && forward.link.copies_quotas;
  const auto pattern = [](const std::vector<std::string>& literals) {
    return absl::StrReplaceAll(fmt::format("{}", fmt::join(literals, "|")), {{".", "\\."}});
  };
  std::vector<std::string> others;  // reversed earlier, through another link
  for (const MirrorTopicReport& topic : forward.topics) {
    if (!std::ranges::binary_search(names, topic.name)) others.push_back(topic.name);
  }
  if (!ended) {
    link.topics = {.include = {pattern(names)}};
  } else if (!others.empty()) {
    link.topics.exclude.push_back(pattern(others));
  }
  // Kept tails stay in their cluster, unless the forward link has mirrored one.
  const std::string tails = R"(.*\.tail-[\w-]{8})";
  const auto is_tail = metadata::CompileMirrorFilter({.include = {tails}});
  if (ended && is_tail && std::ranges::none_of(names, std::cref(*is_tail)) &&
      std::ranges::count(link.topics.exclude, tails) == 0)
    link.topics.exclude.push_back(tails);
  return link;
}

}  // namespace

std::vector<broker::LateRecords> FindPossibleMarkers(const ReversalFacts& facts) {
  std::vector<broker::LateRecords> out;
  for (const MirrorLinkReport& forward : facts.current.links) {
    for (const MirrorTopicReport& topic : forward.topics) {
      const auto old = facts.old_topics.find(topic.name);
      if (old == facts.old_topics.end()) continue;
      const std::vector<std::int64_t>& ends = old->second.ends;
      for (std::size_t i = 0; i < std::min(ends.size(), topic.partitions.size()); ++i) {
        const MirrorPartitionReport& each = topic.partitions[i];
        if (each.ended && ends[i] > each.copied_end && ends[i] == EndOfOwnMarkers(each))
          out.push_back({topic.name, static_cast<std::int32_t>(i), each.copied_end, ends[i]});
      }
    }
  }
  return out;
}

mirror::control::Differences KeepRemaining(const ReversalPlan& plan,
                                           mirror::control::Differences differences) {
  using mirror::control::Effect;
  std::erase_if(differences, [&](const mirror::control::Difference& each) {
    if (each.kind == mirror::control::DifferenceKind::kNameTaken)
      return std::ranges::binary_search(plan.continued, each.subject) ||
             plan.copied_anew.contains(each.subject);
    if (each.kind == mirror::control::DifferenceKind::kRevokedAtSource ||
        each.kind == mirror::control::DifferenceKind::kRightReturns)
      return false;
    return EffectOf(each.kind) != Effect::kStays && EffectOf(each.kind) != Effect::kLeftOut;
  });
  return differences;
}

Result<ReversalPlan> PlanReversal(const ReversalFacts& facts) {
  ReversalPlan plan;
  std::vector<std::string> names;
  for (const MirrorLinkReport& forward : facts.current.links) {
    if (forward.link.source_cluster != facts.old.cluster) {
      return RefuseReversal(
          fmt::format("--old-admin belongs to cluster {}, but the link's source is {}",
                      facts.old.cluster, forward.link.source_cluster));
    }
    for (const MirrorTopicReport& topic : forward.topics) {
      if (StillMirrors(topic)) continue;
      KRONIKA_ASSIGN(const bool needed, NeedsReversal(facts, topic));
      if (!needed) continue;
      names.push_back(topic.name);
      PlanTopic(facts, topic, plan);
    }
  }
  for (const MirrorLinkReport& back : facts.old.links) {
    if (back.link.name != facts.wanted.name) continue;
    if (back.link.state != metadata::LinkState::kEnded) {
      KRONIKA_TRY(ContinueLinkBack(facts, back, names, plan));
      return plan;
    }
    plan.obsolete_link = back.link.id;
  }
  if (facts.current.links.empty())
    return RefuseReversal(
        "there is no such link; --admin must name the cluster that was promoted or failed over");
  if (names.empty())
    return RefuseReversal("the link has no topic to reverse; promote it or fail over first");
  plan.link = NewLinkBack(facts, names);
  return plan;
}

}  // namespace kronika::cmd::mirrors
