// `kronika topic consume --share`: a member of a share group that prints what it gets.
//
// Main thread.
// 1. A record is acknowledged only after the standard output has taken it.
// 2. With -n no more records are acquired than are printed, as each delivery counts.
// 3. Without -f it ends when no leader has a record for it.
// 4. Records are released only at the end, and nothing is fetched once they may have lost their
//    locks: they would come again until their deliveries are used up.
// 5. Fetches shrink to what the output takes well within a lock.
#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/plural.h"
#include "client/share/share_consumer.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/interrupt.h"
#include "cmd/cli/registry_arguments.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/cli/topic_error.h"
#include "cmd/kronika/topic/record_printer.h"
#include "cmd/kronika/topic/topic_records.h"

namespace kronika::cmd {
namespace {

using client::AcknowledgeType;

struct ShareSetup {
  std::string topic;
  std::string group;
  AcknowledgeType type = AcknowledgeType::kAccept;
  std::optional<std::int64_t> records_max = {};
  bool follow = false;
  RecordPrinter printer;
};

Status RefuseBesideShare(const Arguments& arguments) {
  constexpr std::string_view kStart =
      "cannot be combined with --share; change a share group's offsets with `kronika group "
      "reset-offsets`";
  constexpr std::string_view kAssignment = "a share group's coordinator assigns the partitions";
  for (const auto& [name, why] : std::initializer_list<std::pair<const char*, std::string_view>>{
           {"--group", "cannot be combined with --share"},
           {"--partition", kAssignment},
           {"--assignor", kAssignment},
           {"--instance-id", "a share group has no static members"},
           {"--since", kStart},
           {"--read-committed",
            "with --share, set the group config share.isolation.level instead"}}) {
    if (arguments.Has(name)) return Fail(ErrorCode::kInvalidArgument, std::string(why), name);
  }
  if (arguments.Text("--offset") != "start")
    return Fail(ErrorCode::kInvalidArgument, std::string(kStart), "--offset");
  return {};
}

Result<ShareSetup> ReadShareSetup(const Arguments& arguments, Format format) {
  if (!arguments.Has("--share"))
    return Fail(ErrorCode::kInvalidArgument, "this option requires --share", "--acknowledge");
  KRONIKA_TRY(RefuseBesideShare(arguments));
  KRONIKA_ASSIGN(auto printer, RecordPrinter::Read(arguments, format, arguments.Text("TOPIC")));
  ShareSetup out{.topic = arguments.Text("TOPIC"),
                 .group = arguments.Text("--share"),
                 .follow = arguments.Has("--follow"),
                 .printer = std::move(printer)};
  if (out.group.empty()) return Fail(ErrorCode::kInvalidArgument, "must not be empty", "--share");
  if (arguments.Has("--num")) {
    KRONIKA_ASSIGN(out.records_max, ReadNumber(arguments, "--num", {.first = 1}));
  }
  const std::string& type = arguments.Text("--acknowledge");
  if (type == "release") {
    out.type = AcknowledgeType::kRelease;
  } else if (type == "reject") {
    out.type = AcknowledgeType::kReject;
  } else if (arguments.Has("--acknowledge") && type != "accept") {
    return Fail(ErrorCode::kInvalidArgument,
                "'" + type + "' is not one of accept, release or reject", "--acknowledge");
  }
  if (out.type == AcknowledgeType::kRelease && out.follow && !out.records_max) {
    return Fail(ErrorCode::kInvalidArgument,
                "with release, each record would be redelivered until it reaches the delivery "
                "limit. To watch the topic, omit --share",
                "--follow");
  }
  return out;
}

class ShareReader {
 public:
  ShareReader(client::Cluster& cluster, const ShareSetup& setup, Interrupt& interrupt)
      : cluster_(cluster),
        setup_(setup),
        interrupt_(interrupt),
        consumer_(cluster, setup.group, setup.topic, [this](const auto& told) { Note(told); }) {}

  Status Run() {
    const Status read = ReadAll();
    AcknowledgePrinted();
    consumer_.Close();
    if (unprinted_ > 0) {
      return Fail(ErrorCode::kIo,
                  fmt::format("could not write the last {}. Each is released and has used one "
                              "delivery of the group's share.delivery.count.limit",
                              Plural(unprinted_, "record")),
                  "standard output");
    }
    if (read && printing_ && count_ == 0 && !setup_.follow && !interrupt_.Raised()) {
      PrintMessage(fmt::format(
          "share group {0} has no records available now. Records that `kronika group describe {0}` "
          "counts as lag are locked by other consumers, delayed, or blocked for a reason shown by "
          "`kronika cluster health`. Records that expired or reached the delivery limit are not "
          "delivered. A new group starts at the end of the topic unless its config "
          "share.auto.offset.reset is earliest",
          setup_.group));
    }
    return read ? acknowledged_ : read;
  }

  // The schema registry's error, if that ended the reading. The unprinted records are released.
  const Status& printing() const { return printing_; }

 private:
  using Places = std::set<std::pair<std::int32_t, std::int64_t>>;  // partition and offset
  static constexpr std::int64_t kFetchRecordsMax = client::ShareLimits().records_max;

  std::int64_t Wanted() const { return setup_.records_max.value_or(INT64_MAX) - count_; }

  Status ReadAll() {
    const client::Milliseconds patience = PatienceOf(cluster_.options());
    Error why{ErrorCode::kTimedOut, "no partition was assigned to this consumer",
              "share group " + setup_.group};
    for (auto deadline = client::Now() + patience; Wanted() > 0 && !interrupt_.Raised();) {
      const std::int64_t before = count_;
      const Status polled = Poll();
      if (RecordPrinter::OutputIsGone() || !printing_) break;
      if (count_ != before) deadline = client::Now() + patience;
      if (!polled) {
        if (!client::ShareConsumer::MayHeal(polled.error())) return polled;
        why = polled.error();
        cluster_.PauseAfter(why);
      }
      if (setup_.follow && printed_.empty()) continue;
      if (consumer_.drained()) break;
      if (Wanted() > 0 && client::Now() >= release_at_) {
        PrintMessage(
            "stopping because the locks of the printed records expire; more records may be "
            "available");
        break;
      }
      if (client::Now() >= deadline) return std::unexpected(why);
    }
    return {};
  }

  Status Poll() {
    const client::ShareLimits limits{
        .records_max = static_cast<std::int32_t>(std::min(Wanted(), fetch_records_max_)),
        .exact = setup_.records_max || fetch_records_max_ < kFetchRecordsMax};
    Places places;
    client::Moment first_at;
    client::Milliseconds lock{};
    Status polled = consumer_.Poll(limits, [&](const client::ShareRecord& each) {
      if (Wanted() == 0 || !printing_) return;
      if (printed_.contains({each.partition, each.record.offset})) {
        release_at_ = client::Now();  // its partition has a new leader
        return;
      }
      if (places.empty()) first_at = client::Now();
      lock = each.lock;
      if (printing_ = setup_.printer.Print(each.partition, each.record); !printing_) return;
      ++count_;
      places.emplace(each.partition, each.record.offset);
    });
    if (RecordPrinter::OutputIsGone()) unprinted_ = std::exchange(places, {}).size();
    if (!places.empty()) FitFetches(std::ssize(places), client::Now() - first_at, lock);
    if (setup_.type == AcknowledgeType::kRelease && !places.empty())
      release_at_ = std::min(release_at_, first_at + (lock / 2));
    printed_.merge(places);
    if (setup_.type != AcknowledgeType::kRelease) AcknowledgePrinted();
    return polled;
  }

  void FitFetches(std::int64_t records, client::Moment::duration took, client::Milliseconds lock) {
    const client::Moment::duration allowed = lock / 4;
    if (took > allowed) {
      fetch_records_max_ = std::max<std::int64_t>(1, records * allowed.count() / took.count());
    } else if (took < allowed / 2) {
      ++fetch_records_max_;  // slowly, as a pipe takes many records at once and then none
    }
    fetch_records_max_ = std::min(fetch_records_max_, kFetchRecordsMax);
  }

  void AcknowledgePrinted() {
    for (const auto& [partition, offset] : printed_)
      consumer_.Acknowledge(partition, offset, setup_.type);
    printed_.clear();
    consumer_.Commit();
  }

  void Note(const client::Acknowledged& told) {
    // A record that is not held any more is as good as released.
    if (told.outcome || setup_.type == AcknowledgeType::kRelease) return;
    Error why = told.outcome.error();
    why.text =
        fmt::format("{} from offset {} on may be delivered again: {}",
                    Plural(told.offsets.size(), "printed record"), told.offsets.front(), why.text);
    if (client::KafkaErrorOf(told.outcome.error()) == kafka::KafkaError::kInvalidRecordState)
      why.text += ". A slow reader needs a longer share.record.lock.duration.ms";
    if (setup_.follow || !acknowledged_) return PrintMessage(why.Describe());
    acknowledged_ = std::unexpected(std::move(why));
  }

  client::Cluster& cluster_;
  const ShareSetup& setup_;
  Interrupt& interrupt_;
  client::ShareConsumer consumer_;
  Places printed_;  // and not acknowledged
  client::Moment release_at_ = client::Moment::max();
  std::int64_t fetch_records_max_ = kFetchRecordsMax;
  std::int64_t count_ = 0;
  std::size_t unprinted_ = 0;  // acquired when the output failed
  Status printing_;
  Status acknowledged_;
};

}  // namespace

int RunTopicConsumeShared(const Arguments& arguments) {
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  const auto share = ReadShareSetup(arguments, setup->format);
  if (!share) return UsageError(share.error());
  setup->options.waits = WaitNotice();
  const auto failed = [&](const Error& error) {
    return TopicError(setup->options, share->topic, error);
  };
  client::Cluster cluster(setup->options);
  if (auto topic = cluster.DescribeTopic(share->topic); !topic) return failed(topic.error());
  Interrupt interrupt;
  const StopDeadline deadline(
      interrupt,
      "share group " + share->group +
          " could not be left in time; the records that were printed last may be delivered again");
  ShareReader reader(cluster, *share, interrupt);
  if (auto read = reader.Run(); !read) return failed(read.error());
  return reader.printing() ? share->printer.Finish() : RegistryError(reader.printing().error());
}

}  // namespace kronika::cmd
