// See comparison_reads.h.
#include "services/mirror/control/comparison_reads.h"

#include "services/mirror/control/late_records.h"
#include "services/mirror/control/topics.h"

namespace kronika::mirror::control {

Result<Differences> ReadAndCompare(Session& session, const ComparisonScope& scope) {
  const std::set<std::string>& only = scope.only;
  const metadata::MirrorLink& link = session.link;
  KRONIKA_ASSIGN(const auto source, DescribeSource(session));
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  Sides sides{
      .link = link, .source = source, .image = *image, .only = only, .reverses = scope.reverses};
  if (link.state == metadata::LinkState::kEnded) return Compare(sides);

  broker::MirrorLinkReport copy;
  if (!link.id.IsZero()) {
    KRONIKA_ASSIGN(copy, session.target.Gather(link.name));
  }
  sides.copy = &copy;
  auto topics = MirroringTopics(*image, link.id);
  if (!only.empty())
    std::erase_if(topics, [&](const auto& each) { return !only.contains(each->name); });
  const auto configs = ReadTopicConfigs(session, topics);
  sides.topic_configs = session.ValueOrProblem("compare topic configs", configs);
  const auto deleted =
      scope.reverses ? std::vector<DeletedRecords>() : FindDeletedRecords(session, source, topics);
  sides.deleted = session.ValueOrProblem("compare log starts", deleted);
  const SourceSettings settings =
      only.empty() ? ReadSettings(session, {.source = &source}) : SourceSettings();
  sides.settings = &settings;
  const auto theirs = ReadGroupOffsets(session);
  sides.source_offsets = session.ValueOrProblem("read group offsets at the source", theirs);
  const auto ours = ReadLocalOffsets(session);
  sides.local_offsets = session.ValueOrProblem("compare group offsets", ours);
  sides.offset_metadata_max = session.target.OffsetMetadataMax();
  if (!scope.reads_producers) return Compare(sides);

  auto producers = ReadTransactionalIds(session);
  if (producers) producers->active = ReadActiveProducers(session, source, topics);
  sides.producers = session.ValueOrProblem("compare producers", producers);
  return Compare(sides);
}

Result<Differences> ReadAndCompareEnded(Session& session) {
  if (session.link.ended_topics.empty()) return {};
  KRONIKA_ASSIGN(const auto source, DescribeSource(session));
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  std::vector<broker::LateRecords> late;
  LateRecordWatch watch;
  KRONIKA_TRY(watch.Update(session, source, *image, late));
  if (!watch.unread().empty())
    session.problems.push_back("cannot tell whether the source has late records in " +
                               watch.unread());
  KRONIKA_ASSIGN(auto out,
                 Compare({.link = session.link, .source = source, .image = *image, .late = &late}));
  std::erase_if(out,
                [](const Difference& each) { return each.kind != DifferenceKind::kLateRecords; });
  return out;
}

}  // namespace kronika::mirror::control
