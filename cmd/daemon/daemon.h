// Daemon: one broker as a process: ports, data directory, peers, clients, and an orderly end.
//
//   admin port ─▶ data directory ─▶ peer port ─▶ Broker::Start ─▶ Kafka listeners
//                 (lock, identity, store)
//
// Main thread, which becomes the broker's loop. Invariants:
// 1. A start waits for this broker's own disk only, never for another broker.
// 2. When the broker can no longer trust its first disk the process ends at once. It waits for
//    nothing but the last lines of its log.
// 3. When a further disk fails or returns, another Daemon takes this one's place. A restart that
//    cannot go on never ends the process with kExitOk, unless a signal has asked for the end.
#pragma once

#include <memory>
#include <optional>

#include "base/crypto/crypto_pool.h"
#include "base/crypto/tls_reloader.h"
#include "base/rng.h"
#include "base/runtime/asio_loop.h"
#include "base/runtime/spdlog_log.h"
#include "base/runtime/thread_workers.h"
#include "broker/handlers/handlers.h"
#include "broker/node/broker.h"
#include "broker/node/server.h"
#include "cmd/cli/command.h"
#include "cmd/daemon/data_directory.h"
#include "cmd/daemon/login_setup.h"
#include "cmd/daemon/process/descriptors.h"
#include "cmd/daemon/process/signals.h"
#include "config/memory_budget.h"
#include "raft/peers/peer_transport.h"
#include "services/host/service_host.h"

namespace kronika {
class S3Store;
}

namespace kronika::registry {
class Registry;
}

namespace kronika::cmd {

class AdminService;
class DirWatch;
class JournalProgress;
class ShardThreads;
class TeardownWatch;

// What outlives the daemons of a process.
struct ProcessState {
  Signals signals;  // before any thread exists, so that all of them inherit the blocked signals
  host::ServiceThreads service_threads;
  DirHistory data_dirs;
  ProtectiveSettings protective_settings;
};

class Daemon {
 public:
  // `process` outlives the daemon. `dev`: the broker is one of `kronika dev`.
  Daemon(const config::Options& options, const DescriptorShares& descriptors,
         std::unique_ptr<SpdlogLog> log, ProcessState& process, bool dev);
  ~Daemon();

  // Until the process is asked to end or cannot go on; the exit code. None: another Daemon is to
  // take this one's place.
  std::optional<int> Run();

 private:
  Status Open();
  Status OpenClientTls();
  Status OpenPeers();
  broker::BrokerSeams MakeSeams();
  void MakeBroker(const HostPort& peer_address);
  Status HostServices();
  void OnStarted(Status started);
  void ServeWhenReady();
  void ServeUntilHeld();
  void FollowSwitch(const metadata::SiteSwitch& state);
  void StopServing();
  // Hands leaderships over, ends the service of clients, then the broker.
  void BeginStop();
  void EndService();
  // False: the error is not that of a further data directory.
  bool RestartWithoutFailedDir(const Error& error);
  void RestartWithDir(const std::string& path);
  // Without a hand-over and a checkpoint.
  void RestartNow();
  void GiveUp(const Error& error, int exit_code = kExitError);
  void Tell(Error error);
  [[noreturn]] void EndNow(int exit_code);

  const config::Options options_;
  const DescriptorShares descriptors_;
  const config::MemoryBudget memory_;
  const metadata::BrokerSettings settings_;
  std::unique_ptr<SpdlogLog> log_;
  std::unique_ptr<TeardownWatch> teardown_watch_;  // outlives all but the log
  AsioLoop loop_;
  std::unique_ptr<Workers> workers_;  // null: the loop is the only one
  // As many again. To decompress a batch may take a second, and no group commit waits for that.
  std::unique_ptr<ThreadWorkers> checkers_;
  std::unique_ptr<ThreadWorkers> validators_;  // only with the schema registry, and with workers
  LoginKeys login_keys_;                       // outlives the threads of crypto_
  CryptoPool crypto_{loop_};
  std::shared_ptr<broker::KeySource> oauth_keys_;
  std::unique_ptr<TlsReloader> client_tls_;  // none: no listener has TLS, nor has the admin port
  SeededRng rng_;
  const std::uint64_t process_nonce_;
  ProcessState& process_;
  const bool dev_;
  std::unique_ptr<DataDirectory> directory_;
  std::unique_ptr<ShardThreads> shard_threads_;
  std::unique_ptr<raft::PeerTransport> transport_;
  std::unique_ptr<S3Store> objects_;  // null: the node file names no bucket
  std::unique_ptr<broker::Broker> broker_;
  std::unique_ptr<JournalProgress> journal_progress_;
  std::unique_ptr<broker::Server> server_;
  std::unique_ptr<broker::Handlers> handlers_;
  std::unique_ptr<broker::ConsoleRelay> relay_;
  std::unique_ptr<host::ServiceHost> services_;
  registry::Registry* registry_ = nullptr;  // one of the services
  std::unique_ptr<AdminService> admin_;
  std::unique_ptr<DirWatch> dir_watch_;
  bool stopping_ = false;
  bool restarts_ = false;
  int exit_code_ = 0;
};

}  // namespace kronika::cmd
