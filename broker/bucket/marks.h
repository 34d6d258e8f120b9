// Owner marks as objects, and what a listing of them says (safety rule S5, decision 0053).
//
//   <cluster id>/marks/<claim>-<sequence>-<nonce>
//
// The key says everything; nobody reads a mark's body. Pure, but for the calls of the store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/objects/object_store.h"
#include "metadata/image/bucket.h"

namespace kronika::broker {

using Marks = std::vector<metadata::OwnerMark>;  // ascending

// Only a cluster's very first mark is lower. Any controller may write that one into an empty
// place, so it does not show which bucket is the right one.
inline constexpr std::uint64_t kSettledSequence = 2;

// In a versioned bucket a listing passes over every deleted key in its range. So a regular one
// begins only this many sequences before the cluster's newest mark.
inline constexpr std::uint64_t kRecentMarks = 32;
// Older marks are listed in blocks of this many sequences, whose keys share a prefix.
inline constexpr std::uint64_t kMarksPerBlock = 1'000;

struct MarkPosition {
  std::uint64_t claim = 0;
  std::uint64_t sequence = 0;
};
MarkPosition StartOfRecentMarks(const metadata::Ownership& ownership);

std::string MarkKey(const Uuid& cluster, const metadata::OwnerMark& mark);
// The marks from `from` on, later claims included, and those of its claim with sequence 0. Objects
// with other names are passed over.
void ListMarks(ObjectStore& store, const Uuid& cluster, MarkPosition from, Done<Marks> done);
void ListMarkBlock(ObjectStore& store, const Uuid& cluster, MarkPosition within, Done<Marks> done);
void PutMark(ObjectStore& store, const Uuid& cluster, const metadata::OwnerMark& mark,
             Done<void> done);

enum class Standing : std::uint8_t {
  kUnknown,     // there is no listing, or the image may be older than it
  kUnmarked,    // the cluster's first marks are still to come
  kOtherPlace,  // the cluster's marks go somewhere else
  kBehind,  // a copy of the cluster is as far or further, or another cluster has claimed this one
  kAhead,   // of a copy of the cluster
  kOwner,
};

struct MarkVerdict {
  Standing standing = Standing::kUnknown;
  // The furthest ones that are listed. Marks of earlier claims are neither.
  std::optional<metadata::OwnerMark> own = {};
  std::optional<metadata::OwnerMark> foreign = {};
};

// All zero if there is none.
metadata::OwnerMark NewestMark(const metadata::Ownership& ownership);
bool IsOwnMark(const metadata::Ownership& ownership, const metadata::OwnerMark& mark);
bool HasYielded(const metadata::Ownership& ownership);

// `expected` was the newest mark before the listing began; `ownership` is from after its end.
MarkVerdict JudgeMarks(const metadata::Ownership& ownership, const metadata::OwnerMark& expected,
                       const Marks& listed);

// Among another cluster's marks: `mark` is listed, and all others are of earlier claims.
bool HoldsClaim(const metadata::OwnerMark& mark, const Marks& listed);

}  // namespace kronika::broker
