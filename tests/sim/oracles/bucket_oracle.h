// BucketOracle: what replicas have applied, compared with the bucket and with the requests to it.
//
// One thread. It reads objects as they are stored, past all faults. Owner marks are not judged.
// 1. The bucket has every extent of a catalog, unless it was released (safety rule S1).
// 2. No key is written twice (S2).
// 3. An object is deleted only a grace after some broker has applied its release (S4).
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/fake/fake_object_store.h"
#include "wal/remote/trailer.h"

namespace kronika::sim {

class BucketOracle {
 public:
  BucketOracle(const FakeBucket& bucket, Duration grace,
               std::function<void(const std::string&)> violate)
      : bucket_(bucket), grace_(grace), violate_(std::move(violate)) {}

  void OnRelease(const wal::RemoteFolder& folder, std::uint32_t oldest_chain,
                 std::int64_t start_offset);
  void OnCatalog(const wal::Catalog& catalog);
  void OnTopicDeleted(const std::string& prefix);
  void OnPut(const std::string& key);
  void OnDelete(const std::string& key);
  // The key of a released object that is still there; empty: none.
  std::string FindLeftover() const;

  struct Chain {
    std::int64_t end_offset = 0;
    Slices batches;
  };
  // Of a compacted log: what a restore would take. Empty if there is none.
  Chain NewestWholeChain(const wal::RemoteFolder& folder) const;

 private:
  struct Release {
    std::uint32_t oldest_chain = 0;
    std::int64_t start_offset = 0;
    Instant when;
  };
  std::optional<Instant> ReleasedAt(const std::string& key) const;
  Result<wal::Trailer> ReadTrailer(const std::string& key) const;
  Result<Slices> ReadWholeChain(const std::string& last) const;

  const FakeBucket& bucket_;
  const Duration grace_;
  const std::function<void(const std::string&)> violate_;
  std::map<std::string, std::vector<Release>> releases_;  // by the prefixes of partitions
  std::map<std::string, Instant> deleted_topics_;         // by their prefixes
  std::map<std::string, Instant> written_;
  std::set<std::string> committed_;
};

}  // namespace kronika::sim
