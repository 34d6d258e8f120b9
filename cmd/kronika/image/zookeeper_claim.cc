// See zookeeper_claim.h.
#include "cmd/kronika/image/zookeeper_claim.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "base/disk/read_file.h"
#include "base/net/host_addresses.h"
#include "base/rng.h"
#include "base/text/split.h"
#include "cmd/cli/small_files.h"
#include "cmd/kronika/image/start_log.h"
#include "cmd/kronika/image/volume.h"
#include "cmd/kronika/image/voter_advice.h"

namespace kronika::cmd::container {
namespace {

using client::Milliseconds;

// deploy/image/kronika-found knows both names.
constexpr const char* kTokenFile = ".kronika-token";
constexpr const char* kNotAloneFile = ".kronika-not-alone";
constexpr std::string_view kContainsBrokerOne = " contains broker 1";

constexpr Milliseconds kClaimPollInterval{500};
// Several polls, in which a broker that has a cluster restores a lost claim.
constexpr Milliseconds kNewClusterDelay{3'000};
// A little longer than Kafka waits (zookeeper.connection.timeout.ms).
constexpr Milliseconds kBrokerOnePatience{20'000};
// The ephemeral node of a removed container outlasts it by a timeout and a tick.
constexpr int kTimeoutsUntilDuplicate = 3;

std::string ChrootOf(std::string_view connect) {
  connect.remove_prefix(std::min(connect.find('/'), connect.size()));
  while (connect.ends_with('/')) connect.remove_suffix(1);
  return std::string(connect);
}

// Ordered by how long an empty broker 1 waits for it.
enum class ZooKeeperPlace : std::uint8_t {
  kNowhere,      // the file has none any more, or only the stand-in on localhost
  kOwnAddress,   // the stand-in, or a real one on the host's network
  kOtherAddress  // another container
};

ZooKeeperPlace LocateZooKeeper(std::string_view server) {
  const std::string host(server.substr(0, server.find(':')));
  if (host == "localhost" || host == "127.0.0.1" || host == "0.0.0.0")
    return ZooKeeperPlace::kNowhere;
  const std::vector<std::string> found = AddressesOf(host);
  if (found.empty()) return ZooKeeperPlace::kNowhere;
  // On the host's network, the host's own name often stands for 127.0.1.1.
  const bool is_name = host.find_first_not_of("0123456789.") != std::string::npos;
  const bool is_own = found[0].starts_with("127.") ? is_name : IsThisMachine(found[0]);
  return is_own ? ZooKeeperPlace::kOwnAddress : ZooKeeperPlace::kOtherAddress;
}

client::Moment DeadlineOfEmptyBrokerOne(std::string_view connect) {
  ZooKeeperPlace place = ZooKeeperPlace::kNowhere;
  for (const std::string_view server : SplitAt(connect.substr(0, connect.find('/')), ','))
    place = std::max(place, LocateZooKeeper(server));
  if (place == ZooKeeperPlace::kOtherAddress) return client::Moment::max();
  return client::Now() +
         (place == ZooKeeperPlace::kOwnAddress ? kBrokerOnePatience : Milliseconds(0));
}

}  // namespace

ZooKeeperClaim::ZooKeeperClaim(ZooKeeperUse use, std::string data_dir)
    : use_(std::move(use)),
      data_dir_(std::move(data_dir)),
      chroot_(ChrootOf(use_.connect)),
      has_cluster_(HasEntry(data_dir_, "identity")),
      began_empty_(!has_cluster_),
      voters_(ListVoters({use_.id + "@" + use_.host})) {}

Status ZooKeeperClaim::Acquire() {
  if (!has_cluster_ && !use_.has_several_voters && HasEntry(data_dir_, kNotAloneFile))
    return RefuseStart(WithAdvice(
        fmt::format("an earlier start found that there are other brokers, and left {}/{}",
                    data_dir_, kNotAloneFile)));
  // A full disk must not stop a broker that needs no claim.
  if (Status loaded = LoadToken(); !loaded && !use_.contains_broker_one) return loaded;
  const bool is_patient = began_empty_ && !use_.has_several_voters && use_.contains_broker_one;
  client::Moment give_up_at = is_patient ? DeadlineOfEmptyBrokerOne(use_.connect) : client::Now();
  for (WaitLog log;; client::Pause(kClaimPollInterval)) {
    const Status polled = Poll();
    if (polled) return {};
    const Error& error = polled.error();
    if (error.code == ErrorCode::kAlreadyExists) {
      if (!has_cluster_) KRONIKA_TRY(WriteVolumeFile(data_dir_, kNotAloneFile, error.text + "\n"));
      return RefuseStart(WithAdvice(error.text));
    }
    const bool answers = error.code == ErrorCode::kFenced;
    // What ZooKeeper has shown of other brokers still holds while it is away.
    if (answers && began_empty_) give_up_at = client::Moment::max();
    if (!answers && use_.contains_broker_one && client::Now() >= give_up_at) return {};
    log.Report(answers ? error.text
                       : fmt::format("waiting for ZooKeeper, to check that this is the only "
                                     "broker ({}). If it is, you can remove {} instead",
                                     error.text, use_.variable));
  }
}

Status ZooKeeperClaim::KeepWhileRunning() {
  constexpr Milliseconds kStopTimeout{30'000};
  const pid_t broker = getpid(), child = fork();
  if (child > 0 && session_) session_->Detach();
  if (child != 0) return child > 0 ? Status() : FileFailure("fork");
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  has_cluster_ = true;
  while (getppid() == broker) {
    client::Pause(kClaimPollInterval);
    const Status polled = Poll();
    if (polled || polled.error().code != ErrorCode::kAlreadyExists) continue;
    PrintProblem(WithAdvice("stopping this broker, because " + polled.error().text));
    kill(broker, SIGTERM);
    client::Pause(kStopTimeout);
  }
  _exit(0);
}

Status ZooKeeperClaim::LoadToken() {
  token_ = ReadFileBytes(data_dir_ + "/" + kTokenFile).value_or("");
  if (token_.size() == 16 && token_.find_first_not_of("0123456789abcdef") == token_.npos) return {};
  token_ = fmt::format("{:016x}", SystemEntropy());
  return WriteVolumeFile(data_dir_, kTokenFile, token_);
}

Status ZooKeeperClaim::Poll() {
  Status status = session_ ? Status() : Connect();
  if (status) status = TakeClaim();
  if (status) status = TakeId();
  if (!status && status.error().code != ErrorCode::kFenced) {
    session_.reset();
    asked_at_.reset();
    id_taken_at_.reset();
  }
  return status;
}

Status ZooKeeperClaim::Connect() {
  KRONIKA_ASSIGN(session_, ZooKeeperSession::Open(use_.connect.substr(0, use_.connect.find('/'))));
  const std::string deepest = chroot_ + "/kronika/new";
  std::string path;
  for (const std::string_view name : SplitAt(std::string_view(deepest).substr(1), '/'))
    KRONIKA_TRY(CreateOrRead(path.append("/").append(name), "", ZnodeKind::kPersistent));
  return {};
}

Status ZooKeeperClaim::TakeClaim() {
  const std::string path = chroot_ + "/kronika/cluster";
  KRONIKA_ASSIGN(auto owner, session_->GetData(path));
  if (!owner) {
    if (began_empty_ && !had_claim_) KRONIKA_TRY(CheckNewCluster());
    const std::string own =
        fmt::format("{}{}", token_, use_.contains_broker_one ? kContainsBrokerOne : "");
    KRONIKA_ASSIGN(owner, CreateOrRead(path, own, ZnodeKind::kPersistent));
  }
  had_claim_ = owner->starts_with(token_) ||
               (use_.contains_broker_one && owner->ends_with(kContainsBrokerOne));
  if (had_claim_) return {};
  return Fail(ErrorCode::kAlreadyExists,
              fmt::format("a cluster on another volume has claimed this ZooKeeper (node {}): there "
                          "is another broker, or this broker's volume was replaced",
                          path));
}

Status ZooKeeperClaim::CheckNewCluster() {
  if (!asked_at_) {
    KRONIKA_TRY(session_->Create(
        fmt::format("{}/kronika/new/{},{}@{}", chroot_, token_, use_.id, use_.host), "",
        ZnodeKind::kPersistent));
    asked_at_ = client::Now();
  }
  if (client::Now() < *asked_at_ + kNewClusterDelay)
    return Fail(ErrorCode::kFenced, "checking in ZooKeeper that this is the only broker");
  KRONIKA_ASSIGN(const auto of_kafka, session_->GetChildren(chroot_ + "/brokers/ids"));
  if (!of_kafka.empty())
    return Fail(ErrorCode::kFenced,
                fmt::format("waiting for Apache Kafka's brokers ({}) to leave this ZooKeeper; "
                            "Kronika cannot join their cluster",
                            fmt::join(of_kafka, ", ")));
  return use_.contains_broker_one ? Status() : CheckNoOtherBroker();
}

Status ZooKeeperClaim::CheckNoOtherBroker() {
  KRONIKA_ASSIGN(const auto names, session_->GetChildren(chroot_ + "/kronika/new"));
  std::vector<std::string> brokers = {use_.id + "@" + use_.host};
  for (const std::string& name : names) {
    if (!name.starts_with(token_)) brokers.push_back(name.substr(name.find(',') + 1));
  }
  if (brokers.size() == 1 && use_.follows_broker_one)
    return Fail(ErrorCode::kAlreadyExists,
                fmt::format("the id {} and the host name {} imply further brokers, which may "
                            "already have a cluster",
                            use_.id, use_.host));
  if (brokers.size() == 1) return {};
  voters_ = ListVoters(brokers);
  return Fail(ErrorCode::kAlreadyExists,
              fmt::format("{} brokers use this ZooKeeper, and each would form its own cluster",
                          brokers.size()));
}

Status ZooKeeperClaim::TakeId() {
  KRONIKA_ASSIGN(const auto owner, CreateOrRead(chroot_ + "/kronika/running-" + use_.id, token_,
                                                ZnodeKind::kEphemeral));
  if (owner == token_) {
    id_taken_at_.reset();
    return {};
  }
  if (!id_taken_at_) id_taken_at_ = client::Now();
  if (client::Now() < *id_taken_at_ + kTimeoutsUntilDuplicate * session_->timeout())
    return Fail(ErrorCode::kFenced,
                fmt::format("waiting for the ZooKeeper session of another container with broker id "
                            "{} to expire",
                            use_.id));
  return Fail(ErrorCode::kAlreadyExists,
              fmt::format("another container with broker id {} uses this ZooKeeper", use_.id));
}

Result<std::string> ZooKeeperClaim::CreateOrRead(const std::string& path, const std::string& data,
                                                 ZnodeKind kind) {
  // Reading comes first, because ZooKeeper writes even a refused creation to its log.
  KRONIKA_ASSIGN(auto found, session_->GetData(path));
  if (found) return std::move(*found);
  KRONIKA_TRY(session_->Create(path, data, kind));
  KRONIKA_ASSIGN(found, session_->GetData(path));
  if (found) return std::move(*found);
  return Fail(ErrorCode::kFenced, path + " has just been removed from ZooKeeper");
}

std::string ZooKeeperClaim::WithAdvice(std::string_view why) const {
  return fmt::format("{}: {}. {}{}", use_.variable, why, use_.advice, voters_);
}

}  // namespace kronika::cmd::container
