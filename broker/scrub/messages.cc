// See messages.h.
#include "broker/scrub/messages.h"

#include <algorithm>
#include <utility>

#include "broker/rpc/payload_parts.h"

namespace kronika::broker {
namespace {

using payload_parts::GetText;
using payload_parts::Whole;

void PutRange(LeWriter& out, const PartitionId& partition, wal::OffsetRange range) {
  payload_parts::Put(out, partition.topic);
  out.Int(partition.number).Int(range.from).Int(range.to);
}

RangeQuestion GetRange(LeReader& in) {
  return {{payload_parts::GetUuid(in), in.Int<std::int32_t>()},
          {in.Int<std::int64_t>(), in.Int<std::int64_t>()}};
}

void PutBounds(LeWriter& out, const wal::LogBounds& bounds) {
  out.Int(bounds.first).Int(bounds.start).Int(bounds.end);
  out.Int(bounds.dense_from).Int(bounds.compacted_to).Int(bounds.removal_horizon);
}

wal::LogBounds GetBounds(LeReader& in) {
  return {in.Int<std::int64_t>(), in.Int<std::int64_t>(), in.Int<std::int64_t>(),
          in.Int<std::int64_t>(), in.Int<std::int64_t>(), in.Int<std::int64_t>()};
}

}  // namespace

std::string_view Name(Finding::Kind kind) {
  switch (kind) {
    case Finding::Kind::kDiffers:
      return "differs";
    case Finding::Kind::kDamaged:
      return "damaged";
    case Finding::Kind::kRepaired:
      return "repaired";
    case Finding::Kind::kNotCompared:
      return "not-compared";
  }
  std::unreachable();
}

void CheckReport::Add(Finding finding) {
  if (findings.size() < kFindingsMax) return findings.push_back(std::move(finding));
  ++findings_left_out;
  Finding& least = *std::ranges::max_element(findings, {}, &Finding::kind);
  if (finding.kind < least.kind) least = std::move(finding);
}

std::string Encode(const DigestQuestion& question) {
  LeWriter out;
  PutRange(out, question.partition, question.range);
  return out.Int(question.fold_end).Int(question.bytes_per_second).Int(question.number).Take();
}

Result<DigestQuestion> DecodeDigestQuestion(Bytes bytes) {
  LeReader in(bytes);
  const auto [partition, range] = GetRange(in);
  const DigestQuestion out{partition, range, in.Int<std::int64_t>(), in.Int<std::uint64_t>(),
                           in.Int<std::uint64_t>()};
  if (range.from < 0 || range.to < range.from || (out.fold_end != -1 && out.fold_end < range.to))
    return payload_parts::Malformed("the offsets of a checksum request");
  return Whole(in, out, "a checksum request");
}

std::string Encode(const DigestAnswer& answer) {
  LeWriter out;
  PutBounds(out, answer.bounds);
  out.Int(answer.stable_offset).Int(answer.segment_end).Int(answer.bytes_read);
  return out.Int<std::uint8_t>(answer.digest ? 1 : 0).Int(answer.digest.value_or(0)).Take();
}

Result<DigestAnswer> DecodeDigestAnswer(Bytes bytes) {
  LeReader in(bytes);
  DigestAnswer out{.bounds = GetBounds(in),
                   .stable_offset = in.Int<std::int64_t>(),
                   .segment_end = in.Int<std::int64_t>(),
                   .bytes_read = in.Int<std::uint64_t>()};
  const bool has_digest = in.Int<std::uint8_t>() != 0;
  const auto digest = in.Int<std::uint64_t>();
  if (has_digest) out.digest = digest;
  return Whole(in, out, "a checksum response");
}

std::string Encode(const RangeQuestion& question) {
  LeWriter out;
  PutRange(out, question.partition, question.range);
  return out.Take();
}

Result<RangeQuestion> DecodeRangeQuestion(Bytes bytes) {
  LeReader in(bytes);
  const RangeQuestion out = GetRange(in);
  return Whole(in, out, "a segment repair request");
}

std::string Encode(const wal::FetchedRange& fetched) {
  LeWriter out;
  PutBounds(out, fetched.bounds);
  return out.Int(fetched.next_offset).Blob(fetched.batches.bytes()).Take();
}

Result<wal::FetchedRange> DecodeFetchedRange(Bytes bytes) {
  LeReader in(bytes);
  wal::FetchedRange out;
  out.bounds = GetBounds(in);
  out.next_offset = in.Int<std::int64_t>();
  out.batches = Slice::CopyOf(in.Blob());
  return Whole(in, std::move(out), "a segment repair response");
}

std::string Encode(const CheckQuestion& question) {
  LeWriter out;
  out.Int(question.id).Int<std::uint8_t>(question.begins ? 1 : 0);
  return out.Blob(question.topic).Int(question.bytes_per_second).Take();
}

Result<CheckQuestion> DecodeCheckQuestion(Bytes bytes) {
  LeReader in(bytes);
  CheckQuestion out{in.Int<std::uint64_t>(), in.Int<std::uint8_t>() != 0, GetText(in),
                    in.Int<std::uint64_t>()};
  return Whole(in, std::move(out), "a cluster check request");
}

std::string Encode(const CheckReport& report) {
  LeWriter out;
  out.Int<std::uint8_t>(report.done ? 1 : 0).Int(report.replicas).Int(report.replicas_done);
  out.Int(report.bytes_read).Int(report.findings_left_out);
  out.Int(static_cast<std::uint32_t>(report.findings.size()));
  for (const Finding& finding : report.findings) {
    out.Int(std::to_underlying(finding.kind)).Blob(finding.topic).Int(finding.partition);
    out.Int(finding.peer.value).Int(finding.offset).Blob(finding.text);
  }
  return out.Take();
}

Result<CheckReport> DecodeCheckReport(Bytes bytes) {
  LeReader in(bytes);
  CheckReport out{.done = in.Int<std::uint8_t>() != 0,
                  .replicas = in.Int<std::uint64_t>(),
                  .replicas_done = in.Int<std::uint64_t>(),
                  .bytes_read = in.Int<std::uint64_t>(),
                  .findings_left_out = in.Int<std::uint64_t>()};
  payload_parts::GetList(in, out.findings, [&] {
    const auto kind = static_cast<Finding::Kind>(in.Int<std::uint8_t>());
    return Finding{std::min(kind, Finding::Kind::kNotCompared),
                   GetText(in),
                   in.Int<std::int32_t>(),
                   BrokerId{in.Int<std::int32_t>()},
                   in.Int<std::int64_t>(),
                   GetText(in)};
  });
  return Whole(in, std::move(out), "a cluster check report");
}

}  // namespace kronika::broker
