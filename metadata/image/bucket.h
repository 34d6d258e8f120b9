// What the metadata knows of the cluster's bucket: its owner marks, and folders of topics.
//
// Plain values; any thread. Source: safety rule S5, decision 0053.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace kronika::metadata {

// Where the bucket has one topic's objects.
struct TopicFolder {
  Uuid cluster;
  Uuid topic;
  auto operator<=>(const TopicFolder&) const = default;

  // "<cluster id>/<topic id>"
  std::string ToString() const;
  static std::optional<TopicFolder> Parse(std::string_view text);
};

struct OwnerMark {
  std::uint64_t claim = 0;     // raised by `kronika storage claim`
  std::uint64_t sequence = 0;  // 0: the last mark of a cluster that yields to a copy of itself
  std::uint64_t nonce = 0;     // of the process that decided it
  auto operator<=>(const OwnerMark&) const = default;
};

struct Ownership {
  // The newest mark of each recent nonce since the last claim, in the order of their commits. One
  // stands for the earlier marks of its nonce, too. Empty: the cluster has never had a bucket.
  std::vector<OwnerMark> marks;
  Generation generation{0};           // of the cluster at its first mark, or at its last claim
  std::map<Uuid, OwnerMark> claimed;  // other clusters, with the mark that was put among theirs
  bool operator==(const Ownership&) const = default;
};

// It is committed before the mark is written to the bucket.
struct BucketMarked {
  OwnerMark mark;
  bool operator==(const BucketMarked&) const = default;
};

// The operator's word that this cluster owns its objects, and those that it adopted from `origins`.
struct BucketClaimed {
  OwnerMark mark;
  std::vector<Uuid> origins;
  bool operator==(const BucketClaimed&) const = default;
};

// A released folder has no objects any more.
struct FolderEmptied {
  TopicFolder folder;
  bool operator==(const FolderEmptied&) const = default;
};

// Nothing that was adopted from a claimed cluster is left.
struct ClaimEnded {
  Uuid cluster;
  bool operator==(const ClaimEnded&) const = default;
};

}  // namespace kronika::metadata
