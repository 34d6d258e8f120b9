// See released_text.h.
#include "broker/api/released_text.h"

#include <fmt/format.h>

#include <set>

#include "broker/api/text_line.h"

namespace kronika::broker::api {
namespace {

constexpr std::size_t kQuotedLineBytesMax = 80;
constexpr std::string_view kOk = "ok\n";

std::unexpected<Error> Malformed(std::string why) {
  return Fail(ErrorCode::kCorruption, std::move(why));
}

// Calls `read(kind, fields)` for each line, whose kind is its first word; false: it is malformed.
Status ReadLines(std::string_view text, std::set<std::string_view> required,
                 const std::function<bool(std::string_view, TextLine)>& read) {
  for (const std::string_view line : SplitAt(text, '\n')) {
    std::string_view fields = line;
    const std::string_view kind = TakePart(fields, ' ');
    if (!read(kind, TextLine(fields)))
      return Malformed(
          fmt::format("has the unexpected line '{}'", line.substr(0, kQuotedLineBytesMax)));
    required.erase(kind);
  }
  if (!required.empty())
    return Malformed(text.empty() ? "is empty"
                                  : fmt::format("has no '{}' line", *required.begin()));
  if (!text.empty() && !text.ends_with('\n')) return Malformed("ends within a line");
  return {};
}

std::string JoinLines(const std::vector<std::string>& lines) {
  std::string out;
  for (const std::string& line : lines) out += line + "\n";
  return out;
}

std::string FirstStorageLine(const BrokerStorage& each) {
  return ToLine(each.location, each.may_upload, each.may_delete, each.remote_bytes,
                each.pending_bytes, each.upload_lag_ms, each.errors, each.why_not.value_or(""));
}

std::string SecondStorageLine(const BrokerStorage& each) {
  if (!each.uploads) return "";
  if (!each.lost_objects && !each.problem)
    return ToLine("state", each.broker, each.uploads, each.bucket_only_offsets, "-");
  return ToLine("state", each.broker, each.uploads, each.bucket_only_offsets, each.lost_objects,
                each.problem.value_or(""));
}

bool ReadBrokerStorage(TextLine fields, BrokerStorage& out) {
  if (!fields.Read(out.broker, out.location)) return false;
  // The path of a location may have spaces.
  for (std::string word; !fields.rest().empty(); out.location = ToWord(out.location) + " " + word) {
    if (std::optional<bool> flag; TextLine(fields).Read(flag)) break;
    fields.Read(word);
  }
  if (!fields.Read(out.may_upload, out.may_delete, out.remote_bytes, out.pending_bytes,
                   out.upload_lag_ms, out.errors))
    return false;
  out.why_not = UnlessEmpty(fields.rest());
  return true;
}

bool ReadStorageLine(std::string_view kind, TextLine fields, Storage& out) {
  if (kind == "cluster") return fields.ReadAll(out.cluster, out.released_count);
  if (kind == "marked") out.marked = true;
  if (kind == "released") return fields.ReadAll(out.released.emplace_back());
  if (kind == "broker") return ReadBrokerStorage(fields, out.brokers.emplace_back());
  if (kind == "state") {
    if (out.brokers.empty()) return false;
    BrokerStorage& each = out.brokers.back();
    BrokerId id;
    const bool valid = fields.Read(id, each.uploads, each.bucket_only_offsets, each.lost_objects);
    each.problem = UnlessEmpty(fields.rest());
    return valid && id == each.broker;
  }
  if (kind != "origin") return true;
  StorageOrigin& each = out.origins.emplace_back();
  const bool valid = fields.Read(each.cluster, each.folders, each.claimed, each.may_delete);
  each.why_not = UnlessEmpty(fields.rest());
  return valid;
}

bool ReadBalanceLine(std::string_view kind, TextLine fields, BalancePlan& out) {
  if (kind == "mode") return fields.ReadAll(out.mode);
  if (kind == "moving") return fields.ReadAll(out.moving);
  if (kind == "planned") return fields.ReadAll(out.planned);
  if (kind == "pinned") return fields.ReadAll(out.pinned);
  if (kind == "bytes_left") return fields.ReadAll(out.bytes_left);
  if (kind == "seconds_left") return fields.ReadAll(out.seconds_left.emplace());
  if (kind == "pinned_topic") return fields.ReadAll(out.pinned_topic.emplace());
  if (kind == "waits") out.waits = fields.rest();
  if (kind == "obstacle") out.obstacles.emplace_back(fields.rest());
  if (kind == "broker") {
    BrokerLoad& each = out.brokers.emplace_back();
    return fields.ReadAll(each.broker, each.replicas, each.learners, each.preferred_leaders,
                          each.bytes, each.disk_percent);
  }
  if (kind != "move") return true;
  BalanceMove& each = out.moves.emplace_back();
  return fields.ReadAll(each.topic, each.partition, each.from, each.to, each.bytes, each.reason,
                        each.state);
}

// A line of any other kind is a finding. Whoever judges the check has to know that kind.
bool ReadCheckLine(std::string_view kind, TextLine fields, ReplicaCheck& out) {
  if (kind == "check") return fields.ReadAll(out.id);
  BrokerId broker;
  if (!fields.Read(broker)) return false;
  if (kind == "unreached") {
    out.brokers.push_back({.broker = broker, .unreached = std::string(fields.rest())});
    return true;
  }
  if (kind == "running" || kind == "done") {
    BrokerCheck& each = out.brokers.emplace_back();
    each = {.broker = broker, .done = kind == "done"};
    return fields.ReadAll(each.replicas_done, each.replicas, each.bytes_read,
                          each.findings_left_out);
  }
  const auto finder = std::ranges::find(out.brokers, broker, &BrokerCheck::broker);
  if (finder == out.brokers.end()) return false;
  CheckFinding& each = finder->findings.emplace_back();
  const bool valid = fields.Read(each.peer, each.topic, each.partition, each.offset);
  each.kind = kind;
  each.detail = fields.rest();
  return valid;
}

}  // namespace

std::string ToText(const Accepted& report) {
  return std::string(kOk) + JoinLines(report.notes);
}

Status FromText(std::string_view text, Accepted& out) {
  KRONIKA_TRY(ReadLines(text, {"ok"}, [](std::string_view, TextLine) { return true; }));
  if (!text.starts_with(kOk)) return Malformed("does not begin with the line 'ok'");
  for (const auto note : SplitAt(text.substr(kOk.size()), '\n')) out.notes.emplace_back(note);
  return {};
}

std::string ToText(const Replacement& report) {
  return std::string(kOk) + (report.was_replaced ? "was so before\n" : "");
}

Status FromText(std::string_view text, Replacement& out) {
  Accepted accepted;
  KRONIKA_TRY(FromText(text, accepted));
  out.was_replaced = !accepted.notes.empty();
  return {};
}

std::string ToText(const Readiness& report) {
  return std::string(report.ready ? kOk : "") + (report.reason.empty() ? "" : report.reason + "\n");
}

Status FromText(std::string_view text, Readiness& out) {
  out.ready = text.starts_with(kOk);
  if (out.ready) text.remove_prefix(kOk.size());
  if (text.ends_with('\n')) text.remove_suffix(1);
  out.reason = text;
  return {};
}

std::string ToText(const Addition& report) {
  return ToLine(report.was_member ? "known" : "added", report.directory);
}

Status FromText(std::string_view text, Addition& out) {
  out.was_member = text.starts_with("known ");
  const std::string_view wanted = out.was_member ? "known" : "added";
  return ReadLines(text, {wanted}, [&](std::string_view kind, TextLine fields) {
    return kind != wanted || fields.ReadAll(out.directory);
  });
}

std::string ToText(const Brokers& report) {
  std::string out;
  for (const BrokerEntry& each : report.brokers) {
    out += ToLine(each.id, UnlessEmpty(each.address), each.state, each.alive, each.votes,
                  each.replicas, each.leads, each.directory, UnlessEmpty(each.rack));
  }
  return out;
}

Status FromText(std::string_view text, Brokers& out) {
  if (text.empty()) return Malformed("is empty");
  return ReadLines(text, {}, [&](std::string_view id, TextLine fields) {
    BrokerEntry& each = out.brokers.emplace_back();
    std::optional<std::string> address;
    const bool valid =
        FromWord(id, each.id) && fields.Read(address, each.state, each.alive, each.votes,
                                             each.replicas, each.leads, each.directory);
    each.address = address.value_or("");
    if (fields.rest() != "-") each.rack = fields.rest();
    return valid && !fields.rest().empty();
  });
}

std::string ToText(const StateSummary& report) {
  return ToLine("state", report.state) + ToLine("leads", report.leads) +
         ToLine("replicas", report.replicas) + ToLine("bytes", report.bytes) +
         ToLine("stuck", report.stuck) + ToLine("alone", report.alone) + JoinLines(report.reasons);
}

Status FromText(std::string_view text, StateSummary& out) {
  return ReadLines(text, {"state", "leads", "replicas", "bytes", "stuck", "alone"},
                   [&](std::string_view kind, TextLine fields) {
                     if (kind == "state") return fields.ReadAll(out.state);
                     if (kind == "leads") return fields.ReadAll(out.leads);
                     if (kind == "replicas") return fields.ReadAll(out.replicas);
                     if (kind == "bytes") return fields.ReadAll(out.bytes);
                     if (kind == "stuck") return fields.ReadAll(out.stuck);
                     if (kind == "alone") return fields.ReadAll(out.alone);
                     out.reasons.push_back(fmt::format("{} {}", kind, fields.rest()));
                     return true;
                   });
}

std::string ToText(const StopVerdict& report) {
  return report.message;
}

Status FromText(std::string_view text, StopVerdict& out) {
  TextLine fields(text);
  std::string word;
  const bool named = fields.Read(word, out.broker) && word == "broker" && text.ends_with('\n');
  out.can_stop = fields.rest().starts_with("can stop\n");
  out.should_wait = text.contains("\naway or behind: ");
  out.message = text;
  if (named && (out.can_stop || fields.rest().starts_with("cannot stop "))) return {};
  return Malformed("does not say whether the broker can stop");
}

std::string ToText(const Founding& report) {
  return report.text;
}

Status FromText(std::string_view text, Founding& out) {
  out.text = text;
  return ReadLines(text, {"cluster", "voter"}, [&](std::string_view kind, TextLine fields) {
    BrokerId voter;
    std::string directory;
    std::string address;
    if (kind == "voter") return fields.Read(voter, directory, address);
    return kind != "cluster" || fields.ReadAll(out.cluster);
  });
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

Status FromText(std::string_view text, BalancePlan& out) {
  return ReadLines(text, {"mode", "moving", "planned", "pinned", "bytes_left"},
                   [&](auto kind, auto fields) { return ReadBalanceLine(kind, fields, out); });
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

Status FromText(std::string_view text, ReplicaCheck& out) {
  return ReadLines(text, {"check"},
                   [&](auto kind, auto fields) { return ReadCheckLine(kind, fields, out); });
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
    out += fmt::format("broker {} {}\n", each.broker.value, ToPeerText(each));
  return out;
}

Status FromText(std::string_view text, Storage& out) {
  return ReadLines(text, {"cluster", "broker"},
                   [&](auto kind, auto fields) { return ReadStorageLine(kind, fields, out); });
}

std::string ToPeerText(const BrokerStorage& report) {
  std::string out = FirstStorageLine(report) + SecondStorageLine(report);
  out.pop_back();
  return out;
}

Result<BrokerStorage> FromPeerText(BrokerId broker, std::string_view text) {
  Storage all;
  KRONIKA_TRY(
      ReadLines(fmt::format("broker {} {}\n", broker.value, text), {"broker"},
                [&](auto kind, auto fields) { return ReadStorageLine(kind, fields, all); }));
  return std::move(all.brokers.front());
}

std::string ToText(const ClaimLosses& report) {
  std::string out;
  for (const ClaimLoss& each : report.losses)
    out += ToLine(each.kind, each.topic, each.offsets, each.survey);
  return out;
}

Status FromText(std::string_view text, ClaimLosses& out) {
  return ReadLines(text, {}, [&](std::string_view kind, TextLine fields) {
    ClaimLoss& each = out.losses.emplace_back();
    each.kind = kind;
    return fields.ReadAll(each.topic, each.offsets, each.survey);
  });
}

}  // namespace kronika::broker::api
