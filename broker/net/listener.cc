// Accepting, and what is counted and bounded over all connections; see listener.h.
#include "broker/net/listener.h"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <list>
#include <map>
#include <utility>
#include <vector>

#include "base/crypto/tls_reloader.h"
#include "base/lifetime.h"
#include "base/net/socket_stream.h"
#include "base/net/tls_handshake.h"
#include "base/plural.h"
#include "broker/net/acceptor.h"
#include "broker/net/client_socket.h"
#include "broker/net/listener_reports.h"
#include "broker/net/moved_connections.h"

namespace kronika::broker::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr Duration kAcceptPause = std::chrono::milliseconds(100);
constexpr Duration kSilenceBeforeClose = std::chrono::milliseconds(500);
constexpr std::size_t kDelayedClosesMax = 64;
constexpr auto kWhat = "the port";

using Trouble = ListenerReports::Trouble;

class TcpListener;

// One socket and its connection. Alive while it is in the listener's list or one of its calls runs.
class Session final : public ClientSocket,
                      public ConnectionOwner,
                      public std::enable_shared_from_this<Session> {
 public:
  Session(TcpListener* listener, Peer peer)
      : ClientSocket(peer), listener_(listener), peer_(std::move(peer)) {}

  void Start(Descriptor socket);
  void Close(std::string reason) override { CloseFor(reason, connection_->saw_malformed_frame()); }
  void OnReturned(MovingStream stream) override;
  void OnEnded(const ConnectionEnd& end) override;
  // The client is gone, the listener stops, or nothing moved for too long.
  void Abandon();
  // Like Abandon(), but the socket stays open until CloseSocket().
  void Detach();
  void CloseSocket();

  const Peer& peer() const { return peer_; }
  // A network loop keeps the time while it has the socket.
  bool is_exempt_from_idle_limit() const {
    return connection_ != nullptr && (connection_->paused() || !socket_);
  }
  Instant last_move;
  std::list<std::shared_ptr<Session>>::iterator place;

 private:
  void OnHandshake(Result<TlsConnection> result);
  Status TakePrincipal(const std::optional<Certificate>& certificate);
  void Serve(Descriptor socket, TlsSession tls);
  SocketPlace socket_place() const;
  SocketStream::Events SocketEvents();
  void Move(FrameReader reader);
  void CloseFor(const std::string& reason, bool is_malformed);
  void EndLogin();
  void OnReceived(std::size_t count);
  void OnSent(std::size_t count);  // 0: only a part has left

  TcpListener* listener_;  // null after the end
  Peer peer_;
  bool newcomer_ = false;
  std::optional<TlsHandshake> handshake_;
  SocketStream::Released silent_socket_;                    // it has returned after Detach()
  const Remote<MovedConnections>* network_loop_ = nullptr;  // null: it has never moved
};

class TcpListener final : public Listener {
 public:
  TcpListener(ListenerPlace place, ListenerOptions options)
      : place_(place), options_(std::move(options)), acceptor_(*place.io) {}
  ~TcpListener() override { Stop(); }

  Status Bind();
  Status Serve(RequestSink& sink) override;
  void Stop() override;
  void Suspend() override;
  bool serving() const override { return serving_; }
  std::uint16_t port() const override { return port_; }
  ListenerStats stats() const override {
    ListenerStats out = reports_.stats();
    out.open = sessions_.size();
    return out;
  }

  const ListenerPlace& place() const { return place_; }
  const ListenerOptions& options() const { return options_; }
  RequestSink* sink() const { return sink_; }
  void NoteActivity(Session& session, std::uint64_t bytes_in, std::uint64_t bytes_out);
  void Remove(Session& session);
  ListenerReports& reports() { return reports_; }

 private:
  void Accept();
  void OnAccepted(error_code error, tcp::socket socket);
  void Admit(tcp::socket socket);
  void CloseAfter(Duration delay, tcp::socket socket);
  // Why one more connection from `host` is refused; empty: it is not.
  // May close a newcomer to make room.
  std::string RefusalOf(const std::string& host);
  void ArmIdleTimer();
  void CloseIdle();
  void CloseSilent();

  const ListenerPlace place_;
  const ListenerOptions options_;
  RequestSink* sink_ = nullptr;  // none before Serve()
  bool serving_ = false;
  tcp::acceptor acceptor_;
  std::uint16_t port_ = 0;
  std::list<std::shared_ptr<Session>> sessions_;  // the one that moved longest ago first
  std::map<std::string, std::size_t, std::less<>> open_by_host_;
  ListenerReports reports_{place_, options_};
  Instant second_ends_;
  std::size_t accepted_this_second_ = 0;
  std::size_t delayed_closes_ = 0;
  TimerId idle_timer_;
  TimerId accept_timer_;
  std::vector<std::shared_ptr<Session>> silent_;  // detached, with open sockets
  TimerId silence_timer_;
  Lifetime lifetime_;
};

void Session::Start(Descriptor socket) {
  const ListenerPlace& shared = listener_->place();
  newcomer_ = peer_.protocol != SecurityProtocol::kPlaintext;
  if (newcomer_) {
    shared.newcomers->Add(peer_, [this](const std::string& why) {
      listener_->reports().NoteClosed(peer_, why);
      listener_->reports().NoteTrouble(peer_, Trouble::kLimit, why);
      Abandon();
    });
  }
  if (!UsesTls(peer_.protocol)) return Serve(std::move(socket), {});
  handshake_.emplace(*shared.io, *shared.crypto, std::move(socket),
                     TlsHandshakeOptions{.context = shared.tls->current(),
                                         .role = {.client_auth = listener_->options().client_auth},
                                         .source = peer_.host},
                     [this](Result<TlsConnection> result) { OnHandshake(std::move(result)); });
}

void Session::OnHandshake(Result<TlsConnection> result) {
  const auto keep_alive = shared_from_this();
  handshake_.reset();
  const Status outcome =
      result ? TakePrincipal(result->certificate) : std::unexpected(result.error());
  listener_->reports().NoteHandshake(peer_, outcome);
  if (!outcome) return Abandon();
  if (!UsesSasl(peer_.protocol)) EndLogin();
  Serve(std::move(result->socket), std::move(result->session));
}

// With SASL the login names the principal, as in Kafka.
Status Session::TakePrincipal(const std::optional<Certificate>& certificate) {
  if (!certificate || UsesSasl(peer_.protocol)) return {};
  KRONIKA_ASSIGN(peer_.certificate_principal,
                 listener_->options().principal_rules.PrincipalOf(certificate->subject));
  return {};
}

void Session::Serve(Descriptor socket, TlsSession tls) {
  const ListenerPlace& shared = listener_->place();
  socket_.emplace(socket_place(), std::move(socket), std::move(tls), SocketEvents());
  const bool may_move = shared.network_loops != nullptr && !shared.network_loops->empty();
  ConnectionLimits limits = listener_->options().limits;
  // Reads have to be large to be worth their way to a worker. But what is read ahead moves along.
  if (shared.workers != nullptr && !may_move) limits.read_bytes_max = RequestMemory::kRoomBytesMax;
  connection_ = std::make_shared<Connection>(limits, peer_, this, listener_->sink(), shared.memory);
  connection_->MeasureInto(shared.times);
  connection_->ScheduleBy(shared.scheduler);
  connection_->OnLogin([this] { EndLogin(); });
  if (may_move) connection_->OnMove([this](FrameReader reader) { Move(std::move(reader)); });
  connection_->Start();
}

SocketPlace Session::socket_place() const {
  return {*listener_->place().io, *listener_->place().loop, listener_->place().workers};
}

SocketStream::Events Session::SocketEvents() {
  return {.received = [this](std::size_t count) { OnReceived(count); },
          .sent = [this](std::size_t count) { OnSent(count); },
          .lost = [this] { Abandon(); },
          .sent_part = [this] { OnSent(0); }};
}

void Session::Move(FrameReader reader) {
  network_loop_ = &listener_->place().network_loops->at(listener_->sink()->OnMove(peer_));
  const ListenerOptions& options = listener_->options();
  network_loop_->Send(
      [origin = MovedConnections::Origin{peer_, options.limits, options.idle_max, weak_from_this()},
       stream = MovingStream{socket_->Release(), std::move(reader)}](
          MovedConnections& there) mutable { there.Take(std::move(origin), std::move(stream)); });
  socket_.reset();
}

void Session::OnReturned(MovingStream stream) {
  if (listener_ == nullptr) {
    silent_socket_ = std::move(stream.socket);
    return;
  }
  socket_.emplace(socket_place(), std::move(stream.socket), SocketEvents());
  listener_->NoteActivity(*this, 0, 0);
  connection_->Resume(std::move(stream.reader));
}

void Session::OnEnded(const ConnectionEnd& end) {
  end.reason.empty() ? Abandon() : CloseFor(end.reason, end.is_malformed);
}

void Session::EndLogin() {
  if (std::exchange(newcomer_, false)) listener_->place().newcomers->Remove(peer_);
}

void Session::OnReceived(std::size_t count) {
  if (listener_ == nullptr) return;
  const auto keep_alive = shared_from_this();
  listener_->NoteActivity(*this, count, 0);
  connection_->OnReceived(count);
}

void Session::OnSent(std::size_t count) {
  if (listener_ == nullptr) return;
  const auto keep_alive = shared_from_this();
  listener_->NoteActivity(*this, 0, count);
  count > 0 ? connection_->OnSent() : connection_->OnSentPart();
}

void Session::CloseFor(const std::string& reason, bool is_malformed) {
  if (listener_ == nullptr) return;
  ListenerReports& reports = listener_->reports();
  reports.NoteClosed(peer_, reason);
  if (reason == kUnexpectedTls) {
    reports.NoteTrouble(peer_, Trouble::kWrongProtocol, reason);
  } else if (newcomer_) {
    reports.NoteTrouble(peer_, Trouble::kBeforeLogin, reason);
  } else if (is_malformed) {
    reports.NoteMalformed(peer_, reason);
  }
  Abandon();
}

void Session::Abandon() {
  if (listener_ == nullptr) return;
  const auto keep_alive = shared_from_this();
  Detach();
  CloseSocket();
}

void Session::Detach() {
  if (network_loop_ != nullptr)
    network_loop_->Send([id = peer_.id](MovedConnections& there) { there.Detach(id); });
  if (connection_ != nullptr) connection_->OnLost();
  EndLogin();
  std::exchange(listener_, nullptr)->Remove(*this);
  handshake_.reset();
}

void Session::CloseSocket() {
  if (socket_) socket_->Close();
  if (network_loop_ != nullptr)
    network_loop_->Send([id = peer_.id](MovedConnections& there) { there.Close(id); });
}

Status TcpListener::Bind() {
  KRONIKA_ASSIGN(port_, BindAcceptor(acceptor_, options_.host, options_.port, kWhat));
  return {};
}

Status TcpListener::Serve(RequestSink& sink) {
  if (!acceptor_.is_open()) KRONIKA_TRY(Bind());  // it was stopped
  KRONIKA_TRY(Listen(acceptor_, kWhat));
  sink_ = &sink;
  serving_ = true;
  Accept();
  return {};
}

void TcpListener::Accept() {
  // The operation owns the socket: it may end after this object did.
  acceptor_.async_accept(lifetime_.Guard(
      [this](error_code error, tcp::socket socket) { OnAccepted(error, std::move(socket)); }));
}

void TcpListener::OnAccepted(error_code error, tcp::socket socket) {
  if (!serving_ || error == asio::error::operation_aborted) return;
  if (error) {
    reports_.NoteAcceptFailed(error.message());
    accept_timer_ = place_.loop->RunAfter(kAcceptPause, [this] { Accept(); });
    return;
  }
  if (place_.loop->Now() >= second_ends_) {
    second_ends_ = place_.loop->Now() + std::chrono::seconds(1);
    accepted_this_second_ = 0;
  }
  Admit(std::move(socket));
  if (accepted_this_second_ < options_.accept_rate_max) return Accept();
  accept_timer_ = place_.loop->RunAt(second_ends_, [this] { Accept(); });
}

void TcpListener::Admit(tcp::socket socket) {
  error_code error;
  const tcp::endpoint remote = socket.remote_endpoint(error);
  if (error) return;  // gone before it was looked at
  const std::string host = HostOf(remote.address());
  if (const Duration delay = sink_->ThrottleNewConnection(host); delay > Duration::zero()) {
    reports_.NoteRefused(host, "this address exceeded its connection_creation_rate quota");
    return CloseAfter(delay, std::move(socket));
  }
  if (const std::string why = RefusalOf(host); !why.empty()) return reports_.NoteRefused(host, why);
  (void)socket.set_option(tcp::no_delay(true), error);
  (void)socket.set_option(asio::socket_base::keep_alive(true), error);
  Descriptor connected(socket.release(error));
  if (error) return;
  ++reports_.stats().accepted;
  ++accepted_this_second_;
  ++place_.descriptors->open;
  ++open_by_host_[host];
  auto session =
      std::make_shared<Session>(this, Peer{.id = ++place_.descriptors->last_connection_id,
                                           .address = host + ":" + std::to_string(remote.port()),
                                           .host = host,
                                           .listener = options_.name,
                                           .protocol = options_.protocol});
  session->last_move = place_.loop->Now();
  session->place = sessions_.insert(sessions_.end(), session);
  session->Start(std::move(connected));
  if (sessions_.size() == 1) ArmIdleTimer();
}

void TcpListener::CloseAfter(Duration delay, tcp::socket socket) {
  ClientDescriptors& descriptors = *place_.descriptors;
  if (delayed_closes_ >= kDelayedClosesMax || descriptors.open >= descriptors.connections_max)
    return;
  error_code error;
  Descriptor refused(socket.release(error));
  ++delayed_closes_;
  ++descriptors.open;
  place_.loop->RunAfter(delay, lifetime_.Guard([this, closed_with_the_timer = std::move(refused)] {
    --delayed_closes_;
    --place_.descriptors->open;
  }));
}

std::string TcpListener::RefusalOf(const std::string& host) {
  const auto open_here = open_by_host_.find(host);
  if (open_here != open_by_host_.end() && open_here->second >= options_.connections_per_host_max)
    return fmt::format("this address already has {} (max.connections.per.ip)",
                       Plural(open_here->second, "open connection"));
  if (options_.protocol != SecurityProtocol::kPlaintext) {
    if (std::string why = place_.newcomers->Admit(host); !why.empty()) return why;
  }
  const auto make_room = [&](std::string_view listener) {
    return place_.newcomers != nullptr && place_.newcomers->MakeRoom(host, listener);
  };
  if (sessions_.size() >= options_.connections_max && !make_room(options_.name))
    return fmt::format("the listener already has {} (max.connections)",
                       Plural(sessions_.size(), "open connection"));
  const ClientDescriptors& descriptors = *place_.descriptors;
  if (descriptors.open >= descriptors.connections_max && !make_room({})) {
    return fmt::format(
        "the open file limit allows only {}; raise the hard limit (ulimit -Hn, LimitNOFILE=)",
        Plural(descriptors.connections_max, "client connection"));
  }
  return "";
}

void TcpListener::NoteActivity(Session& session, std::uint64_t bytes_in, std::uint64_t bytes_out) {
  reports_.stats().bytes_in += bytes_in;
  reports_.stats().bytes_out += bytes_out;
  session.last_move = place_.loop->Now();
  sessions_.splice(sessions_.end(), sessions_, session.place);
}

void TcpListener::Remove(Session& session) {
  const auto open_here = open_by_host_.find(session.peer().host);
  if (--open_here->second == 0) open_by_host_.erase(open_here);
  sessions_.erase(session.place);
  --place_.descriptors->open;
}

// One timer for all connections: due when the front of the list may have been idle for too long.
void TcpListener::ArmIdleTimer() {
  place_.loop->Cancel(idle_timer_);
  idle_timer_ = {};
  if (sessions_.empty()) return;
  idle_timer_ =
      place_.loop->RunAt(sessions_.front()->last_move + options_.idle_max, [this] { CloseIdle(); });
}

void TcpListener::CloseIdle() {
  const Instant oldest = place_.loop->Now() + -options_.idle_max;
  while (!sessions_.empty() && sessions_.front()->last_move <= oldest) {
    const auto session = sessions_.front();
    if (session->is_exempt_from_idle_limit()) {
      NoteActivity(*session, 0, 0);
      continue;
    }
    reports_.NoteClosed(session->peer(), std::string(kIdleReason));
    session->Abandon();
  }
  ArmIdleTimer();
}

void TcpListener::CloseSilent() {
  place_.loop->Cancel(silence_timer_);
  for (const auto& session : std::exchange(silent_, {})) session->CloseSocket();
}

void TcpListener::Stop() {
  serving_ = false;
  CloseSilent();
  error_code ignored;
  (void)acceptor_.close(ignored);
  place_.loop->Cancel(idle_timer_);
  place_.loop->Cancel(accept_timer_);
  while (!sessions_.empty()) {
    const auto session = sessions_.front();
    session->Abandon();
  }
}

// If one broker answers after another has hung up, librdkafka can miss that all are down, and then
// takes five minutes to return to its bootstrap address. So all fall silent before any hangs up.
void TcpListener::Suspend() {
  std::vector<std::shared_ptr<Session>> silent;
  while (!sessions_.empty()) silent.emplace_back(sessions_.front())->Detach();
  Stop();
  silent_ = std::move(silent);
  silence_timer_ = place_.loop->RunAfter(kSilenceBeforeClose, [this] { CloseSilent(); });
  // A socket cannot stop listening, so a new one takes the port.
  IgnoreError(Bind(), "Serve() tries again, and reports it");
}

}  // namespace

Result<std::unique_ptr<Listener>> Listener::Open(ListenerPlace place, ListenerOptions options) {
  auto listener = std::make_unique<TcpListener>(place, std::move(options));
  KRONIKA_TRY(listener->Bind());
  return listener;
}

}  // namespace kronika::broker::net
