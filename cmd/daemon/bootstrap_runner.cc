// See bootstrap_runner.h.
#include "cmd/daemon/bootstrap_runner.h"

#include <fmt/format.h>

#include <filesystem>
#include <set>
#include <utility>

#include "base/disk/read_file.h"
#include "base/disk/thread_files.h"
#include "cmd/daemon/bootstrap_plan.h"
#include "cmd/daemon/data_directory.h"
#include "cmd/daemon/peer_security.h"
#include "cmd/daemon/process/signals.h"
#include "metadata/identity/identity_file.h"
#include "metadata/image/migration.h"
#include "raft/wire/founding_nonce.h"

namespace kronika::cmd {
namespace {

constexpr Duration kBootstrapSignalInterval = std::chrono::milliseconds(100);
constexpr Duration kBootstrapLogInterval = std::chrono::seconds(15);

Status CheckHoldsNoData(const std::filesystem::path& root) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(root, error); !error && at != end(at);
       at.increment(error)) {
    const std::string name = at->path().filename();
    const bool of_container_image = name == "admin.password" || name.starts_with(".kronika");
    if (metadata::MayPrecedeFormat(name) || of_container_image) continue;
    return Fail(ErrorCode::kAlreadyExists,
                fmt::format("the data directory is not formatted, but contains '{}'; nothing was "
                            "changed. Use an empty directory; `kronika import` reads Kafka's data",
                            name),
                root);
  }
  if (!error || error == std::errc::no_such_file_or_directory) return {};
  return Fail(ErrorCode::kIo, "the data directory cannot be read: " + error.message(), root);
}

Result<std::optional<metadata::BootstrapRecord>> ReadBootstrapRecord(const std::string& path) {
  const auto text = ReadFileBytes(path, {.regular_file_only = true});
  if (!text && text.error().code == ErrorCode::kNotFound) return std::nullopt;
  if (!text) return std::unexpected(text.error());
  if (auto record = metadata::BootstrapRecord::Decode(*text)) return record;
  return Fail(ErrorCode::kCorruption,
              "the file is corrupt or from a later release; remove it and start again", path);
}

// Asks and answers the voters until this broker has an identity.
class VoterExchange {
 public:
  VoterExchange(const config::Options& options, metadata::Bootstrap& bootstrap, AsioLoop& loop,
                Log& log)
      : options_(options), bootstrap_(bootstrap), loop_(loop), log_(log) {}

  Result<metadata::Identity> Run(Files& files, const Uuid& cluster) {
    while (!Signals::IsStopPending()) {
      metadata::BootstrapStep step = bootstrap_.NextStep();
      if (auto* identity = std::get_if<metadata::Identity>(&step)) return std::move(*identity);
      if (const auto* error = std::get_if<Error>(&step)) return std::unexpected(*error);
      if (const auto* record = std::get_if<metadata::BootstrapRecord>(&step)) {
        KRONIKA_TRY(Store(files, *record));
        continue;
      }
      if (!transport_) KRONIKA_TRY(Connect(cluster));
      LogWait(std::get<metadata::BootstrapWait>(step).reason);
      answered_ = false;
      loop_.RunUntil([this] { return answered_; }, kBootstrapSignalInterval);
    }
    return Fail(ErrorCode::kShutdown, "the process was asked to end");
  }

 private:
  Status Store(Files& files, const metadata::BootstrapRecord& record) {
    const Status stored = Await<void>(loop_, [&](auto done) {
      metadata::WriteBootstrapFile(files, record.Encode(), std::move(done));
    });
    if (!stored) return stored;
    bootstrap_.OnStored(record);
    if (record.nonces.empty()) {
      log_.Info("bootstrap: the data directory is empty; {}", record.settings);
    } else {
      log_.Info("bootstrap: all voters are empty; agreeing to create a cluster (attempt {:016x})",
                record.nonces.back());
    }
    return {};
  }

  Status Connect(const Uuid& cluster) {
    const auto on_answer = [this](const raft::PeerHello& answer) {
      bootstrap_.OnAnswer(answer);
      answered_ = true;
    };
    const auto on_older = [this](BrokerId peer, raft::OlderSign sign) {
      if (sign == raft::OlderSign::kHello && older_.insert(peer).second)
        log_.Warn("bootstrap: an older release runs on broker {}, and {}", peer.value,
                  metadata::kMigrationAdvice);
    };
    auto started = raft::PeerTransport::Start(
        loop_, log_,
        {.listen_address = options_.peer_listener.Describe(),
         .self = options_.node_id,
         .higher_id_waits = {},
         .tls = PeerTlsOptionsOf(options_, cluster),
         .choice = TransportChoiceOf(options_.peer_transport),
         .only_own_user = [this] { return KeepsOtherUsersOut(options_, nullptr); }},
        {.hello = [this] { return bootstrap_.Hello(); }, .polled = on_answer, .older = on_older});
    if (!started) return std::unexpected(std::move(started).error());
    transport_ = std::move(*started);
    for (const auto& peer : options_.cluster_peers)
      transport_->SetPeerAddress(peer.broker, peer.address.Describe(),
                                 raft::AddressFrom::kNodeFile);
    transport_->SetHandlers([](BrokerId, raft::Lane, const raft::Frame&) {},
                            [](raft::PeerState) {});
    return {};
  }

  void LogWait(const std::string& reason) {
    const bool repeated = reason == logged_;
    if (repeated && loop_.Now() - logged_at_ < kBootstrapLogInterval) return;
    log_.Write(repeated ? LogLevel::kWarn : LogLevel::kInfo, "bootstrap: " + reason);
    logged_ = reason;
    logged_at_ = loop_.Now();
  }

  const config::Options& options_;
  metadata::Bootstrap& bootstrap_;
  AsioLoop& loop_;
  Log& log_;
  bool answered_ = false;
  std::set<BrokerId> older_;
  std::string logged_;
  Instant logged_at_;
  std::unique_ptr<raft::PeerTransport> transport_;
};

Status FormatWithVoters(const metadata::BootstrapPlan& plan, const config::Options& options,
                        Log& log) {
  const std::filesystem::path root = options.data_dir;
  KRONIKA_TRY(CheckOtherDirsAreEmpty(options.data_dirs.paths));
  KRONIKA_TRY(CheckHoldsNoData(root));
  // A broker whose journal is left on another device is not empty.
  if (!options.journal_device.dir.empty()) KRONIKA_TRY(JournalDirectory::Open(options, {}));
  AsioLoop loop;
  KRONIKA_ASSIGN(const auto files, ThreadFiles::Make({.root = options.data_dir}, loop));
  KRONIKA_ASSIGN(const auto lock, LockFile::Acquire(root / metadata::kDirectoryLock));
  KRONIKA_TRY(CheckHoldsNoData(root));  // another process may have had the lock in between
  KRONIKA_ASSIGN(const auto found, ReadBootstrapRecord(root / metadata::kBootstrapFile));
  SeededRng rng(SystemEntropy());
  metadata::Bootstrap bootstrap(plan, found, rng);
  const auto identity = VoterExchange(options, bootstrap, loop, log).Run(*files, plan.cluster);
  if (!identity) return std::unexpected(identity.error());
  const Status written = Await<void>(
      loop, [&](auto done) { metadata::WriteIdentity(*files, *identity, std::move(done)); });
  if (!written) return written;
  log.Info("bootstrap: formatted {} to {} cluster {} (attempt {:016x})", options.data_dir,
           identity->founds() ? "create" : "join", identity->cluster.ToString(),
           raft::FoundingNonceOf(identity->directory));
  return {};
}

}  // namespace

Status BootstrapDataDirectory(const Arguments& arguments, const config::Options& options,
                              Log& log) {
  const std::filesystem::path root = options.data_dir;
  const std::string& given = arguments.Text("--cluster-id");
  if (const auto text = ReadFileBytes(root / metadata::kIdentityFile)) {
    KRONIKA_ASSIGN(const auto identity, metadata::DecodeIdentity(*text));
    if (!given.empty() && identity.cluster.ToString() != given &&
        identity.cluster != metadata::ClusterIdFromText(given))
      log.Warn("ignoring cluster id {:?}: the data directory belongs to cluster {}", given,
               identity.cluster.ToString());
  } else if (text.error().code != ErrorCode::kNotFound) {
    return std::unexpected(text.error());
  } else {
    KRONIKA_ASSIGN(const auto plan, ReadBootstrapPlan(arguments, options));
    if (!given.empty() && plan.cluster.ToString() != given)
      log.Info(
          "cluster id {:?} is not 16 bytes in base64; clients will see {}, which is derived from "
          "it",
          given, plan.cluster.ToString());
    KRONIKA_TRY(FormatWithVoters(plan, options, log));
  }
  // The record would give this identity out again. The broker syncs the directory as it opens it.
  std::error_code error;
  std::filesystem::remove(root / metadata::kBootstrapFile, error);
  if (!error) return {};
  return Fail(ErrorCode::kIo, "cannot remove: " + error.message(), root / metadata::kBootstrapFile);
}

}  // namespace kronika::cmd
