// The admin API's requests and reports about tiered storage. Plain values; see members.h.
#pragma once

#include <cstdint>

#include "broker/api/members.h"

namespace kronika::broker::api {

struct ClaimRequest {
  static constexpr std::string_view kInvalidQuery =
      "invalid query: only ?without-marks and ?accept-loss are supported";
  // Ends each refusal that `accept_loss` would avoid.
  static constexpr std::string_view kLossAdvice = "add ?accept-loss to claim anyway";

  bool without_marks = false;
  bool accept_loss = false;

  static void Parameters(auto& io, auto& self) {
    io.Query({"without-marks", "Claim even if the cluster's ownership markers are not found.",
              kInvalidQuery},
             self.without_marks);
    io.Query({"accept-loss",
              "Claim even if that hides records from a restore, or they cannot be counted.",
              kInvalidQuery},
             self.accept_loss);
  }
};

// All but `broker` and `why_not` is unknown if the broker does not respond.
struct BrokerStorage {
  BrokerId broker = kNoBroker;
  std::optional<std::string> location = {};
  std::optional<bool> may_upload = {};
  std::optional<bool> may_delete = {};
  std::optional<std::uint64_t> remote_bytes = {};
  std::optional<std::uint64_t> pending_bytes = {};
  std::optional<std::int64_t> upload_lag_ms = {};
  std::optional<std::uint64_t> errors = {};
  std::optional<std::string> why_not = {};
  std::optional<bool> uploads = {};
  std::optional<std::int64_t> bucket_only_offsets = {};
  std::optional<std::uint64_t> lost_objects = {};
  std::optional<std::string> problem = {};

  static constexpr std::string_view kTypeName = "BrokerStorage";
  static void Members(auto& member, auto& self) {
    member("broker", self.broker, "The broker's id.");
    member("location", self.location, "Its `storage_url`.");
    member("may_upload", self.may_upload, "Whether the bucket's ownership permits uploads.");
    member("may_delete", self.may_delete, "Whether it permits deleting objects.");
    member("remote_bytes", self.remote_bytes, "Bytes in the bucket, of partitions that it leads.");
    member("pending_bytes", self.pending_bytes, "Bytes of those partitions that await an upload.");
    member("upload_lag_ms", self.upload_lag_ms, "The longest wait for an upload among them.");
    member("errors", self.errors, "Failed uploads and reads since its start.");
    member("why_not", self.why_not, "Why it may not upload or delete, or does not respond.");
    member("uploads", self.uploads, "Whether it may upload, and its uploads succeed.");
    member("bucket_only_offsets", self.bucket_only_offsets,
           "Offsets of the partitions that it leads which are only in the bucket.");
    member("lost_objects", self.lost_objects, "Objects that it found missing from the bucket.");
    member("problem", self.problem, "What needs an operator.");
  }
};

struct StorageOrigin {
  std::string cluster = {};
  std::uint64_t folders = 0;
  bool claimed = false;
  bool may_delete = false;
  std::optional<std::string> why_not = {};

  static constexpr std::string_view kTypeName = "StorageOrigin";
  static void Members(auto& member, auto& self) {
    member("cluster", self.cluster, "The id of a cluster that this one was restored from.");
    member("folders", self.folders, "Its topic folders that were adopted or released.");
    member("claimed", self.claimed, "Whether they have been claimed.");
    member("may_delete", self.may_delete, "Whether the queried broker may delete objects in them.");
    member("why_not", self.why_not, "Why not.");
  }
};

struct Storage {
  std::string cluster = {};
  std::uint64_t released_count = 0;
  bool marked = false;
  std::vector<BrokerStorage> brokers = {};
  std::vector<StorageOrigin> origins = {};
  std::vector<std::string> released = {};

  static constexpr std::string_view kTypeName = "Storage";
  static void Members(auto& member, auto& self) {
    member("cluster", self.cluster, "The cluster's id.");
    member("released_count", self.released_count,
           "Deleted topics whose objects are still to be removed.");
    member("marked", self.marked, "Whether the cluster has written ownership markers to a bucket.");
    member("brokers", self.brokers, "What each broker may do; null stands for unknown or none.");
    member("origins", self.origins, "The clusters whose objects this one uses.");
    member("released", self.released, "The prefixes of the first 100 of `released_count`.");
  }
};

struct ClaimLoss {
  std::string kind = {};
  std::string topic = {};
  std::int64_t offsets = 0;
  std::uint64_t survey = 0;

  static constexpr std::string_view kTypeName = "ClaimLoss";
  static void Members(auto& member, auto& self) {
    member("kind", self.kind,
           "`orphaned`: the cluster does not know the topic. `newer`: the bucket has records "
           "beyond the cluster's uploads.");
    member("topic", self.topic, "The topic's name.");
    member("offsets", self.offsets, "About how many records are hidden.");
    member("survey", self.survey, "The metadata backup that has them: `kronika restore --survey`.");
  }
};

struct ClaimLosses {
  std::vector<ClaimLoss> losses = {};

  static constexpr std::string_view kTypeName = "ClaimLosses";
  static void Members(auto& member, auto& self) {
    member("losses", self.losses, "What a claim would hide from a restore.");
  }
};

}  // namespace kronika::broker::api
