// ShareSession: a member's share session with one broker, for the partitions of one topic.
//
// One thread at a time; blocking, one request at a time.
// 1. An acknowledgement is sent at most once, and its outcome is told exactly once.
// 2. After an error of a whole request the next fetch opens the session anew.
// 3. Only acquired records are shown. Acquired offsets without a record are acknowledged as gaps,
//    as far as whole batches came.
// Source: KIP-932, "ShareFetch API" and "ShareAcknowledge API"; KIP-1206.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "client/share/acknowledge_type.h"
#include "client/share/share_member.h"
#include "wal/record_reader.h"

namespace kronika::client {

struct ShareLimits {
  std::int32_t records_max = 500;
  bool exact = false;  // else the broker adds the rest of a batch
};

// Its views last for the call that shows it.
struct ShareRecord {
  std::int32_t partition;
  std::int16_t delivery_count;
  Milliseconds lock;  // how long it is held
  const wal::BatchHeader& batch;
  const wal::RecordView& record;
};
using OnShareRecord = std::function<void(const ShareRecord&)>;

struct Acknowledged {
  std::int32_t partition = 0;
  std::vector<std::int64_t> offsets;  // at least one; gaps are left out
  // With INVALID_RECORD_STATE none of them took effect; after another error they may have.
  Status outcome;
};
using OnAcknowledged = std::function<void(const Acknowledged&)>;

class ShareSession {
 public:
  struct Setup {
    Cluster& cluster;
    const ShareMember& member;
    const OnAcknowledged& on_acknowledged;
    std::int32_t broker;
    std::string topic;
    Uuid topic_id;
  };
  explicit ShareSession(Setup setup) : setup_(std::move(setup)) {}

  // What the next Fetch() asks for.
  void Assign(std::set<std::int32_t> partitions) { partitions_ = std::move(partitions); }
  bool has_partitions() const { return !partitions_.empty(); }
  // Carries the acknowledgements along. A partition's error is returned after the others' records.
  Status Fetch(const ShareLimits& limits, Milliseconds wait_max, const OnShareRecord& on_record);

  void Acknowledge(std::int32_t partition, std::int64_t offset, AcknowledgeType type);
  // Some are of partitions that Fetch() does not ask for any more.
  bool HasStrayAcknowledgements() const;
  void Commit();
  // Commits; the broker releases the records that are still held.
  void Close();

 private:
  struct Range {
    std::int64_t last = 0;
    AcknowledgeType type = AcknowledgeType::kGap;
  };
  using Ranges = std::map<std::int64_t, Range>;  // by first offset
  using Pending = std::map<std::int32_t, Ranges>;

  template <class Request>
  Result<typename Request::Response> Call(Request request, const Pending& sent, Milliseconds wait);
  Status Show(const auto& fetched, Milliseconds lock, const OnShareRecord& on_record);
  void SendAcknowledgements(std::int32_t epoch);
  void Tell(const Pending& sent, const std::function<Status(std::int32_t)>& outcome_of) const;
  std::string Where(std::int32_t partition) const;

  const Setup setup_;
  std::int32_t epoch_ = 0;  // of the next request; 0: there is no session
  std::set<std::int32_t> partitions_;
  std::set<std::int32_t> in_session_;  // as the broker has them
  Pending pending_;
};

}  // namespace kronika::client
