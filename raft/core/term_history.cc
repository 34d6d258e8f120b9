// See term_history.h.
#include "raft/core/term_history.h"

#include <algorithm>

namespace kronika::raft {

std::string EncodeTermIdentity(TermIdentity identity) {
  LeWriter out;
  out.Int(identity);
  return out.Take();
}

TermIdentity DecodeTermIdentity(Bytes payload) {
  if (payload.size() < sizeof(TermIdentity)) return kNoIdentity;
  return LeReader(payload).Int<TermIdentity>();
}

void TermHistory::Add(const TermStart& entry) {
  if (entry.first == Index{} || (!starts_.empty() && entry.term <= starts_.back().term)) return;
  if (starts_.size() == kTermsKeptMax) starts_.erase(starts_.begin());
  starts_.push_back(entry);
}

void TermHistory::CutFrom(Index index) {
  while (!starts_.empty() && starts_.back().first >= index) starts_.pop_back();
}

TermHistory TermHistory::UpTo(Index last) const {
  TermHistory out = *this;
  out.CutFrom(last + 1);
  return out;
}

std::optional<TermStart> TermHistory::At(Index index) const {
  const auto behind = std::ranges::upper_bound(starts_, index, {}, &TermStart::first);
  if (behind == starts_.begin()) return std::nullopt;
  return *std::prev(behind);
}

std::optional<TermStart> TermHistory::Find(Term term) const {
  const auto found = std::ranges::lower_bound(starts_, term, {}, &TermStart::term);
  if (found == starts_.end() || found->term != term) return std::nullopt;
  return *found;
}

TermIdentity TermHistory::IdentityOf(Term term) const {
  return Find(term).value_or(TermStart{}).identity;
}

bool TermHistory::HasIdentities() const {
  return std::ranges::any_of(starts_,
                             [](const TermStart& start) { return start.identity != kNoIdentity; });
}

void TermHistory::Encode(LeWriter& out) const {
  out.Int(static_cast<std::uint32_t>(starts_.size()));
  for (const TermStart& start : starts_)
    out.Int(start.first.value).Int(start.term.value).Int(start.identity);
}

Result<TermHistory> TermHistory::Decode(LeReader& in, Index last) {
  const auto count = in.Int<std::uint32_t>();
  bool sound = count <= kTermsKeptMax;
  TermHistory out;
  for (std::uint32_t i = 0; sound && i < count; ++i) {
    const TermStart start{.first = {in.Int<std::uint64_t>()},
                          .term = {in.Int<std::uint64_t>()},
                          .identity = in.Int<TermIdentity>()};
    const TermStart before = out.starts_.empty() ? TermStart{} : out.starts_.back();
    sound = start.first > before.first && start.term > before.term && start.first <= last;
    out.starts_.push_back(start);
  }
  if (sound && in.ok()) return out;
  return Fail(ErrorCode::kCorruption, "the term history of a Raft log is malformed");
}

// Two logs part where a term begins in one of them.
std::optional<Index> FirstDifference(const TermHistory& one, const TermHistory& other,
                                     Index committed_in_both) {
  std::optional<Index> out;
  const auto compare = [&](const TermHistory& here, const TermHistory& there) {
    for (const TermStart& start : here.starts()) {
      const auto found = there.At(start.first);
      const bool other_term =
          start.first <= committed_in_both && found && found->term != start.term;
      if (other_term || IdentitiesDiffer(start.identity, there.IdentityOf(start.term)))
        out = std::min(out.value_or(start.first), start.first);
    }
  };
  compare(one, other);
  compare(other, one);
  return out;
}

}  // namespace kronika::raft
