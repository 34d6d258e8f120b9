// The replay of a share group's dead letters; see changes.h.
//
// Each request does a bounded part, and the page sends back the ranges that are left. The replay
// ends where its preview ended, so a record that fails again is not replayed in a circle.
#include "client/share/replay_plan.h"
#include "services/console/changes.h"
#include "services/console/record_scan.h"

namespace kronika::web {
namespace {

// With the rest of a request's time, the last step must finish and commit its position.
constexpr client::Milliseconds kReplayTimeMax{2000};
constexpr client::Milliseconds kReplayPatience{4000};
// Each letter may need a fetch and a produce of its own.
constexpr std::size_t kReplayStepLettersMax = 100;
constexpr std::size_t kSkippedTopicsMax = 20;
constexpr std::string_view kReplayChoices[] = {"topic", "offset", "since",
                                               "until", "again",  "accept-loss"};

Result<client::ReplayRequest> ReplayRequestOf(const Form& form) {
  client::ReplayRequest out{.group = form.group};
  if (!form.topic.empty()) out.from = form.topic;
  for (const auto& [name, value] : form.pairs) {
    if (std::ranges::count(kReplayChoices, name) == 0 || !value || value->size() > INT16_MAX)
      return Fail(ErrorCode::kInvalidArgument,
                  "topic, offset, since, until, again or accept-loss is expected",
                  "parameter 'name'");
    if (name == "again") {
      out.again = true;
    } else if (name == "accept-loss") {
      out.accepts_loss = true;
    } else {
      KRONIKA_TRY(out.choice.Add("--" + name, *value));
    }
  }
  return out;
}

std::string LetterRangesText(const client::LetterRanges& letters) {
  Ranges ranges;
  for (const auto& [partition, range] : letters) ranges[partition] = {range.next, range.end};
  return ToText(ranges);
}

// Only a preview takes its position from the page. A replay takes the one that it has committed.
Result<client::LetterRanges> LetterRangesOf(const Form& form, bool dry_run) {
  KRONIKA_ASSIGN(const auto ranges, ParseRanges(form.ranges));
  client::LetterRanges out;
  for (const auto& [partition, range] : ranges)
    out[partition] = {dry_run ? range.from : 0, range.to};
  return out;
}

void AddReplayCounts(const client::DeadLetterReplay& replay, Json& out) {
  out.Objects("sources", replay.counts(), [&](const auto& each) {
    const auto& [where, counts] = each;
    out.Set("topic", where.topic);
    out.Set("partition", where.partition);
    out.Set("first", counts.first_offset);
    out.Set("last", counts.last_offset);
    out.Set("records", counts.records);
    out.Set("missing", counts.missing);
  });
}

Status ReplayPart(const Form& form, bool dry_run, Inquiry& inquiry, Json& out) {
  const client::Moment end = client::Now() + kReplayTimeMax;
  KRONIKA_ASSIGN(const auto request, ReplayRequestOf(form));
  std::set<std::string> skipped;
  const auto on_skipped = [&](const std::string& topic) {
    if (skipped.size() < kSkippedTopicsMax) skipped.insert(topic.substr(0, kTopicBytesMax));
  };
  KRONIKA_ASSIGN(auto plan, client::PlanReplay(request, inquiry.cluster(), on_skipped));
  if (!plan.loss.empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                plan.loss + "; enter other topics, or accept the loss");
  }
  const std::string& topic = plan.options.dead_letter_topic;
  KRONIKA_TRY(inquiry.DescribeTopic(topic));
  if (!dry_run || !form.ranges.empty()) {
    KRONIKA_TRY(inquiry.RequireId(topic, form.id));
    KRONIKA_ASSIGN(plan.options.within, LetterRangesOf(form, dry_run));
  }
  plan.options.dry_run = dry_run;
  plan.options.patience = kReplayPatience;
  plan.options.step_letters_max = kReplayStepLettersMax;
  client::DeadLetterReplay replay(inquiry.cluster(), plan.options);
  KRONIKA_TRY(replay.Start());
  out.Set("ranges", LetterRangesText(replay.unread()));
  Status stepped;
  while (stepped && replay.letters_left() > 0) {
    stepped = replay.Step();
    if (client::Now() >= end) break;
  }
  // Once records were produced, the page and the audit log must learn of them.
  if (!stepped && (dry_run || replay.counts().empty())) return stepped;
  if (!stepped) out.Set("error", Sentence(stepped.error()));
  out.Set("topic", topic);
  out.Set("id", inquiry.IdOf(topic));
  out.Set("rest", LetterRangesText(replay.unread()));
  out.Set("unread", replay.letters_left());
  out.Set("resumed", replay.resumed());
  out.Set("skipped", std::vector<std::string>(skipped.begin(), skipped.end()));
  AddReplayCounts(replay, out);
  return {};
}

}  // namespace

Status PreviewReplay(const Question& question, Inquiry& inquiry, Json& out) {
  return ReplayPart(question.form, /*dry_run=*/true, inquiry, out);
}

Status ReplayDeadLetters(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_TRY(RequireConfirmed(question.form, question.form.group));
  return ReplayPart(question.form, /*dry_run=*/false, inquiry, out);
}

}  // namespace kronika::web
