// See storage_check.h.
#include "cmd/kronika/storage/storage_check.h"

#include <fmt/format.h>

#include <optional>
#include <thread>

#include "base/disk/read_file.h"
#include "base/objects/s3_client.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/daemon/node_file.h"
#include "cmd/kronika/storage/bucket_arguments.h"
#include "cmd/kronika/storage/storage_report.h"
#include "metadata/identity/identity_file.h"
#include "wal/remote/object_names.h"

namespace kronika::cmd {
namespace {

// More than the 1 MiB to which proxies often limit a request.
constexpr std::size_t kCheckedBytes = std::size_t{2} << 20;
// A store may show a change late.
constexpr int kLooksMax = 10;
constexpr std::chrono::milliseconds kLookInterval{300};

// The broker whose node file is checked.
struct CheckedBroker {
  Uuid cluster;
  AdminAccess admin;
};

// None: the node file is not that of a formatted broker on this machine, or a URL replaces its own.
std::optional<CheckedBroker> FindCheckedBroker(const Arguments& arguments,
                                               const client::Security& security) {
  if (!arguments.Text(kBucketUrlOption.name).empty()) return std::nullopt;
  const auto node = LoadNodeFile(arguments);
  if (!node) return std::nullopt;
  const auto text = ReadFileBytes(fmt::format("{}/{}", node->data_dir, metadata::kIdentityFile));
  const auto identity = text ? metadata::DecodeIdentity(*text) : std::unexpected(text.error());
  if (!identity && identity.error().code != ErrorCode::kNotFound)
    PrintMessage("warning: could not compare the prefix with the cluster's: " +
                 identity.error().Describe());
  if (!identity || identity->cluster.IsZero()) return std::nullopt;
  HostPort admin = node->admin_listener;
  if (admin.wildcard()) admin.host = admin.host.contains(':') ? "::1" : "127.0.0.1";
  return CheckedBroker{identity->cluster, {admin, security}};
}

class BucketCheck {
 public:
  explicit BucketCheck(const S3Options& options) : client_(options) {}

  void Run() {
    if (!Step("write", [this] { return client_.Put(key_, {body_}); })) return;
    readable_ = Step("read", [this] { return Read(); });
    Step("list", [this] {
      return Await(&BucketCheck::IsListed, "the store does not list the new object");
    });
    Step("checksum", [this] { return client_.CheckThatDamageIsRefused(key_); });
    Step("delete", [this] { return Delete(); });
  }

  void CompareWith(const CheckedBroker& broker) {
    key_ = wal::ClusterPrefix(broker.cluster) + "marks/";
    Step("cluster", [&] { return FindMarks(broker); });
  }

  const Table& steps() const { return steps_; }
  const std::vector<std::string>& problems() const { return problems_; }

 private:
  bool Step(const char* name, const std::function<Status()>& step) {
    const auto begin = S3Client::Clock::now();
    const Status done = step();
    const auto took = std::chrono::ceil<std::chrono::milliseconds>(S3Client::Clock::now() - begin);
    steps_.Add(
        {name, done ? "yes" : "no", std::to_string(took.count()), done ? "" : done.error().text});
    if (!done) {
      problems_.push_back(
          fmt::format("{} {}/{}: {}", name, client_.location(), key_, done.error().text));
    }
    return done.has_value();
  }

  // A cluster's first bucket has no marks either. Only its metadata tells the two cases apart.
  Status FindMarks(const CheckedBroker& broker) {
    KRONIKA_ASSIGN(const auto page, client_.List({.prefix = key_, .keys_max = 1}));
    if (!page.objects.empty()) return {};
    const auto shown = ReadStorageReport(broker.admin);
    if (IsBadReport(shown)) return std::unexpected(shown.error());
    if (!shown || shown->cluster != broker.cluster.ToString()) {
      PrintMessage(
          fmt::format("warning: {} has no ownership markers of cluster {}, so storage_url is wrong "
                      "unless this is its first bucket. Its broker could not be queried: {}",
                      client_.location(), broker.cluster.ToString(),
                      shown ? "the broker belongs to another cluster" : shown.error().Describe()));
      return {};
    }
    if (!shown->has_marks) return {};
    return Fail(
        ErrorCode::kNotFound,
        "the cluster's ownership markers are not below this prefix: compare storage_url with "
        "`kronika storage status`, or copy the objects as docs/reference/buckets.md describes");
  }

  Status Read() {
    for (const ByteRange range : {ByteRange{.position = 0, .bytes = kCheckedBytes},
                                  ByteRange{.position = kCheckedBytes / 3, .bytes = 1000}}) {
      KRONIKA_ASSIGN(const auto read, client_.Get(key_, range));
      if (read.text() == body_.text().substr(range.position, range.bytes)) continue;
      return Fail(ErrorCode::kCorruption,
                  "the bytes differ from those written; check the store and its proxies");
    }
    return {};
  }

  Status Delete() {
    KRONIKA_TRY(client_.Delete(key_));
    if (!readable_) return {};
    return Await(&BucketCheck::IsGone, "the deleted object can still be read");
  }

  Result<bool> IsListed() {
    KRONIKA_ASSIGN(const auto page, client_.List({.prefix = key_}));
    return page.objects == std::vector<ListedObject>{{.key = key_, .bytes = kCheckedBytes}};
  }

  Result<bool> IsGone() {
    const auto read = client_.Get(key_, {.position = 0, .bytes = 1});
    if (read || read.error().code == ErrorCode::kNotFound) return !read;
    return std::unexpected(read.error());
  }

  Status Await(Result<bool> (BucketCheck::*look)(), std::string_view otherwise) {
    for (int i = 0; i < kLooksMax; ++i) {
      KRONIKA_ASSIGN(const bool seen, (this->*look)());
      if (seen) return {};
      std::this_thread::sleep_for(kLookInterval);
    }
    return Fail(ErrorCode::kCorruption,
                fmt::format("{}; is there a cache in front of the store?", otherwise));
  }

  S3Client client_;
  std::string key_ = "check/" + RandomLettersAndDigits(16);  // what the present step is about
  const Slice body_ = Slice::CopyOf(RandomBytes(kCheckedBytes));
  bool readable_ = false;
  Table steps_{{{"STEP", "step"},
                {"OK", "ok", CellKind::kYesOrNo},
                {"MS", "ms", CellKind::kNumber},
                {"PROBLEM", "problem", CellKind::kText, ShownIn::kWide}}};
  std::vector<std::string> problems_;
};

int CheckStorage(const Arguments& arguments) {
  const auto format = ParseFormat(arguments.Text(kFormatOption.name));
  const auto options = BucketOf(arguments, arguments.Text(kBucketUrlOption.name));
  if (!format || !options) {
    PrintError(format ? options.error() : format.error());
    return kExitUsage;
  }
  const auto security = ReadSecurity(arguments);
  if (!security) return UsageError(security.error());
  PrintMessage(fmt::format("checking {} at {} in {}, with keys from {}",
                           options->location.Describe(), options->endpoint, options->region,
                           options->DescribeKeySource()));
  BucketCheck check(*options);
  check.Run();
  const auto broker = FindCheckedBroker(arguments, *security);
  if (broker && check.problems().empty()) check.CompareWith(*broker);
  Print(*format, check.steps());
  for (const auto& problem : check.problems()) PrintMessage(problem);
  return check.problems().empty() ? kExitOk : kExitError;
}

}  // namespace

CommandList StorageCheckCommands() {
  return {{.noun = "storage",
           .verb = "check",
           .help = "Test access to a bucket by writing, reading, listing and deleting one object",
           .options = WithBucketOptions({kBucketUrlOption, kFormatOption, kCommandConfigOption}),
           .run = &CheckStorage}};
}

}  // namespace kronika::cmd
