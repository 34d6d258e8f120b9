// See messages.h.
#include "broker/scrub/messages.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {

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

// An absent digest still has its eight bytes.
void DigestAnswer::Fields(PayloadWriter& out, const DigestAnswer& self) {
  out(self.bounds, self.stable_offset, self.segment_end, self.bytes_read, self.digest.has_value(),
      self.digest.value_or(0));
}

void DigestAnswer::Fields(PayloadReader& in, DigestAnswer& self) {
  bool has_digest = false;
  in(self.bounds, self.stable_offset, self.segment_end, self.bytes_read, has_digest,
     self.digest.emplace());
  if (!has_digest) self.digest.reset();
}

void Finding::Fields(PayloadWriter& out, const Finding& self) {
  out(self.kind, self.topic, self.partition, self.peer, self.offset, self.text);
}

void Finding::Fields(PayloadReader& in, Finding& self) {
  in(self.kind, self.topic, self.partition, self.peer, self.offset, self.text);
  self.kind = std::min(self.kind, Kind::kNotCompared);  // a later release may know more kinds
}

}  // namespace kronika::broker
