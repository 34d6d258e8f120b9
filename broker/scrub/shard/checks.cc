// See checks.h.
#include "broker/scrub/shard/checks.h"

#include <algorithm>
#include <utility>

#include "broker/replicas/replicas.h"
#include "broker/tiering/object_watch.h"

namespace kronika::broker {
namespace {

// A command asks twice a second, and waits kReportPatience for a broker that hangs.
constexpr Duration kAbandoned = Checks::kReportPatience + std::chrono::seconds(2);
// Most partitions are small, and wait for their peer's answers.
constexpr std::size_t kReplicasAtOnce = 4;

}  // namespace

Checks::Checks(const ScrubEnvironment& environment, Digests& digests, SegmentRepairs& repairs,
               Scrubber& scrubber)
    : environment_(environment), digests_(digests), repairs_(repairs), scrubber_(scrubber) {}

Result<CheckReport> Checks::Answer(const CheckQuestion& question) {
  if (question.begins && !checks_.contains(question.id)) KRONIKA_TRY(Begin(question));
  const auto found = checks_.find(question.id);
  if (found == checks_.end())
    return Fail(
        ErrorCode::kNotFound,
        "the broker was offline when the check began, or has restarted since; run the check again");
  Check& check = found->second;
  check.asked = environment_.loop.Now();
  scope_.Cancel(check.forget);
  check.forget = scope_.RunAfter(kForget, [this, id = question.id] { checks_.erase(id); });
  return ReportOf(check);
}

Status Checks::Begin(const CheckQuestion& question) {
  const metadata::TopicPtr topic = environment_.image()->FindTopic(question.topic);
  if (!question.topic.empty() && !topic)
    return Fail(ErrorCode::kNotFound, "the broker does not know this topic");
  std::size_t running = 0;
  for (auto at = checks_.begin(); at != checks_.end();) {
    const bool abandoned = environment_.loop.Now() - at->second.asked > kAbandoned;
    if (abandoned) scope_.Cancel(at->second.forget);
    running += abandoned || at->second.report.done ? 0 : 1;
    at = abandoned ? checks_.erase(at) : std::next(at);
  }
  if (running >= kChecksMax)
    return Fail(ErrorCode::kBusy, "four other checks are running; retry when one has finished");
  std::optional<std::vector<GroupId>> groups;
  if (topic) {
    groups.emplace();
    for (const metadata::PartitionPtr& partition : topic->partitions) {
      if (environment_.replicas.FindGroup(partition->group) != nullptr)
        groups->push_back(partition->group);
    }
  }
  Check& check = checks_[question.id];
  check.topic = question.topic;
  check.repairs_before = repairs_.repaired();
  check.pass = std::make_unique<ScrubPass>(
      environment_, digests_,
      ScrubPass::Plan{.groups = std::move(groups),
                      .at_once = kReplicasAtOnce,
                      .bytes_per_second = [rate = question.bytes_per_second] { return rate; },
                      .on_replica = std::bind_front(&Checks::OnReplica, this, std::ref(check)),
                      .on_end = [&check] { check.report.done = true; }});
  return {};
}

void Checks::OnReplica(Check& check, GroupId group, BrokerId peer,
                       const ReplicaComparison::Outcome& outcome) {
  scrubber_.Note(group, peer, outcome);
  if (const ObjectWatch* objects = environment_.ObjectsOf(group)) {
    for (const LostRange& range : objects->lost()) {
      Finding lost = environment_.FindingOf(group, Finding::Kind::kDamaged);
      lost.offset = range.first;
      lost.text = objects->Describe(range);
      check.report.Add(std::move(lost));
    }
  }
  if (!outcome.differs_from && outcome.not_compared.empty()) return;
  Finding finding = environment_.FindingOf(
      group, outcome.differs_from ? Finding::Kind::kDiffers : Finding::Kind::kNotCompared);
  finding.peer = peer;
  finding.offset = outcome.differs_from.value_or(-1);
  finding.text = outcome.not_compared;
  if (outcome.differs_from)
    finding.text =
        outcome.exact ? "both replicas have valid checksums" : "at this offset or a later one";
  if (outcome.state_differs)
    finding.text =
        "the records match, but the share group state or the tiered storage catalog differs";
  check.report.Add(std::move(finding));
}

CheckReport Checks::ReportOf(const Check& check) const {
  CheckReport out = check.report;
  out.replicas = out.done ? check.pass->replicas_done() : check.pass->replicas();
  out.replicas_done = check.pass->replicas_done();
  out.bytes_read = check.pass->bytes_read();
  const auto add = [&](Finding finding) {
    if (check.topic.empty() || finding.topic == check.topic) out.Add(std::move(finding));
  };
  for (Finding& finding : repairs_.Findings(check.repairs_before)) add(std::move(finding));
  for (const auto& [group, fenced] : environment_.replicas.fenced()) {
    if (out.findings_left_out >= CheckReport::kFindingsMax) break;
    Finding finding = environment_.FindingOf(group, Finding::Kind::kDamaged);
    finding.text =
        "the replica is fenced; the broker's log shows whether it is being rebuilt: " + fenced.why;
    add(std::move(finding));
  }
  return out;
}

}  // namespace kronika::broker
