// DeadLetterSender: writes the dead letters that are due of one share group in one partition.
//
//   due ─▶ that is committed ─▶ read ─▶ build, beside the loop ─▶ write ─▶ done
//
// On the shard's loop. One batch is under way at a time. A record is done only after its letter is
// committed, so a failure may repeat letters but loses none (safety rule Q11). It is tried again
// for as long as it takes. Only confirmed metadata shows that a group wants no letters (G1).
#pragma once

#include <functional>
#include <string>

#include "base/rarely.h"
#include "base/scope.h"
#include "broker/share/dead_letter_batch.h"
#include "broker/share/in_flight_records.h"
#include "broker/share/share_writer.h"

namespace kronika::broker {

class DeadLetterSender {
 public:
  struct Environment {
    ShareEnvironment& broker;
    ShareHost& host;
    ShareWriter& writer;
    const std::string& group;
    InFlightRecords& records;
    std::function<const metadata::ShareSettings&()> settings;
    std::function<void()> on_records_ended;
  };
  explicit DeadLetterSender(Environment environment) : environment_(std::move(environment)) {}
  ~DeadLetterSender();
  DeadLetterSender(const DeadLetterSender&) = delete;
  DeadLetterSender& operator=(const DeadLetterSender&) = delete;

  // Begins, if letters are due and none is under way.
  void Send();

 private:
  static constexpr std::int64_t kPerBatchMax = 2'000;

  bool WantsLetters() const;
  void DropUnwanted();
  void Read(std::vector<RangeMap<Unfinished>::Part> records);
  void Build(DeadLetterOrder order);
  void Write(const DeadLetterRoute& route, DeadLetterBatch batch);
  void End(std::span<const OffsetRange> records);
  void TryAgain(std::string_view why);
  void SendAfter(Duration pause);
  void ClearStuck();
  void SetCounted(bool is_counted);

  Environment environment_;
  bool under_way_ = false;
  Duration pause_{};
  std::int64_t from_ = 0;      // records below it could not be read, and come after the others
  int downloads_awaited_ = 0;  // reads in a row that found the download unfinished
  std::int64_t first_at_failure_ = -1;  // later letters that are written do not end its trouble
  bool is_stuck_ = false;
  const GroupId partition_ = environment_.host.group_id();
  // The target's leader may take less than this broker knows: by its journal, or its node file.
  std::int64_t count_max_ = kPerBatchMax;
  std::size_t batch_bytes_max_ = SIZE_MAX;
  bool is_counted_ = false;  // among the broker's dead_letter_batches
  Rarely failure_line_;
  Scope scope_{environment_.broker.loop};
};

}  // namespace kronika::broker
