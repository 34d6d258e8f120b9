// Live consumers of the simulated cluster.
//
// A reader follows one log by long-poll fetches, from its leader or from one replica: what it is
// shown is dense, stays as it is for ever, and lies below the high watermark, which never goes back
// on one connection; an answer is never empty below the high watermark.
// Most readers use a fetch session, in which an omitted partition counts as an empty answer.
// A prober asks the leader for the end of the log and then for a record: the end that a leader
// names lies behind everything that was acknowledged or shown before it was asked.
#pragma once

#include <cstdint>
#include <string>

#include "proto/kafka/fetch.h"
#include "proto/kafka/list_offsets.h"
#include "tests/sim/clients/cluster_client.h"

namespace kronika::sim {

struct ReaderPlan {
  std::string topic;
  Uuid topic_id;
  std::int32_t partition = 0;
  BrokerId replica = kNoBroker;   // none: the leader
  bool by_id = false;             // a broker that is behind may still mean another by the name
  bool trimmed = false;           // the log's start moves; needs a version that tells it
  std::int32_t epoch_floor = -1;  // a predecessor of the topic had this leader epoch
};

class SimReader {
 public:
  SimReader(ClientWorld& world, ReaderPlan plan, std::uint64_t number);
  void Start() { RetryLater(); }
  void Stop() { client_.Stop(); }
  std::int64_t next() const { return next_; }
  const ReaderPlan& plan() const { return plan_; }
  std::string Describe() const;

 private:
  struct Session {
    std::uint64_t link = 0;
    std::int32_t id = 0;
    std::int32_t epoch = 0;
    kafka::FetchRequest::Partition asked = {};
    bool may_omit = false;  // the last answer had no error
  };

  void Fetch();
  void UseSession(kafka::FetchRequest& request, std::uint64_t link);
  void CompleteFromSession(kafka::FetchResponse& answer);
  void Answered(BrokerId from, std::uint64_t link, Result<kafka::FetchResponse> answer);
  std::string Take(const kafka::FetchResponsePartition& partition);
  std::string MoveOn(const kafka::FetchResponsePartition& partition);
  void RetryLater();

  SimClient client_;
  ReaderPlan plan_;
  const std::int16_t version_;
  const bool uses_session_;
  Session session_;
  std::int64_t next_ = 0;
  std::int64_t told_start_ = 0;  // before the question: its answer may be late
  std::uint64_t high_watermark_link_ = 0;
  std::int64_t high_watermark_ = -1;
  std::string last_failure_;
};

class SimProber {
 public:
  SimProber(ClientWorld& world, ReaderPlan plan, std::uint64_t number);
  void Start() { AskLater(); }
  void Stop() { client_.Stop(); }

 private:
  void AskLater();
  void AskEnd();
  void TakeEnd(BrokerId leader, std::int64_t floor, Result<kafka::ListOffsetsResponse> answer);
  void AskRecord(BrokerId leader, std::int32_t epoch, std::int64_t offset);
  void TakeRecord(std::int64_t offset, Result<kafka::FetchResponse> answer);

  SimClient client_;
  const ReaderPlan plan_;
};

}  // namespace kronika::sim
