// SimSeeker: a consumer that goes back into one log again and again, by offset on any replica or by
// time on the leader, and reads a little from there.
//
// One thread, on the clients' loop. All records of a simulated batch have the same timestamp.
// 1. No offset inside the log is out of range, and none is skipped (safety rule S3).
// 2. A search by time gives the first record that is not older, as far as records were seen.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "tests/sim/clients/cluster_reader.h"

namespace kronika::sim {

class SimSeeker {
 public:
  SimSeeker(ClientWorld& world, ReaderPlan plan);
  void Start() { SeekLater(); }
  void Stop() { client_.Stop(); }

 private:
  struct Search {
    std::int64_t at_least = 0;
    std::int64_t offset = -1;  // of the answer
    std::int64_t timestamp = -1;
    bool is_largest = false;
  };

  void SeekLater();
  void Seek();
  void AskTime(std::int64_t at_least);
  void TakeTime(const Search& search);
  void Fetch(int fetches_left);
  void Take(const kafka::FetchResponsePartition& answer);
  void CheckSearch(const Search& search, std::int64_t log_start);
  void Violation(const std::string& what);
  LogId log() const { return {plan_.topic_id, plan_.partition}; }

  ClientWorld& world_;
  SimClient client_;
  const ReaderPlan plan_;
  BrokerId broker_ = kNoBroker;
  std::int64_t start_ = 0;  // the highest that was told
  std::int64_t next_ = 0;
  std::optional<Search> search_;                     // that led to these fetches
  std::map<std::int64_t, std::int64_t> timestamps_;  // by offset
};

}  // namespace kronika::sim
