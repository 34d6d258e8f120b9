// TermHistory: the index at which each of a log's newest terms begins, and each term's identity.
//
// A value; no I/O. Source: safety rule A17; docs/decisions/0038.
// 1. A leader draws the identity when it takes office, and it is the payload of its no-op. So two
//    leaders of one term are told apart, whom an older copy of a data directory lets be elected.
// 2. Terms and first indexes are strictly ascending. The oldest term may have begun before its
//    `first`; of lower indexes nothing is known.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"

namespace kronika::raft {

using TermIdentity = std::uint64_t;
// Of a term before metadata version 7, and of one that a recovery made.
inline constexpr TermIdentity kNoIdentity = 0;
inline constexpr std::size_t kTermsKeptMax = 64;

struct TermStart {
  Index first;
  Term term;
  TermIdentity identity = kNoIdentity;
  bool operator==(const TermStart&) const = default;
};

constexpr bool IdentitiesDiffer(TermIdentity one, TermIdentity other) {
  return one != kNoIdentity && other != kNoIdentity && one != other;
}

// The payload of a no-op; an empty one has no identity.
std::string EncodeTermIdentity(TermIdentity identity);
TermIdentity DecodeTermIdentity(Bytes payload);

class TermHistory {
 public:
  // The log's last entry. Does nothing unless its term is above all others.
  void Add(const TermStart& entry);
  void CutFrom(Index index);
  // Of the log up to `last`.
  TermHistory UpTo(Index last) const;

  // The term of the entry at `index`, which is not behind the log's last one.
  std::optional<TermStart> At(Index index) const;
  std::optional<TermStart> Find(Term term) const;
  TermIdentity IdentityOf(Term term) const;
  // Only then it is written.
  bool HasIdentities() const;
  const std::vector<TermStart>& starts() const { return starts_; }

  // u32 count; of each term u64 first index, term, identity.
  void Encode(LeWriter& out) const;
  // kCorruption: cut off, too many, out of order, or a term that begins behind `last`.
  static Result<TermHistory> Decode(LeReader& in, Index last);

  bool operator==(const TermHistory&) const = default;

 private:
  std::vector<TermStart> starts_;
};

// The lowest index at which two logs are proven to be of different histories: they have one term
// with two identities, or two terms at an index that is committed in both.
std::optional<Index> FirstDifference(const TermHistory& one, const TermHistory& other,
                                     Index committed_in_both);

}  // namespace kronika::raft
