// See check_answers.h.
#include "broker/admin/check_answers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/scrub/scrub_parts.h"

namespace kronika::broker {
namespace {

std::string OneLine(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return text;
}

std::string LinesOf(std::uint64_t id, const Checks::Reports& reports) {
  std::string out = fmt::format("check {}\n", id);
  for (const auto& [broker, report] : reports) {
    if (!report) {
      out += fmt::format("unreached {} {}\n", broker.value, OneLine(report.error().text));
      continue;
    }
    out += fmt::format("{} {} {} {} {} {}\n", report->done ? "done" : "running", broker.value,
                       report->replicas_done, report->replicas, report->bytes_read,
                       report->findings_left_out);
    for (const Finding& finding : report->findings) {
      out += fmt::format("{} {} {} {} {} {} {}\n", Name(finding.kind), broker.value,
                         finding.peer.value, finding.topic, finding.partition, finding.offset,
                         OneLine(finding.text));
    }
  }
  return out;
}

admin::HttpAnswer Reports(CheckQuestion question, ScrubParts& parts) {
  return {.later = [question = std::move(question), &parts](admin::Tell tell) {
    parts.checks.AskAll(question,
                        [id = question.id, tell = std::move(tell)](const Checks::Reports& reports) {
                          tell({.body = LinesOf(id, reports)});
                        });
  }};
}

admin::HttpAnswer BeginCheck(const admin::CheckRequest& request, ScrubParts& parts) {
  if (parts.environment.held()) {
    return {.status = 409,
            .body =
                "this broker is quarantined: run the check against another broker, and name this "
                "one with --held\n"};
  }
  if (request.number != 0 && request.number < kScrubRateMin)
    return {.status = 400,
            .body = fmt::format("rate: must be at least {} bytes per second\n", kScrubRateMin)};
  if (!request.body.empty() && !parts.environment.image()->FindTopic(request.body))
    return {.status = 410, .body = "there is no such topic\n"};
  return Reports({.id = parts.checks.NextId(),
                  .begins = true,
                  .topic = std::string(request.body),
                  .bytes_per_second = request.number},
                 parts);
}

// A held broker answers for itself; any other for the cluster, from the partition's leader.
admin::HttpAnswer Digest(std::string_view body, ScrubParts& parts, const LeadershipView& leadership,
                         Lifetime::Watch owner) {
  const auto question = DecodePayload<DigestQuestion>(AsBytes(body));
  if (!question) return {.status = 400, .body = question.error().text + "\n"};
  const auto [topic, number] = question->partition;
  const metadata::TopicPtr known = parts.environment.image()->FindStoredTopic(topic);
  if (!known || std::cmp_greater_equal(number, known->partitions.size()) || number < 0)
    return {.status = 410, .body = "there is no such partition\n"};
  const BrokerId at =
      parts.environment.held() ? parts.environment.self : leadership.Find(topic, number).leader;
  if (at == kNoBroker) return {.status = 503, .body = "the partition has no leader\n"};
  return {.later = [&parts, at, question = *question, owner = std::move(owner)](admin::Tell tell) {
    parts.digests.Ask(at, question, owner, [tell = std::move(tell)](Result<DigestAnswer> answer) {
      if (!answer) return tell({.status = 503, .body = answer.error().Describe() + "\n"});
      tell({.content_type = "application/octet-stream", .body = EncodePayload(*answer)});
    });
  }};
}

}  // namespace

admin::HttpAnswer AnswerCheck(const admin::CheckRequest& request, ScrubParts& parts,
                              const LeadershipView& leadership, Lifetime::Watch owner) {
  switch (request.step) {
    case admin::CheckRequest::Step::kBegin:
      return BeginCheck(request, parts);
    case admin::CheckRequest::Step::kReport:
      return Reports({.id = request.number}, parts);
    case admin::CheckRequest::Step::kDigest:
      return Digest(request.body, parts, leadership, std::move(owner));
  }
  std::unreachable();
}

}  // namespace kronika::broker
