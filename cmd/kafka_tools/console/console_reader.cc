// See console_reader.h.
#include "cmd/kafka_tools/console/console_reader.h"
#include <fmt/format.h>
#include <algorithm>
#include <map>
#include "client/fetcher.h"
#include "cmd/cli/interrupt.h"
#include "cmd/kafka_tools/console/console.h"

namespace kronika::cmd {
namespace {

using client::Milliseconds;
using client::TopicPartition;
using Offsets = std::map<std::int32_t, std::int64_t>;

// Fetches do not wait at the broker, where an idle topic or leader would hold up the busy ones.
// The reader pauses instead, for half of the time since the last record.
constexpr Milliseconds kPauseMin{2};
constexpr Milliseconds kPauseMax{200};

bool MayHeal(const Error& error) {
  return error.code == ErrorCode::kIo || error.code == ErrorCode::kTimedOut ||
         error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kNotLeader ||
         error.code == ErrorCode::kNotFound;
}

class Reader {
 public:
  explicit Reader(const ConsoleReading& reading)
      : reading_(reading),
        output_(reading.output),
        cluster_(output_.WithWaitForBroker(reading.client, interrupt_)),
        coordinator_(cluster_, reading.group.value_or("")),
        member_(coordinator_, reading.member,
                [this] { return interrupt_.Raised() || output_.SilentTooLong(); }) {}

  int Run() {
    const Status read = ReadAll();
    const Status committed = Commit();
    IgnoreError(member_.Leave(), "the group drops a silent member by itself");
    return output_.End(read ? committed : read, interrupt_);
  }

 private:
  Status ReadAll() {
    KRONIKA_TRY(FindTopics());
    at_start_ = topics_;
    if (topics_.empty()) {
      if (!reading_.pattern && reading_.create_topic)
        KRONIKA_TRY(AskToCreateTopic(cluster_, reading_.topic));
      PrintToolWarning("there is no such topic or partition yet; waiting for it");
    }
    while (!output_.Finished() && !interrupt_.Raised()) {
      const std::int64_t before = output_.count();
      if (const Status status = Step(); !status && status.error().code != ErrorCode::kShutdown) {
        if (!MayHeal(status.error())) return status;
        cluster_.TellWaiting(status.error());
      }
      if (output_.count() != before) continue;
      if (output_.TellTimeout()) break;
      client::Pause(std::clamp(output_.Silence() / 2, kPauseMin, kPauseMax));
    }
    return output_.printable();
  }

  Status Step() {
    if (topics_.empty() || client::Now() >= find_at_) KRONIKA_TRY(FindTopics());
    if (reading_.group && assigned_) {
      KRONIKA_ASSIGN(assigned_, member_.Beat());
    }
    if (!assigned_ || client::Now() >= commit_at_) KRONIKA_TRY(Commit());
    if (!assigned_) KRONIKA_TRY(Assign());
    Status status;
    for (auto& [topic, positions] : positions_) {
      if (output_.Finished() || client::IsDenied(status)) break;
      if (Status read = Read(topic, positions); !read) status = std::move(read);
    }
    return status;
  }

  Status FindTopics() {
    const bool named = !reading_.pattern;
    KRONIKA_ASSIGN(const auto info, named ? cluster_.Describe(std::vector{reading_.topic})
                                          : cluster_.Describe(std::nullopt));
    client::PartitionCounts found;
    for (const client::TopicInfo& topic : info.topics) {
      const bool wanted = named || (reading_.pattern->MatchesWhole(topic.name) &&
                                    (!topic.internal || reading_.with_internal));
      const auto count = static_cast<std::int32_t>(topic.partitions.size());
      if (wanted && count > reading_.partition.value_or(0)) found[topic.name] = count;
    }
    if (found != topics_) assigned_ = false;
    topics_ = std::move(found);
    find_at_ = client::Now() + reading_.metadata_age;
    return {};
  }

  // The partitions to read, with the group's offsets or -1.
  Result<client::CommittedOffsets> OwnPartitions() {
    client::CommittedOffsets out;
    if (!reading_.group) {
      for (const auto& [topic, count] : topics_) {
        for (std::int32_t partition = 0; partition < count; ++partition) {
          if (reading_.partition.value_or(partition) == partition) out[{topic, partition}] = {};
        }
      }
      return out;
    }
    std::vector<std::string> names;
    for (const auto& [topic, count] : topics_) names.push_back(topic);
    member_.Subscribe(names);
    KRONIKA_TRY(member_.Join());
    KRONIKA_ASSIGN(auto committed, member_.Committed());
    for (const TopicPartition& where : member_.assignment()) out[where] = committed[where];
    return out;
  }

  Status Assign() {
    uncommitted_.clear();
    KRONIKA_ASSIGN(const auto own, OwnPartitions());
    std::map<std::string, Offsets> positions;
    for (const auto& [where, committed] : own) {
      KRONIKA_ASSIGN(positions[where.topic][where.partition],
                     FirstPosition(where, committed.offset));
    }
    positions_ = std::move(positions);
    readers_.clear();
    assigned_ = true;
    return {};
  }

  Result<std::int64_t> FirstPosition(const TopicPartition& where, std::int64_t committed) {
    const Offsets& before = positions_[where.topic];
    if (const auto kept = before.find(where.partition); kept != before.end())
      return committed < 0 ? kept->second : std::max(kept->second, committed);
    if (committed >= 0) return committed;
    if (reading_.offset >= 0) return reading_.offset;
    if (where.partition >= at_start_[where.topic]) return client::kStartOfLog;
    if (reading_.partition) return reading_.offset;
    return ResetPosition(where);
  }

  Result<std::int64_t> ResetPosition(const TopicPartition& where) const {
    if (reading_.reset) return *reading_.reset;
    return BadInput(fmt::format(
        "{} has no valid offset to resume from, and auto.offset.reset is none", where.Describe()));
  }

  // Turns the positions that name an end of the log into offsets, as far as leaders answer.
  Status LookUpEnds(const std::string& topic, Offsets& positions) {
    for (const std::int64_t end : {client::kStartOfLog, client::kEndOfLog}) {
      if (std::ranges::count(positions, end, &Offsets::value_type::second) == 0) continue;
      const auto asked = end == client::kEndOfLog ? client::EndOfLog(reading_.committed_only) : end;
      auto known = client::ListKnownOffsets(cluster_, topic, asked, client::Now());
      if (known.denied()) return std::unexpected(*known.error);
      if (known.error) cluster_.TellWaiting(*known.error);
      for (auto& [partition, position] : positions) {
        if (position != end || !known.offsets.contains(partition)) continue;
        position = known.offsets[partition];
        uncommitted_[{topic, partition}] = {.offset = position};
        readers_.erase(topic);
      }
    }
    return {};
  }

  Status ResetPositionsOutsideLog(const std::string& topic, Offsets& positions) {
    readers_.erase(topic);
    auto starts =
        client::ListKnownOffsets(cluster_, topic, client::kStartOfLog, client::Now()).offsets;
    auto ends = client::ListKnownOffsets(cluster_, topic, client::kEndOfLog, client::Now()).offsets;
    for (auto& [partition, position] : positions) {
      if (position < 0 || !starts.contains(partition) || !ends.contains(partition)) continue;
      if (position >= starts[partition] && position <= ends[partition]) continue;
      KRONIKA_ASSIGN(const auto reset, ResetPosition({topic, partition}));
      PrintToolWarning(fmt::format("{}-{} has no offset {}; resuming at its {}", topic, partition,
                                   position, reset == client::kStartOfLog ? "start" : "end"));
      position = reset;
    }
    return {};
  }

  Status Read(const std::string& topic, Offsets& positions) {
    KRONIKA_TRY(LookUpEnds(topic, positions));
    Offsets known = positions;
    std::erase_if(known, [](const auto& each) { return each.second < 0; });
    client::TopicReader& reader = readers_.try_emplace(topic, cluster_, topic, known).first->second;
    reader.limits.wait_max = Milliseconds(0);
    reader.limits.committed_only = reading_.committed_only;
    std::map<std::int32_t, client::CommittedOffset> printed;
    const Status read = reader.Round(
        [&](std::int32_t partition, const wal::BatchHeader& batch, const wal::RecordView& record) {
          if (output_.Finished()) return;
          output_.Print(partition, batch, record, std::nullopt);
          if (output_.printable())
            printed[partition] = {.offset = record.offset + 1, .leader_epoch = batch.leader_epoch};
        });
    if (!output_.Flush()) return {};
    for (const auto& [partition, offset] : printed) uncommitted_[{topic, partition}] = offset;
    for (const auto& [partition, position] : reader.positions()) {
      // The commit passes markers and aborted records, which would count as lag for ever.
      if (!output_.Finished() && position > positions[partition])
        uncommitted_[{topic, partition}].offset = position;
      positions[partition] = position;
    }
    if (!read && read.error().code == ErrorCode::kNotFound)
      return ResetPositionsOutsideLog(topic, positions);
    return read;
  }

  Status Commit() {
    commit_at_ = client::Now() + reading_.commit_interval;
    if (!reading_.group || !reading_.commits) return {};
    KRONIKA_ASSIGN(const auto taken, member_.Commit(uncommitted_));
    uncommitted_.clear();
    if (taken) return {};
    PrintToolWarning(
        "the group rebalanced before the last offsets were committed; some records may be read "
        "again");
    assigned_ = false;
    return {};
  }

  const ConsoleReading& reading_;
  Interrupt interrupt_;
  ConsoleOutput output_;
  client::Cluster cluster_;
  client::Coordinator coordinator_;  // this and the member stay unused without a group
  client::GroupMember member_;
  client::PartitionCounts topics_;
  client::PartitionCounts at_start_;
  bool assigned_ = false;
  std::map<std::string, Offsets>
      positions_;  // offsets, or ends of the log that are still to be looked up
  std::map<std::string, client::TopicReader> readers_;
  client::CommittedOffsets uncommitted_;
  client::Moment find_at_{};
  client::Moment commit_at_{};
};

}  // namespace

int ReadToConsole(const ConsoleReading& reading) {
  return Reader(reading).Run();
}

}  // namespace kronika::cmd
