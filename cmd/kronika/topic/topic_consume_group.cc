// `kronika topic consume --group`: a member of a consumer group that prints what it gets.
//
// Main thread.
// 1. Only what was printed is committed, so that after a crash records may come again and none is
//    missing. Markers and aborted records that were passed count as printed.
// 2. Whatever ends the command, what was printed is committed and the group is left, once it was
//    joined. After a signal that is tried for three seconds.
// 3. Without -f it ends at the end offsets that its partitions had when it got them.
#include <algorithm>
#include <limits>

#include "client/admin/admin.h"
#include "client/fetcher.h"
#include "client/group_member.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/interrupt.h"
#include "cmd/cli/registry_arguments.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/cli/topic_error.h"
#include "cmd/kronika/topic/record_printer.h"
#include "cmd/kronika/topic/topic_records.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using Offsets = std::map<std::int32_t, std::int64_t>;

constexpr client::Milliseconds kCommitEvery{1'000};
// A member whose partitions have no new records, or that has none, asks no more often than this.
constexpr client::Milliseconds kRoundWait{500};

struct MemberSetup {
  std::string topic;
  std::string group;
  std::int64_t without_commit = client::kStartOfLog;
  std::uint64_t records_max = std::numeric_limits<std::uint64_t>::max();
  bool follow = false;
  bool committed_only = false;
  RecordPrinter printer;
  client::MemberOptions member;
};

Result<MemberSetup> ReadMemberSetup(const Arguments& arguments, Format format) {
  KRONIKA_ASSIGN(auto printer, RecordPrinter::Read(arguments, format, arguments.Text("TOPIC")));
  MemberSetup out{.topic = arguments.Text("TOPIC"),
                  .group = arguments.Text("--group"),
                  .follow = arguments.Has("--follow"),
                  .committed_only = arguments.Has("--read-committed"),
                  .printer = std::move(printer)};
  if (out.group.empty()) return Fail(ErrorCode::kInvalidArgument, "must not be empty", "--group");
  if (arguments.Has("--partition")) {
    return Fail(ErrorCode::kInvalidArgument,
                "cannot be combined with --group, because the group assigns the partitions",
                "--partition");
  }
  if (arguments.Has("--since")) {
    return Fail(ErrorCode::kInvalidArgument,
                "a group resumes from its committed offsets; change them with `kronika group "
                "reset-offsets --to-datetime`",
                "--since");
  }
  const std::string& from = arguments.Text("--offset");
  if (from == "end") out.without_commit = client::EndOfLog(out.committed_only);
  if (from != "start" && from != "end") {
    return Fail(ErrorCode::kInvalidArgument,
                "must be start or end with --group; change a group's offsets with `kronika group "
                "reset-offsets`",
                "--offset");
  }
  if (arguments.Has("--num")) {
    KRONIKA_ASSIGN(auto records, ReadNumber(arguments, "--num", {.first = 1}));
    out.records_max = static_cast<std::uint64_t>(records);
  }
  KRONIKA_ASSIGN(auto session,
                 ReadNumber(arguments, "--session-timeout-ms", {.first = 1, .last = 1'800'000}));
  out.member.session_timeout = client::Milliseconds(session);
  out.member.topics = {out.topic};
  if (arguments.Has("--instance-id")) out.member.instance_id = arguments.Text("--instance-id");
  if (arguments.Has("--assignor")) out.member.assignors.clear();
  for (const auto& name : arguments.List("--assignor")) {
    const auto assignor = client::ParseAssignor(name);
    if (!assignor) {
      return Fail(ErrorCode::kInvalidArgument,
                  "'" + name + "' is not a supported assignor; expected range or sticky",
                  "--assignor");
    }
    out.member.assignors.push_back(*assignor);
  }
  return out;
}

// 0 for a partition that came up after the offsets were asked for.
std::int64_t At(const Offsets& offsets, std::int32_t partition) {
  const auto found = offsets.find(partition);
  return found == offsets.end() ? 0 : found->second;
}

class MemberReader {
 public:
  MemberReader(Cluster& cluster, const MemberSetup& setup, Interrupt& interrupt)
      : cluster_(cluster),
        setup_(setup),
        interrupt_(interrupt),
        coordinator_(cluster, setup.group),
        member_(coordinator_, setup.member, [&interrupt] { return interrupt.Raised(); }) {}

  Status Run() {
    Status status;
    while (status && !finished_) status = OneGeneration();
    const auto committed = Commit();
    const auto left = member_.Leave();
    if (status && !committed) status = std::unexpected(committed.error());
    if (status && !left) status = left;
    return status;
  }

  // The schema registry's error, if that ended the reading.
  const Status& printing() const { return printing_; }

 private:
  // Joins, then reads until the group rebalances or the command is to end.
  Status OneGeneration() {
    auto joined = member_.Join();
    if (!joined && joined.error().code == ErrorCode::kShutdown) return Finish();
    if (!joined) return joined;
    KRONIKA_TRY(Position());
    for (;;) {
      if (interrupt_.Raised() || (Ended() && !AwaitsPartitions())) return Finish();
      KRONIKA_TRY(Round());
      if (RecordPrinter::OutputIsGone()) done_.clear();
      if (printed_ >= setup_.records_max || RecordPrinter::OutputIsGone() || !printing_)
        return Finish();
      if (client::Now() >= next_commit_) {
        KRONIKA_ASSIGN(auto stays, Commit());
        if (!stays) return {};
      }
      KRONIKA_ASSIGN(auto stays, member_.Beat());
      if (stays) continue;
      // What was printed is committed before others read on from there.
      auto committed = Commit();
      return committed ? Status{} : std::unexpected(std::move(committed).error());
    }
  }

  Status Finish() {
    finished_ = true;
    return {};
  }

  // Where each partition of the assignment goes on.
  Status Position() {
    positions_.clear();
    done_.clear();
    const auto deadline = cluster_.RequestDeadline();
    KRONIKA_ASSIGN(auto committed, member_.Committed());
    KRONIKA_ASSIGN(auto fresh,
                   client::ListOffsets(cluster_, setup_.topic, setup_.without_commit, deadline));
    KRONIKA_ASSIGN(ends_, client::ListOffsets(cluster_, setup_.topic,
                                              client::EndOfLog(setup_.committed_only), deadline));
    for (const auto& each : member_.assignment()) {
      const auto known = committed.find(each);
      positions_[each.partition] =
          known == committed.end() ? At(fresh, each.partition) : known->second.offset;
    }
    next_commit_ = client::Now() + kCommitEvery;
    Open();
    return {};
  }

  void Open() {
    reader_.emplace(cluster_, setup_.topic, positions_);
    reader_->limits.wait_max = kRoundWait;
    reader_->limits.committed_only = setup_.committed_only;
  }

  Status Round() {
    if (positions_.empty()) {
      client::Pause(kRoundWait);
      return {};
    }
    auto read = reader_->Round([this](std::int32_t partition, const auto&, const auto& record) {
      if (printed_ >= setup_.records_max || !printing_) return;
      if (!setup_.follow && record.offset >= At(ends_, partition)) return;
      if (printing_ = setup_.printer.Print(partition, record); !printing_) return;
      ++printed_;
      done_[partition] = record.offset + 1;
    });
    // The reader has passed records that were not printed, so its positions must not be committed.
    if (!printing_) return {};
    if (!read && read.error().code == ErrorCode::kNotFound) return StartAgainWhereNeeded();
    if (!read) return read;
    if (auto stuck = reader_->StuckFor(PatienceOf(cluster_.options())); stuck && !setup_.follow)
      return std::unexpected(std::move(*stuck));
    if (printed_ >= setup_.records_max) return {};
    for (const auto& [partition, position] : reader_->positions()) {
      const auto passed = setup_.follow ? position : std::min(position, At(ends_, partition));
      if (passed > At(positions_, partition)) done_[partition] = passed;
    }
    positions_ = reader_->positions();
    return {};
  }

  // A committed offset that the log does not have (any more) counts as none.
  Status StartAgainWhereNeeded() {
    const auto deadline = cluster_.RequestDeadline();
    KRONIKA_ASSIGN(auto starts,
                   client::ListOffsets(cluster_, setup_.topic, client::kStartOfLog, deadline));
    KRONIKA_ASSIGN(auto ends,
                   client::ListOffsets(cluster_, setup_.topic, client::kEndOfLog, deadline));
    KRONIKA_ASSIGN(auto fresh,
                   client::ListOffsets(cluster_, setup_.topic, setup_.without_commit, deadline));
    positions_ = reader_->positions();
    for (auto& [partition, position] : positions_) {
      if (position >= At(starts, partition) && position <= At(ends, partition)) continue;
      position = At(fresh, partition);
    }
    Open();
    return {};
  }

  bool Ended() const {
    if (setup_.follow) return false;
    return std::ranges::all_of(
        positions_, [this](const auto& each) { return each.second >= At(ends_, each.first); });
  }

  // In a group of KIP-848 a member's first assignment lacks what others have yet to release.
  bool AwaitsPartitions() {
    const auto group = client::DescribeGroup(coordinator_, cluster_.RequestDeadline());
    if (!group) return false;
    // The others may have left meanwhile, which makes the group classic and rebalances it.
    if (!group->epoch) return positions_.empty() && group->state == "PreparingRebalance";
    return group->epoch != group->target_epoch ||
           std::ranges::any_of(group->members, [this](const auto& each) {
             return each.member_id == member_.member_id() && each.target.size() > positions_.size();
           });
  }

  // False: too late, the group went on without this member.
  Result<bool> Commit() {
    next_commit_ = client::Now() + kCommitEvery;
    client::CommittedOffsets offsets;
    for (const auto& [partition, offset] : done_) {
      offsets[{setup_.topic, partition}] = {.offset = offset};
    }
    done_.clear();
    return member_.Commit(offsets);
  }

  Cluster& cluster_;
  const MemberSetup& setup_;
  Interrupt& interrupt_;
  client::Coordinator coordinator_;
  client::GroupMember member_;
  std::optional<client::TopicReader> reader_;
  Offsets positions_;
  Offsets ends_;
  Offsets done_;  // printed and not committed: the offset behind the last record
  client::Moment next_commit_{};
  std::uint64_t printed_ = 0;
  Status printing_;
  bool finished_ = false;
};

}  // namespace

int RunTopicConsumeAsMember(const Arguments& arguments) {
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  auto member = ReadMemberSetup(arguments, setup->format);
  if (!member) return UsageError(member.error());
  setup->options.waits = WaitNotice();
  if (!member->follow) member->member.patience = PatienceOf(setup->options);
  const auto failed = [&](const Error& error) {
    return TopicError(setup->options, member->topic, error);
  };
  Cluster cluster(setup->options);
  if (auto topic = cluster.DescribeTopic(member->topic); !topic) return failed(topic.error());
  Interrupt interrupt;
  const StopDeadline deadline(interrupt,
                              "consumer group " + member->group +
                                  " could not be left in time; records that were printed since the "
                                  "last commit will be delivered again");
  MemberReader reader(cluster, *member, interrupt);
  if (auto read = reader.Run(); !read) return failed(read.error());
  return reader.printing() ? member->printer.Finish() : RegistryError(reader.printing().error());
}

}  // namespace kronika::cmd
