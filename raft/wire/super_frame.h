// SuperFrame: everything that goes from one broker to another in one frame, for all groups
// that both have replicas of.
//
// Plain structs; raft/wire/codec.cc turns them into a Frame and back. A frame is decoded whole or
// refused whole.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "raft/core/message.h"
#include "raft/wire/disk_room.h"
#include "raft/wire/life.h"
#include "raft/wire/transport.h"

namespace kronika::raft {

struct GroupMessage {
  GroupId group;
  Generation generation{1};
  Message message;  // from.broker and to.broker are those of the stream
};

// One led group as its leader vouches for it. `to` must confirm (term, commit) once; then its id is
// enough.
struct BeatGroup {
  GroupId group;
  Incarnation from;
  Incarnation to;
  Term term;
  Index commit;
  std::uint64_t read_context = 0;
  TermIdentity identity = kNoIdentity;
};

struct Beat {
  std::uint64_t sequence = 0;
  std::vector<BeatGroup> full;
  std::vector<GroupId> unchanged;  // ascending
};

// Confirms every group of the beat `sequence` but the exceptions.
struct BeatAnswer {
  std::uint64_t sequence = 0;
  std::vector<GroupId> exceptions;
};

// Vouches for all groups that sleep by the session (sleep.h): those that were named as fallen
// asleep, and not as woken since.
struct SleepBeat {
  std::uint64_t session = 0;
  std::uint64_t sequence = 0;
  std::vector<BeatGroup> fallen;  // commit: the last index, which both have
  std::vector<GroupId> woken;     // before any of this beat fell asleep; ascending
};

// Confirms every group that sleeps by the session, but those that woke here.
struct SleepAnswer {
  std::uint64_t session = 0;
  std::uint64_t sequence = 0;  // the last beat that was taken
  std::vector<GroupId> woken;  // ascending
};

// "I have not applied the metadata that your message builds on" (SAFETY B13): names the message
// refused.
struct NotYet {
  GroupId group;
  Incarnation from;
  Incarnation to;
  MessageType type = MessageType::kAppend;
  Term term;
};

struct LeaderState {
  GroupId group;
  Term term;
  BrokerId leader = kNoBroker;
  std::uint64_t version = 0;  // of changes within a term
  std::vector<BrokerId> isr;
  Term leader_epoch;
  std::int64_t log_start = 0;  // committed; what lies below may go everywhere
  // Only while a follower's disk is nearly full: see broker/tiering/catalog_lookup.h.
  std::string last_extent = {};
};

struct InstallChunk {
  GroupId group;
  Incarnation from;
  Incarnation to;
  Term term;
  std::uint64_t install = 0;
  std::uint64_t sequence = 0;
  std::optional<LogStart> start = std::nullopt;  // in the first chunk
  std::string header;
  Slice payload;
  bool last = false;
  LinkId link = kMainLink;  // on which it came; not sent
};

struct InstallAnswer {
  GroupId group;
  Incarnation from;
  Incarnation to;
  std::uint64_t install = 0;
  std::uint64_t sequence = 0;
  bool ok = false;
  bool done = false;
  std::string error = {};
  std::uint32_t window = 0;  // this and the offer only for the first chunk
  std::string offer = {};
  LinkId link = kMainLink;  // that of the chunk, since the group may not be here; not sent
};

struct Call {
  std::uint64_t correlation = 0;
  std::uint32_t kind = 0;
  std::uint32_t timeout_ms = 0;
  Slice payload;
};

struct CallAnswer {
  std::uint64_t correlation = 0;
  Result<Slice> result;
};

struct SuperFrame {
  std::uint64_t metadata_index = 0;  // the sender's applied metadata
  Generation generation{1};          // of that metadata
  std::int64_t wall_clock_ms = 0;
  bool clock_confirmed = false;            // as AgreedClock::IsConfirmed
  DiskRoom disk_room = DiskRoom::kUnsaid;  // the sender's
  std::vector<GroupMessage> messages;
  std::optional<Beat> beat;
  std::vector<BeatAnswer> beat_answers;
  std::optional<SleepBeat> sleep;
  std::optional<SleepAnswer> sleep_answer;
  std::vector<NotYet> not_yet;
  std::vector<LeaderState> leaders;
  bool leaders_wanted = false;
  // How far the sender's journal is durable, when that is news: all that it has acknowledged so far
  // lies there. With its life, as a frame may come late.
  std::optional<Life> journal;
  std::size_t journal_shard = 0;  // whose journal that is
  std::vector<InstallChunk> install_chunks;
  std::vector<InstallAnswer> install_answers;
  std::vector<Call> calls;
  std::vector<CallAnswer> call_answers;
  std::size_t payload_bytes = 0;  // a running sum for cutting frames

  bool empty() const { return messages.empty() && OnlyMessages(); }
  bool OnlyMessages() const {
    return !beat && beat_answers.empty() && !sleep && !sleep_answer && not_yet.empty() &&
           leaders.empty() && !leaders_wanted && install_chunks.empty() &&
           install_answers.empty() && calls.empty() && call_answers.empty() && !journal;
  }
};

// codec.cc.
Frame Encode(const SuperFrame& frame);
// kCorruption if any part of it contradicts the format.
Result<SuperFrame> Decode(const Frame& frame, BrokerId from, BrokerId to);

}  // namespace kronika::raft
