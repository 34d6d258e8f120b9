// DeadLetterReplay: produces the records of a share group's dead letters to their partitions again.
//
// Blocking, on one thread.
// 1. Its position in the dead-letter topic is committed, as a consumer group's, only after the
//    records before it are acknowledged. An interrupted replay may repeat records, and skips none.
// 2. It ends where the dead-letter topic ended at its start, so records that fail again stay there.
// Source: KIP-1191 for the headers of a dead letter.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "client/consumer_groups.h"
#include "client/fetcher.h"
#include "client/producer.h"

namespace kronika::client {

struct RecordContent {
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
  std::int64_t timestamp = 0;
  std::int32_t leader_epoch = -1;  // of its batch in the source
};

struct DeadLetter {
  std::int64_t offset = 0;  // in the dead-letter topic
  std::string group;
  TopicPartition source;
  std::int64_t source_offset = -1;
  // Of the source when the letter was written. A recreated topic has higher ones (safety rule C10).
  std::optional<std::int32_t> source_epoch = std::nullopt;
  RecordContent content;  // its timestamp is the letter's own
};

// Offsets in a partition of the dead-letter topic.
struct LetterRange {
  std::int64_t next = 0;
  std::int64_t end = 0;
};
using LetterRanges = std::map<std::int32_t, LetterRange>;  // by partition

// A replay of the same group with another selection.
struct EarlierReplay {
  std::map<std::int32_t, std::int64_t> positions;  // by partition of the dead-letter topic
  std::function<bool(const DeadLetter&)> was_chosen;
};

struct ReplayOptions {
  std::string dead_letter_topic;
  std::string progress_group;
  std::function<bool(const DeadLetter&)> is_chosen;
  std::string selection = {};  // stored with the position, for replays with another selection
  std::vector<EarlierReplay> earlier = {};  // what these have replayed is left out
  bool from_beginning = false;              // whatever the progress group has committed
  bool trusts_copies = false;  // it takes an old record whose epoch is above its letter's
  bool dry_run = false;
  wal::Codec codec = wal::Codec::kNone;
  Milliseconds patience{};
  // For a replay in several parts: nothing outside these is read.
  std::optional<LetterRanges> within = {};
  std::size_t step_letters_max = SIZE_MAX;  // of the chosen ones, in one Step()
};

// Of the chosen letters of one source partition.
struct ReplayCounts {
  std::int64_t records = 0;
  std::int64_t missing = 0;  // the letter has no content, and the topic no longer has the record
  std::int64_t first_offset = INT64_MAX;
  std::int64_t last_offset = -1;
};

class DeadLetterReplay {
 public:
  DeadLetterReplay(Cluster& cluster, ReplayOptions options);

  Status Start();
  // Replays one fetch of letters. Only while letters_left() is positive.
  Status Step();

  std::int64_t letters_left() const { return letters_left_; }
  const LetterRanges& unread() const { return unread_; }
  // Whether an earlier run has passed letters that this one leaves out.
  bool resumed() const { return resumed_; }
  const std::map<TopicPartition, ReplayCounts>& counts() const { return counts_; }

 private:
  bool WasReplayed(std::int32_t partition, const DeadLetter& letter) const;
  // Returns the offset behind what was read. kNotFound: the offset is out of range.
  Result<std::int64_t> Fetch(const TopicPartition& where, std::int64_t offset,
                             const TopicReader::OnPartitionRecord& on_record);
  Result<std::optional<RecordContent>> FindContent(DeadLetter& letter);
  // Replays a front part of `letters`, all of one source, and removes those that are done.
  Status ReplayFront(std::span<DeadLetter>& letters);
  // Sets acknowledged_, also when it fails.
  Status Produce(const TopicPartition& where, const std::vector<RecordContent>& records);
  Status Commit(const TopicPartition& where, std::int64_t offset);

  Cluster& cluster_;
  const ReplayOptions options_;
  Coordinator coordinator_;
  LetterRanges unread_;
  std::int64_t letters_left_ = 0;
  bool resumed_ = false;
  std::map<std::string, Producer> producers_;
  std::optional<Error> refusal_;
  std::size_t acknowledged_ = 0;
  // The records of the last fetch from a source, by offset.
  TopicPartition fetched_source_;
  std::map<std::int64_t, RecordContent> fetched_;
  std::map<TopicPartition, ReplayCounts> counts_;
};

}  // namespace kronika::client
