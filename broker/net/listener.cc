// Accepting, and what is counted and bounded over all connections; see listener.h.
#include "broker/net/listener.h"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <list>
#include <map>
#include <utility>
#include <vector>

#include "base/byte_stream.h"
#include "base/planted.h"
#include "base/rarely.h"
#include "base/socket_stream.h"
#include "broker/net/acceptor.h"

namespace kronika::broker::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr Duration kAcceptPause = std::chrono::milliseconds(100);
constexpr auto kWhat = "the port";

class TcpListener;

// One socket and its connection. Alive while it is in the listener's list or one of its calls runs.
class Session final : public ByteStream, public std::enable_shared_from_this<Session> {
 public:
  Session(TcpListener* listener, SocketPlace place, Descriptor socket)
      : listener_(listener),
        socket_(place, std::move(socket),
                {.received = [this](std::size_t count) { OnReceived(count); },
                 .sent = [this](std::size_t count) { OnSent(count); },
                 .lost = [this] { Abandon(); }}) {}

  void Start(Peer peer, ConnectionLimits limits, RequestSink* sink, const ListenerPlace& shared) {
    connection_ = std::make_shared<Connection>(limits, std::move(peer), this, sink, shared.memory);
    connection_->MeasureInto(shared.times);
    connection_->Start();
  }

  void Receive(MutableBytes into) override { socket_.Receive(into); }
  void Send(std::span<const Bytes> pieces) override { socket_.Send(pieces, connection_); }
  void Close(std::string reason) override;
  // The client is gone, the listener stops, or nothing moved for too long.
  void Abandon();

  const Peer& peer() const { return connection_->peer(); }
  Instant last_move;
  std::list<std::shared_ptr<Session>>::iterator place;

 private:
  void Shut();
  void OnReceived(std::size_t count);
  void OnSent(std::size_t count);

  TcpListener* listener_;  // null after the end
  SocketStream socket_;
  std::shared_ptr<Connection> connection_;
};

class TcpListener final : public Listener {
 public:
  TcpListener(ListenerPlace place, ListenerOptions options)
      : place_(place), options_(std::move(options)), acceptor_(*place.io) {}
  ~TcpListener() override { Stop(); }

  Status Bind();
  Status Serve(RequestSink& sink) override;
  void Stop() override;
  std::uint16_t port() const override { return port_; }
  ListenerStats stats() const override {
    ListenerStats out = stats_;
    out.open = sessions_.size();
    return out;
  }

  void Moved(Session& session, std::uint64_t bytes_in, std::uint64_t bytes_out);
  void Remove(Session& session);
  void NoteClosed(const Session& session, const std::string& reason);

 private:
  void Accept();
  void OnAccepted(error_code error, tcp::socket socket);
  void Admit(tcp::socket socket);
  // Why one more connection from `host` is refused; empty: it is not.
  std::string RefusalOf(const std::string& host) const;
  void NoteRefused(std::string_view host, std::string_view why);
  void ArmIdleTimer();
  void CloseIdle();

  const ListenerPlace place_;
  const ListenerOptions options_;
  RequestSink* sink_ = nullptr;  // none before Serve()
  tcp::acceptor acceptor_;
  std::uint16_t port_ = 0;
  std::list<std::shared_ptr<Session>> sessions_;  // the one that moved longest ago first
  std::map<std::string, std::size_t, std::less<>> open_by_host_;
  ListenerStats stats_;
  Rarely refusals_told_;
  Rarely failures_told_;
  TimerId idle_timer_;
  TimerId accept_timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

void Session::OnReceived(std::size_t count) {
  const auto keep_alive = shared_from_this();
  listener_->Moved(*this, count, 0);
  connection_->OnReceived(count);
}

void Session::OnSent(std::size_t count) {
  const auto keep_alive = shared_from_this();
  listener_->Moved(*this, 0, count);
  connection_->OnSent();
}

void Session::Close(std::string reason) {
  if (listener_ == nullptr) return;
  listener_->NoteClosed(*this, reason);
  Shut();
}

void Session::Abandon() {
  if (listener_ == nullptr) return;
  connection_->OnLost();
  Shut();
}

void Session::Shut() {
  const auto keep_alive = shared_from_this();
  std::exchange(listener_, nullptr)->Remove(*this);
  socket_.Close();
}

Status TcpListener::Bind() {
  auto port = BindAcceptor(acceptor_, options_.host, options_.port, kWhat);
  if (!port) return std::unexpected(port.error());
  port_ = *port;
  return {};
}

Status TcpListener::Serve(RequestSink& sink) {
  KRONIKA_TRY(Listen(acceptor_, kWhat));
  sink_ = &sink;
  Accept();
  return {};
}

void TcpListener::Accept() {
  // The operation owns the socket: it may end after this object did.
  acceptor_.async_accept(
      [this, alive = std::weak_ptr(alive_)](error_code error, tcp::socket socket) {
        if (!alive.expired()) OnAccepted(error, std::move(socket));
      });
}

void TcpListener::OnAccepted(error_code error, tcp::socket socket) {
  if (!acceptor_.is_open()) return;
  if (error) {
    if (const auto times = failures_told_.Next(place_.loop->Now())) {
      place_.log->Warn("listener {}: cannot accept ({}), {} times since this was last said",
                       options_.name, error.message(), *times);
    }
    accept_timer_ = place_.loop->RunAfter(kAcceptPause, [this] { Accept(); });
    return;
  }
  Admit(std::move(socket));
  Accept();
}

void TcpListener::Admit(tcp::socket socket) {
  error_code error;
  const tcp::endpoint remote = socket.remote_endpoint(error);
  if (error) return;  // gone before it was looked at
  const std::string host = remote.address().to_string();
  if (const std::string why = RefusalOf(host); !why.empty()) return NoteRefused(host, why);
  (void)socket.set_option(tcp::no_delay(true), error);
  (void)socket.set_option(asio::socket_base::keep_alive(true), error);
  Descriptor connected(socket.release(error));
  if (error) return;
  ++stats_.accepted;
  ++place_.descriptors->open;
  ++open_by_host_[host];
  auto session = std::make_shared<Session>(
      this, SocketPlace{*place_.io, *place_.loop, place_.writers}, std::move(connected));
  session->last_move = place_.loop->Now();
  session->place = sessions_.insert(sessions_.end(), session);
  session->Start({.id = ++place_.descriptors->last_connection_id,
                  .address = host + ":" + std::to_string(remote.port()),
                  .host = host,
                  .listener = options_.name},
                 options_.limits, sink_, place_);
  if (sessions_.size() == 1) ArmIdleTimer();
}

std::string TcpListener::RefusalOf(const std::string& host) const {
  const ClientDescriptors& descriptors = *place_.descriptors;
  if (descriptors.open >= descriptors.connections_max &&
      !KRONIKA_PLANTED("clients-take-every-descriptor")) {
    return fmt::format(
        "all {} that the limit of open files leaves for clients are open; raise its hard limit "
        "(ulimit -Hn, LimitNOFILE=)",
        descriptors.connections_max);
  }
  if (sessions_.size() >= options_.connections_max)
    return fmt::format("{} are open (max.connections)", sessions_.size());
  const auto open_here = open_by_host_.find(host);
  if (open_here != open_by_host_.end() && open_here->second >= options_.connections_per_host_max)
    return fmt::format("{} from there are open (max.connections.per.ip)", open_here->second);
  return "";
}

void TcpListener::NoteRefused(std::string_view host, std::string_view why) {
  ++stats_.refused;
  const auto times = refusals_told_.Next(place_.loop->Now());
  if (!times) return;
  place_.log->Warn(
      "listener {}: a client connection from {} is refused, {} since this was last said: {}",
      options_.name, host, *times, why);
}

void TcpListener::Moved(Session& session, std::uint64_t bytes_in, std::uint64_t bytes_out) {
  stats_.bytes_in += bytes_in;
  stats_.bytes_out += bytes_out;
  session.last_move = place_.loop->Now();
  sessions_.splice(sessions_.end(), sessions_, session.place);
}

void TcpListener::Remove(Session& session) {
  const auto open_here = open_by_host_.find(session.peer().host);
  if (--open_here->second == 0) open_by_host_.erase(open_here);
  sessions_.erase(session.place);
  --place_.descriptors->open;
}

void TcpListener::NoteClosed(const Session& session, const std::string& reason) {
  ++stats_.closed_by_us;
  place_.log->Debug("connection {} from {} closed: {}", session.peer().id, session.peer().address,
                    reason);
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
    NoteClosed(*session, "idle for too long");
    session->Abandon();
  }
  ArmIdleTimer();
}

void TcpListener::Stop() {
  error_code ignored;
  (void)acceptor_.close(ignored);
  place_.loop->Cancel(idle_timer_);
  place_.loop->Cancel(accept_timer_);
  while (!sessions_.empty()) {
    const auto session = sessions_.front();
    session->Abandon();
  }
}

}  // namespace

Result<std::unique_ptr<Listener>> Listener::Open(ListenerPlace place, ListenerOptions options) {
  auto listener = std::make_unique<TcpListener>(place, std::move(options));
  KRONIKA_TRY(listener->Bind());
  return listener;
}

}  // namespace kronika::broker::net
