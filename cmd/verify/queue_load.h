// The load of `kronika verify queue`: producers that commit and abort, and workers that accept,
// release, reject, forget, stall, leave and die.
//
// One thread each. A worker dies by closing its connections without a word.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "client/share/share_consumer.h"
#include "cmd/verify/history_file.h"

namespace kronika::verify {

// Makes the run's topics, and sets its group's configs. kAlreadyExists.
Status PrepareQueue(client::Cluster& cluster, const QueueRun& run);

// One life of a worker; all that it does is in the history.
class QueueWorker {
 public:
  QueueWorker(const client::ClientOptions& options, const QueueRun& run, Role role,
              HistoryFile& history);

  struct Held {
    std::int32_t partition = 0;
    Seen seen;
  };
  // One fetch, and a pause after an error that may heal. Only other errors are returned.
  Result<std::vector<Held>> Poll(const client::ShareLimits& limits);
  void Acknowledge(const Held& held, client::AcknowledgeType type);
  void Commit() { consumer_.Commit(); }
  void Close() { consumer_.Close(); }

 private:
  void Note(const client::Acknowledged& told);
  void Note(const Error& error);

  const WorkerLines lines_;
  HistoryFile& history_;
  client::Cluster cluster_;
  client::ShareConsumer consumer_;
};

struct QueueLoad {
  client::ClientOptions client;
  QueueRun run;
  HistoryFile& history;
  std::int64_t rate = 0;  // records a second of each producer
  std::int64_t abort_percent = 0;
  client::Moment end{};
  std::atomic<std::uint64_t> committed{0};  // records
  std::atomic<std::uint64_t> delivered{0};
  std::atomic<bool> failed{false};  // ends the run

  bool Ended() const { return client::Now() >= end || failed || history.failed(); }
};

// Each goes on until the end of the run, or an error that does not heal.
Status ProduceToQueue(QueueLoad& load, std::int32_t producer, bool second_version);
Status WorkOnQueue(QueueLoad& load, Role role);

}  // namespace kronika::verify
