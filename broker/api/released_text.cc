// See released_text.h.
#include "broker/api/released_text.h"

#include "broker/api/text_line.h"

namespace kronika::broker::api {
namespace {

constexpr std::string_view kOk = "ok\n";

std::string JoinLines(const std::vector<std::string>& lines) {
  std::string out;
  for (const std::string& line : lines) out += line + "\n";
  return out;
}

std::string FirstStorageLine(const BrokerStorage& each) {
  return ToLine("broker", each.broker, each.location, each.may_upload, each.may_delete,
                each.remote_bytes, each.pending_bytes, each.upload_lag_ms, each.errors,
                each.why_not.value_or(""));
}

std::string SecondStorageLine(const BrokerStorage& each) {
  if (!each.uploads) return "";
  if (!each.lost_objects && !each.problem)
    return ToLine("state", each.broker, each.uploads, each.bucket_only_offsets, "-");
  return ToLine("state", each.broker, each.uploads, each.bucket_only_offsets, each.lost_objects,
                each.problem.value_or(""));
}

}  // namespace

std::string ToText(const Accepted& report) {
  return std::string(kOk) + JoinLines(report.notes);
}

std::string ToText(const Replacement& report) {
  return std::string(kOk) + (report.was_replaced ? "was so before\n" : "");
}

std::string ToText(const Readiness& report) {
  return std::string(report.ready ? kOk : "") + (report.reason.empty() ? "" : report.reason + "\n");
}

std::string ToText(const Addition& report) {
  return ToLine(report.was_member ? "known" : "added", report.directory);
}

std::string ToText(const Brokers& report) {
  std::string out;
  for (const BrokerEntry& each : report.brokers) {
    out += ToLine(each.id, UnlessEmpty(each.address), each.state, each.alive, each.votes,
                  each.replicas, each.leads, each.directory, UnlessEmpty(each.rack));
  }
  return out;
}

std::string ToText(const StateSummary& report) {
  return ToLine("state", report.state) + ToLine("leads", report.leads) +
         ToLine("replicas", report.replicas) + ToLine("bytes", report.bytes) +
         ToLine("stuck", report.stuck) + ToLine("alone", report.alone) + JoinLines(report.reasons);
}

std::string ToText(const StopVerdict& report) {
  return report.message;
}

std::string ToText(const Founding& report) {
  return report.text;
}

std::string ToText(const BalancePlan& report) {
  std::string out = ToLine("mode", report.mode) + ToLine("moving", report.moving) +
                    ToLine("planned", report.planned) + ToLine("pinned", report.pinned) +
                    ToLine("bytes_left", report.bytes_left);
  if (report.pinned_topic) out += ToLine("pinned_topic", report.pinned_topic);
  if (report.seconds_left) out += ToLine("seconds_left", report.seconds_left);
  if (report.waits) out += ToLine("waits", report.waits);
  for (const BrokerLoad& each : report.brokers) {
    out += ToLine("broker", each.broker, each.replicas, each.learners, each.preferred_leaders,
                  each.bytes, each.disk_percent);
  }
  for (const BalanceMove& each : report.moves) {
    out += ToLine("move", each.topic, each.partition, each.from, each.to, each.bytes, each.reason,
                  each.state);
  }
  for (const std::string& obstacle : report.obstacles) out += ToLine("obstacle", obstacle);
  return out;
}

std::string ToText(const ReplicaCheck& report) {
  std::string out = ToLine("check", report.id);
  for (const BrokerCheck& each : report.brokers) {
    out += each.unreached ? ToLine("unreached", each.broker, each.unreached)
                          : ToLine(each.done ? "done" : "running", each.broker, each.replicas_done,
                                   each.replicas, each.bytes_read, each.findings_left_out);
    for (const CheckFinding& finding : each.findings) {
      out += ToLine(finding.kind, each.broker, finding.peer, finding.topic, finding.partition,
                    finding.offset, finding.detail);
    }
  }
  return out;
}

std::string ToText(const Storage& report) {
  std::string out = ToLine("cluster", report.cluster, report.released_count);
  if (report.marked) out += "marked\n";
  for (const StorageOrigin& each : report.origins) {
    out += ToLine("origin", each.cluster, each.folders, each.claimed, each.may_delete,
                  each.why_not.value_or(""));
  }
  for (const std::string& prefix : report.released) out += ToLine("released", prefix);
  for (const BrokerStorage& each : report.brokers)
    out += FirstStorageLine(each) + SecondStorageLine(each);
  return out;
}

std::string ToText(const ClaimLosses& report) {
  std::string out;
  for (const ClaimLoss& each : report.losses)
    out += ToLine(each.kind, each.topic, each.offsets, each.survey);
  return out;
}

}  // namespace kronika::broker::api
