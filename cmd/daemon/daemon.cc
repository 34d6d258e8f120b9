// The order of a broker's start and end; see daemon.h.
#include "cmd/daemon/daemon.h"

#include <unistd.h>

#include <algorithm>

#include "base/disk/error_policy.h"
#include "base/objects/s3_store.h"
#include "base/runtime/thread_workers.h"
#include "broker/recovery/survivor.h"
#include "broker/replicas/replicas.h"
#include "cmd/cli/build_info.h"
#include "cmd/cli/command.h"
#include "cmd/daemon/admin_service.h"
#include "cmd/daemon/broker_config.h"
#include "cmd/daemon/disks/dir_watch.h"
#include "cmd/daemon/journal_progress.h"
#include "cmd/daemon/memory.h"
#include "cmd/daemon/node_file.h"
#include "cmd/daemon/peer_addresses.h"
#include "cmd/daemon/peer_security.h"
#include "cmd/daemon/port_setup.h"
#include "cmd/daemon/process/cores.h"
#include "cmd/daemon/process/teardown_watch.h"
#include "cmd/daemon/shard_threads.h"
#include "services/console/console.h"
#include "services/health/health_service.h"
#include "services/mirror/mirror_services.h"
#include "services/registry/registry.h"
#include "services/surveyor/surveyor.h"

namespace kronika::cmd {
namespace {

// Together below what deploy/cluster.sh waits before it kills.
constexpr Duration kHandOverMax = std::chrono::seconds(5);
constexpr Duration kStopMax = std::chrono::seconds(5);
constexpr Duration kReadyInterval = std::chrono::milliseconds(20);
constexpr Duration kHeldInterval = std::chrono::milliseconds(200);

constexpr broker::admin::MetricFamily kLinesDropped{
    "kronika_log_lines_dropped_total", broker::admin::MetricType::kCounter,
    "Log lines dropped because the log's file or pipe was too slow."};

std::unique_ptr<S3Store> MakeObjectStore(const S3Options& storage, Loop& loop, Log& log) {
  if (!storage.configured()) return nullptr;
  log.Info("using bucket {} at {}, with credentials from {}", storage.location.Describe(),
           storage.endpoint, storage.DescribeKeySource());
  return std::make_unique<S3Store>(loop, storage);
}

// The systemd unit restarts a broker after kExitError, and not after kExitFatal.
int ExitCodeOf(const Error& fatal) {
  return RestartMayHelp(fatal) ? kExitError : kExitFatal;
}

bool HasProducers(broker::Broker& broker) {
  return broker.started() && broker.shards().Any(&broker::ShardStatus::has_producers);
}

}  // namespace

Daemon::Daemon(const config::Options& options, const DescriptorShares& descriptors,
               std::unique_ptr<SpdlogLog> log, ProcessState& process, bool dev)
    : options_(options),
      descriptors_(descriptors),
      memory_(config::DivideMemory(options, UsableMemory())),
      settings_(metadata::ResolveBrokerSettings(config::BrokerDefaultsWithin(memory_, options))),
      log_(std::move(log)),
      rng_(SystemEntropy()),
      process_nonce_(metadata::DrawNonce(rng_)),
      process_(process),
      dev_(dev) {
  log_->Info("the memory budget is {} MiB", memory_.total >> 20);
  if (!memory_.warning.empty()) log_->Warn("{}", memory_.warning);
  const std::uint32_t count = options.workers.value_or(WorkersFor(UsableCores()));
  if (count == 1) return;
  log_->Info("using {} workers", count);
  // The loop counts as one of them.
  workers_ = std::make_unique<ThreadWorkers>(loop_, count - 1);
  checkers_ = std::make_unique<ThreadWorkers>(loop_, count - 1, "checker");
  if (options.schema_registry_listener)
    validators_ = std::make_unique<ThreadWorkers>(loop_, count - 1, "validator");
}

Daemon::~Daemon() {
  admin_.reset();
  registry_ = nullptr;
  services_.reset();
  relay_.reset();
  // The broker goes before what it stands on, the server's handlers before the broker.
  server_.reset();
  journal_progress_.reset();
  broker_.reset();
  transport_.reset();
  shard_threads_.reset();
}

std::optional<int> Daemon::Run() {
  Signals& signals = process_.signals;
  loop_.turns().LogTo(*log_);
  signals.Watch(loop_, {.stop = [this] { BeginStop(); }, .reopen_log = [this] { log_->Reopen(); }});
  const Status opened = Open();
  // The loop turns inside Open(), and may have used up the stop there.
  if (opened && !stopping_) loop_.Run();
  if (!opened && !stopping_ && !RestartWithoutFailedDir(opened.error())) Tell(opened.error());
  signals.StopWatching();
  if (restarts_) teardown_watch_ = std::make_unique<TeardownWatch>(signals, *log_);
  if (signals.IsStopRequested() || exit_code_ != kExitOk) restarts_ = false;
  if (shard_threads_ && !shard_threads_->TryStop()) {
    log_->Warn("a shard's thread or a network thread is stuck; the next start replays its journal");
    EndNow(stopping_ && !restarts_ ? exit_code_ : kExitError);
  }
  if (restarts_) return std::nullopt;
  if (exit_code_ == kExitOk) log_->Info("stopped");
  return exit_code_;
}

// The directory before the ports: a second process on both is told of the directory, which is the
// cause.
Status Daemon::Open() {
  KRONIKA_TRY(OpenClientTls());
  KRONIKA_ASSIGN(login_keys_, OpenLoginKeys(options_));
  const auto open_oauth_keys = [this]() -> Status {
    KRONIKA_ASSIGN(oauth_keys_, OpenOauthKeys(options_, loop_, *log_));
    return {};
  };
  if (!options_.oauth_keys.is_url()) KRONIKA_TRY(open_oauth_keys());
  const DirectoryStart start{process_nonce_, process_.data_dirs, process_.protective_settings};
  KRONIKA_ASSIGN(directory_, DataDirectory::Open(options_, start, loop_, *log_));
  if (options_.oauth_keys.is_url()) KRONIKA_TRY(open_oauth_keys());  // cached in the directory
  // Neither is called before the loop runs.
  const auto answer = [this](const auto& request) { return admin_->Answer(request); };
  const auto failed = [this](const auto& from, const auto& why) {
    admin_->OnHandshakeFailed(from, why);
  };
  const auto network_loop = [this](std::size_t position) -> AsioLoop& {
    return shard_threads_->network_loop(position);
  };
  KRONIKA_ASSIGN(server_, broker::Server::Open({.loop = &loop_,
                                                .workers = workers_.get(),
                                                .log = log_.get(),
                                                .answer_admin = answer,
                                                .admin_handshake_failed = failed,
                                                .crypto = &crypto_,
                                                .tls = client_tls_.get(),
                                                .oauth_keys = oauth_keys_.get(),
                                                .kerberos = login_keys_.kerberos.get(),
                                                .network_loop = network_loop},
                                               ServerOptionsOf(options_, settings_, descriptors_)));
  server_->AlsoCollect([this](auto& out) {
    CollectMemoryBudget(out, memory_);
    out.Single(kLinesDropped, static_cast<double>(log_->dropped()));
    directory_->Collect(out);
    shard_threads_->Collect(out);
    services_->Collect(out);
  });
  KRONIKA_ASSIGN(const auto peer_address, OwnPeerAddress(options_, directory_->identity));
  KRONIKA_TRY(OpenPeers());
  objects_ = MakeObjectStore(options_.storage, loop_, *log_);
  MakeBroker(peer_address);
  handlers_ = std::make_unique<broker::Handlers>(broker::Handlers::Parts{
      *broker_, *server_, ThisBuild().version, ThisBuild().commit, directory_->files.journal.why});
  KRONIKA_TRY(HostServices());
  admin_ = std::make_unique<AdminService>(
      AdminService::Parts{*broker_, handlers_->router(), crypto_, *services_, *log_,
                          oauth_keys_.get(), login_keys_.kerberos.get()},
      options_);
  broker_->Start([this](Status started) { OnStarted(std::move(started)); });
  return {};
}

Status Daemon::OpenClientTls() {
  const auto has_tls = [this](const auto& listener) {
    return UsesTls(options_.ProtocolOf(listener.name));
  };
  if (!options_.admin_tls && std::ranges::none_of(options_.listeners, has_tls)) return {};
  const auto check_names = [this, has_tls] {
    for (const auto& listener : options_.advertised_listeners) {
      if (!has_tls(listener) || client_tls_->current()->Names(listener.address.host)) continue;
      log_->Warn(
          "listener {} is advertised as {}, but the certificate {} is not valid for that host, so "
          "clients will reject it; reissue the certificate or change advertised_listeners",
          listener.name, listener.address.host, options_.tls_certificate);
    }
  };
  KRONIKA_ASSIGN(client_tls_,
                 TlsReloader::Open(loop_, *log_,
                                   {.name = "client",
                                    .files = {.certificate = options_.tls_certificate,
                                              .key = options_.tls_key,
                                              .authority = options_.tls_client_authority},
                                    .replaced = check_names}));
  check_names();
  return {};
}

Status Daemon::OpenPeers() {
  const metadata::Identity& identity = directory_->identity;
  auto transport = raft::PeerTransport::Start(
      loop_, *log_,
      {.listen_address = options_.peer_listener.Describe(),
       .self = options_.node_id,
       .workers = workers_.get(),
       .tls = PeerTlsOptionsOf(options_, identity.cluster),
       .choice = TransportChoiceOf(options_.peer_transport),
       .only_own_user = [this] { return KeepsOtherUsersOut(options_, broker_->Image().get()); }},
      {.hello = [this] { return broker_->handshake().Hello(); },
       .check =
           [this](const raft::PeerHello& peer) { return broker_->handshake().CheckHello(peer); },
       .refused = [this](BrokerId by,
                         const raft::Refusal& why) { broker_->handshake().OnRefused(by, why); },
       .older = [this](BrokerId peer,
                       raft::OlderSign sign) { broker_->migration_wait().OnOlder(peer, sign); }});
  if (!transport) return std::unexpected(std::move(transport).error());
  transport_ = std::move(*transport);
  if (const TlsReloader* files = transport_->tls_files()) server_->ReportOn(*files);
  server_->AlsoCollect([this](auto& out) { CollectPeerTransport(out, *transport_); });
  for (const auto& known : PeerAddressesOf(options_, identity))
    transport_->SetPeerAddress(known.broker, known.address.Describe(), known.from);
  if (const auto why = WhyOutOfReach(options_, identity)) log_->Warn("{}", *why);
  return {};
}

broker::BrokerSeams Daemon::MakeSeams() {
  const auto connect_to_bucket = [this](Loop& loop) -> std::unique_ptr<ObjectStore> {
    return objects_ ? std::make_unique<S3Store>(loop, *objects_) : nullptr;
  };
  shard_threads_ = std::make_unique<ShardThreads>(
      ShardThreads::Environment{loop_, *log_, rng_, options_, *directory_, checkers_.get(),
                                validators_.get(), connect_to_bucket});
  return {.loop = loop_,
          .journal_files = *directory_->files.journal.files,
          .segment_files = *directory_->files.segments.front(),
          .kv = *directory_->store,
          .transport = *transport_,
          .rng = rng_,
          .log = *log_,
          .workers = workers_.get(),
          .checkers = checkers_.get(),
          .objects = objects_.get(),
          .data_files = directory_->data.get(),
          .validators = validators_.get(),
          .add_shard = [this](std::size_t) { return shard_threads_->Add(*transport_); },
          .further_segment_files = directory_->files.FurtherSegments()};
}

void Daemon::MakeBroker(const HostPort& peer_address) {
  const auto check_ends = [this](const raft::JournalEnds& ends) {
    return JournalProgress::Check(options_.data_dir, ends, options_.node_id);
  };
  const auto on_fatal = [this](const Error& why) {
    if (!RestartWithoutFailedDir(why)) EndNow(ExitCodeOf(why));
  };
  const auto accept = [this] { return directory_->OnAccepted(options_, *log_); };
  auto config = BrokerConfigOf(options_, *directory_, peer_address, process_nonce_,
                               descriptors_.segment_files);
  if (oauth_keys_) config.oauth_keys_problem = [this] { return oauth_keys_->LastingProblem(); };
  if (login_keys_.kerberos)
    config.kerberos_problem = [this] { return login_keys_.kerberos->problem; };
  config.shards = ChooseShardCount(options_, !dev_ && !directory_->identity.journal_begun, *log_);
  config.token_secret = login_keys_.token_secret;
  config.schema_source = [this] { return registry_ && registry_->is_on() ? registry_ : nullptr; };
  config.schema_registry_problem = [this] { return registry_ ? registry_->Problem() : ""; };
  config.telemetry_loss = [this] {
    return server_ && server_->dispatcher() ? server_->dispatcher()->telemetry().RecentLoss() : "";
  };
  if (const auto& pacer = directory_->files.journal_pacer)
    pacer->WatchProducers([this] { return broker_ && HasProducers(*broker_); });
  broker_ = std::make_unique<broker::Broker>(
      MakeSeams(), WithinBudget(memory_, options_, std::move(config)),
      broker::Broker::Hooks{.on_fatal = on_fatal,
                            .peer_address =
                                [this](BrokerId peer, const HostPort& address) {
                                  transport_->SetPeerAddress(peer, address.Describe(),
                                                             raft::AddressFrom::kCluster);
                                },
                            .on_decommissioned = [this] { StopServing(); },
                            .check_journal_ends = check_ends,
                            .on_disk_accepted = accept,
                            .on_site_switch = std::bind_front(&Daemon::FollowSwitch, this)});
}

Status Daemon::HostServices() {
  relay_ = std::make_unique<broker::ConsoleRelay>(
      *broker_, *server_, [this](const Slice& frame) { return services_->Allows(frame); });
  services_ = std::make_unique<host::ServiceHost>(host::Environment{
      loop_, process_.service_threads, std::bind_front(&broker::ConsoleRelay::Ask, relay_.get())});
  registry_ = &services_->Add<registry::Registry>(
      {*broker_, *log_,
       RegistryPortOf(options_, descriptors_,
                      {loop_, crypto_, *broker_, client_tls_.get(), oauth_keys_.get()}),
       SchemaBytesWithin(memory_), ThisBuild().version, ThisBuild().commit});
  services_->Add<web::Console>(
      {*broker_, *handlers_, options_, *registry_, ThisBuild().version, dev_});
  services_->Add<health::HealthService>({*handlers_, options_});
  services_->Add<surveyor::Surveyor>({*broker_, objects_.get(), *log_});
  mirror::AddServices(*services_, {*broker_, *log_, options_.mirror_profiles_dir});
  Status listening = registry_->Listen();
  if (listening || !dev_) return listening;
  // `kronika dev` has found the port free, but its user may not even want a registry.
  log_->Warn("the schema registry has no port: {}", listening.error().Describe());
  return {};
}

void Daemon::OnStarted(Status started) {
  if (stopping_) return;
  if (!started) {
    Error& error = started.error();
    if (RestartWithoutFailedDir(error)) return;
    const bool is_damage = error.code == ErrorCode::kCorruption || error.code == ErrorCode::kFenced;
    if (is_damage && !error.text.contains("`kronika "))
      error.text += AdviceOnDamage(options_.node_id);
    return GiveUp(error);
  }
  log_->Info("recovered the local state from disk");
  journal_progress_ = std::make_unique<JournalProgress>(loop_, *directory_->data, *log_,
                                                        [this] { return broker_->JournalEnds(); });
  dir_watch_ = std::make_unique<DirWatch>(loop_, *log_, directory_->further, process_.data_dirs,
                                          std::bind_front(&Daemon::RestartWithDir, this));
  relay_->ListenToPeers();
  services_->Start();
  ServeWhenReady();
}

// Until the metadata log says again what was committed, this broker knows no topics, and a client
// that believed it would fail records instead of asking another broker.
void Daemon::ServeWhenReady() {
  if (stopping_) return;
  ProtectiveSettings& protective = process_.protective_settings;
  // Rights may have been switched on while this broker was away (safety rule C12).
  const bool behind =
      (options_.HasSecurity() || protective.has_new_authorizer()) && !broker_->MetadataIsFresh();
  if (behind || !broker_->readiness().NotReadyReason().empty()) {
    loop_.RunAfter(kReadyInterval, [this] { ServeWhenReady(); });
    return;
  }
  const Status honoured = protective.AcceptAuthorizer(broker_->Image()->rights);
  if (!honoured) return GiveUp(honoured.error(), kExitUsage);
  broker::Services services = broker_->MakeServices();
  services.set_log_level = [this](LogLevel level) { log_->SetLevel(level); };
  const Status served = server_->Serve(services, broker_->shards().network());
  if (!served) return GiveUp(served.error());
  relay_->ServeWith(server_->dispatcher());
  log_->Info("listening for clients on {}", DescribeListeners(options_.listeners));
  if (const auto image = broker_->Image(); image->site_switch.phase != metadata::SwitchPhase::kNone)
    log_->Info("{}", metadata::Describe(image->site_switch));
  ServeUntilHeld();
}

void Daemon::FollowSwitch(const metadata::SiteSwitch& state) {
  if (!server_->serving()) return;
  log_->Info("{}", metadata::Describe(state));
  if (const Status served = server_->FollowSwitch(state); !served) GiveUp(served.error());
}

// What a held broker knows of leaders and topics stands still, and would keep clients from asking
// the brokers that go on. The same goes for one whose disk hangs.
void Daemon::ServeUntilHeld() {
  if (stopping_) return;
  if (broker_->survivor().WhyHeld().empty() && !broker_->fitness().own().Hangs()) {
    loop_.RunAfterPeriod(kHeldInterval, [this] { ServeUntilHeld(); });
    return;
  }
  StopServing();
  ServeWhenReady();
}

void Daemon::StopServing() {
  server_->StopServing();
  relay_->ServeWith(nullptr);
}

bool Daemon::RestartWithoutFailedDir(const Error& error) {
  if (process_.signals.IsStopRequested() || !process_.data_dirs.NoteFailure(error)) return false;
  log_->Error("restarting without a data directory that has failed: {}", error.Describe());
  RestartNow();
  return true;
}

void Daemon::RestartWithDir(const std::string& path) {
  if (stopping_) return;
  log_->Info("data directory {} has become usable; restarting to use it", path);
  restarts_ = true;
  BeginStop();
}

void Daemon::RestartNow() {
  restarts_ = true;
  if (services_ && !std::exchange(stopping_, true)) services_->Stop();
  if (server_) server_->Stop();
  loop_.Stop();
}

void Daemon::GiveUp(const Error& error, int exit_code) {
  Tell(error);
  exit_code_ = exit_code;
  loop_.Stop();
}

// The reason is the last that is read of this broker.
void Daemon::Tell(Error error) {
  if (directory_) RefillSpareInodes(options_.data_dir);
  if (error.code == ErrorCode::kNoSpace) error.text += AdviceOnNoRoom(options_.data_dir);
  if (!options_.log_output.file.empty()) log_->Error("{}", error.Describe());
  log_->Flush();
  exit_code_ = PrintError(error);
}

void Daemon::BeginStop() {
  if (stopping_) return;
  stopping_ = true;
  log_->Info("stopping");
  if (handlers_) handlers_->SetStopping();
  if (services_) services_->Stop();
  if (!broker_ || !broker_->started()) return EndService();
  // Clients are served meanwhile: they learn the new leader of a partition that has moved.
  broker_->HandOverLeaderships(kHandOverMax, [this] { EndService(); });
}

void Daemon::EndService() {
  if (server_) server_->Stop();
  if (relay_) relay_->ServeWith(nullptr);
  if (handlers_) handlers_->Stop();
  if (!broker_ || !broker_->started()) return loop_.Stop();
  loop_.RunAfter(kStopMax, [this] {
    log_->Warn(
        "the shutdown checkpoint timed out; the next start replays the journal (write-ahead log) "
        "instead");
    restarts_ ? loop_.Stop() : EndNow(kExitOk);
  });
  broker_->Stop([this](Status stopped) {
    if (!stopped)
      log_->Warn(
          "could not close the journal (write-ahead log) cleanly; the next start replays it: {}",
          stopped.error().Describe());
    loop_.Stop();
  });
}

// A disk that hangs would hold destructors for ever: nothing is destroyed. That includes the
// log, to which the shards' threads may still write.
void Daemon::EndNow(int exit_code) {
  log_->Flush();
  ::_exit(exit_code);
}

}  // namespace kronika::cmd
