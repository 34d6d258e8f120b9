// The admin port's HTTP server, with Beast's parser over a SocketStream; see http.h.
#include "broker/admin/http.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/beast/http.hpp>
#include <cerrno>
#include <map>
#include <optional>
#include <sstream>
#include <utility>

#include "base/crypto/tls_reloader.h"
#include "base/lifetime.h"
#include "base/net/socket_stream.h"
#include "base/net/tls_handshake.h"
#include "broker/net/acceptor.h"

namespace kronika::broker::admin {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using asio::ip::tcp;
using boost::system::error_code;

// Browsers send the cookies of all ports of a host, and login proxies add large ones.
constexpr std::uint32_t kHeaderBytesMax = 32 * 1024;
constexpr std::uint64_t kSmallBodyBytesMax = 64 * 1024;
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
constexpr std::size_t kReadBytes = 16 * 1024;
constexpr Duration kAcceptPause = std::chrono::milliseconds(100);
constexpr Duration kLinger = std::chrono::seconds(2);

// Beast's string_body allocates the announced length at once. This one grows as the bytes arrive.
struct GrowingBody {
  using value_type = std::string;
  class reader : public http::string_body::reader {  // NOLINT(readability-identifier-naming)
   public:
    using http::string_body::reader::reader;
    // NOLINTNEXTLINE(readability-identifier-naming): Beast calls it
    static void init(const boost::optional<std::uint64_t>& /*length*/, error_code& error) {
      error = {};
    }
  };
};

// A server has to accept a whole URL as the target (RFC 9112, section 3.2.2).
std::string_view OriginForm(std::string_view target) {
  if (!target.starts_with("http://") && !target.starts_with("https://")) return target;
  const std::size_t path = target.find('/', target.find("//") + 2);
  return path == std::string_view::npos ? "/" : target.substr(path);
}

class Server;

struct Client {
  std::string address;
  std::string own_address;
  bool on_this_machine = false;
};

class HttpSession : public std::enable_shared_from_this<HttpSession> {
 public:
  HttpSession(Server* server, std::uint64_t id, Client client)
      : server_(server), id_(id), client_(std::move(client)) {}
  void Start(Descriptor socket);
  void End();
  const std::string& address() const { return client_.address; }

 private:
  void AwaitFirstByte();
  void BeginHandshake(Descriptor socket);
  void OnHandshake(Result<TlsConnection> connection);
  void Open(Descriptor socket, TlsSession tls);
  void ReadRequest();
  void Parse();
  bool ReserveBody();
  void ReleaseBody();
  void AwaitRest();
  void OnRequest();
  void Respond(HttpAnswer answer);
  void Refuse(int status, std::string text);
  void Send(http::response<http::empty_body> response, HttpAnswer answer, bool with_body);
  void Linger();
  void SetDeadline();

  Server* server_;  // null after the end
  const std::uint64_t id_;
  const Client client_;
  TimerId deadline_;
  std::optional<asio::posix::stream_descriptor> undecided_;  // until its first byte is here
  std::shared_ptr<const TlsContext> tls_;                    // of the handshake
  std::optional<TlsHandshake> handshake_;
  std::optional<Certificate> certificate_;
  std::shared_ptr<const Login> login_;
  std::array<std::byte, kReadBytes> received_{};
  std::string unparsed_;
  std::optional<http::request_parser<GrowingBody>> parser_;
  std::string head_;
  std::string body_;
  std::array<Bytes, 2> sending_;
  std::uint64_t reserved_ = 0;  // of the server's room for large bodies
  enum class Interim : std::uint8_t { kNone, kSending, kSent };
  Interim interim_ = Interim::kNone;  // "100 Continue", for this request
  bool refused_ = false;              // nothing more is parsed
  int socket_ = -1;                   // of `stream_`, which owns it
  std::optional<SocketStream> stream_;
};

class Server final : public HttpServer {
 public:
  Server(HttpServerPlace place, HttpServerOptions options, Handler handler)
      : place_(std::move(place)),
        options_(std::move(options)),
        handler_(std::move(handler)),
        acceptor_(*place_.io) {}
  ~Server() override { Stop(); }

  Status Bind();
  void Stop() override;
  std::uint16_t port() const override { return port_; }
  HttpAnswer Handle(const HttpRequest& request) const { return handler_(request); }
  const HttpServerPlace& place() const { return place_; }
  const HttpServerOptions& options() const { return options_; }
  void Remove(std::uint64_t session) { sessions_.erase(session); }
  std::uint64_t& large_bodies_bytes() { return large_bodies_bytes_; }

 private:
  void Accept();
  void OnAccepted(error_code error, tcp::socket socket);
  void Admit(tcp::socket socket);
  bool MakeRoomFor(const std::string& address);

  const HttpServerPlace place_;
  const HttpServerOptions options_;
  const Handler handler_;
  tcp::acceptor acceptor_;
  std::uint16_t port_ = 0;
  std::map<std::uint64_t, std::shared_ptr<HttpSession>> sessions_;  // the oldest first
  std::uint64_t last_session_ = 0;
  std::uint64_t large_bodies_bytes_ = 0;
  TimerId accept_timer_;
  Lifetime lifetime_;
};

void HttpSession::Start(Descriptor socket) {
  if (server_->place().tls == nullptr) return Open(std::move(socket), {});
  SetDeadline();
  if (server_->options().encrypted) return BeginHandshake(std::move(socket));
  error_code error;
  (void)undecided_.emplace(*server_->place().io).assign(socket.get(), error);
  if (error) return End();
  socket.Release();
  AwaitFirstByte();
}

void HttpSession::AwaitFirstByte() {
  const auto readable = [this, self = shared_from_this()](error_code error) {
    if (server_ == nullptr) return;
    unsigned char first = 0;
    const auto count = ::recv(undecided_->native_handle(), &first, 1, MSG_PEEK | MSG_DONTWAIT);
    if (!error && count < 0 && errno == EAGAIN) return AwaitFirstByte();
    if (error || count != 1) return End();
    Descriptor socket(undecided_->release());
    first == kTlsFirstByte ? BeginHandshake(std::move(socket)) : Open(std::move(socket), {});
  };
  undecided_->async_wait(asio::posix::stream_descriptor::wait_read, readable);
}

void HttpSession::BeginHandshake(Descriptor socket) {
  const HttpServerPlace& place = server_->place();
  tls_ = place.tls->current();
  handshake_.emplace(
      *place.io, *place.crypto, std::move(socket),
      TlsHandshakeOptions{.context = tls_,
                          .role = {.client_auth = server_->options().client_auth},
                          .source = client_.address},
      [this](Result<TlsConnection> connection) { OnHandshake(std::move(connection)); });
}

void HttpSession::OnHandshake(Result<TlsConnection> connection) {
  if (!connection) {
    // Who only hangs up is a health check, or a browser that connected ahead of time.
    if (connection.error().code != ErrorCode::kIo)
      server_->place().handshake_failed(client_.address, connection.error());
    return End();
  }
  certificate_ = std::move(connection->certificate);
  Open(std::move(connection->socket), std::move(connection->session));
}

void HttpSession::Open(Descriptor socket, TlsSession tls) {
  const auto received = [this](std::size_t count) {
    if (refused_) return stream_->Receive(received_);
    unparsed_ += AsText(Bytes(received_).first(count));
    Parse();
  };
  const auto sent = [this](std::size_t) {
    if (refused_) return Linger();
    if (interim_ == Interim::kSending) {
      interim_ = Interim::kSent;
      return AwaitRest();
    }
    if (!parser_->get().keep_alive()) return End();
    ReadRequest();
  };
  socket_ = socket.get();
  stream_.emplace(
      SocketPlace{.io = *server_->place().io, .loop = *server_->place().loop}, std::move(socket),
      std::move(tls),
      SocketStream::Events{.received = received, .sent = sent, .lost = [this] { End(); }});
  ReadRequest();
}

void HttpSession::ReadRequest() {
  ReleaseBody();
  interim_ = Interim::kNone;
  parser_.emplace();
  parser_->header_limit(kHeaderBytesMax);
  parser_->body_limit(server_->options().body_bytes_max);
  SetDeadline();
  Parse();
}

void HttpSession::Parse() {
  asio::const_buffer rest = asio::buffer(unparsed_);
  error_code error;
  while (rest.size() > 0 && !error && !parser_->is_done()) {
    rest += parser_->put(rest, error);
    if (!error && !ReserveBody())
      return Refuse(503, "too many large requests are in progress; retry later\n");
  }
  unparsed_.erase(0, unparsed_.size() - rest.size());
  if (error == http::error::header_limit)
    return Refuse(
        431, "the headers are larger than 32 KiB; delete the browser's cookies of this host\n");
  if (error == http::error::body_limit) {
    return Refuse(413, fmt::format("the body is larger than {} MiB\n",
                                   server_->options().body_bytes_max >> 20));
  }
  // A Kafka client would take an answer's first bytes for the size of a gigabyte of response.
  if (error == http::error::bad_method) return End();
  if (error && error != http::error::need_more)
    return Refuse(400, fmt::format("the request is not valid HTTP: {}\n", error.message()));
  if (parser_->is_done()) return OnRequest();
  // The parser has no limit of its own for the line before a chunk.
  if (unparsed_.size() > kHeaderBytesMax) return End();
  AwaitRest();
}

bool HttpSession::ReserveBody() {
  const std::uint64_t bytes = parser_->get().body().size();
  if (bytes <= kSmallBodyBytesMax) return true;
  ReleaseBody();
  if (server_->large_bodies_bytes() + bytes > server_->options().large_bodies_bytes_max)
    return false;
  reserved_ = bytes;
  server_->large_bodies_bytes() += bytes;
  return true;
}

void HttpSession::ReleaseBody() {
  server_->large_bodies_bytes() -= std::exchange(reserved_, 0);
}

// Some clients hold a body back until the server asks for it (RFC 9110, section 10.1.1).
void HttpSession::AwaitRest() {
  if (interim_ != Interim::kNone || !parser_->is_header_done() || parser_->get().version() < 11 ||
      !SameButForCase(parser_->get()[http::field::expect], "100-continue"))
    return stream_->Receive(received_);
  interim_ = Interim::kSending;
  sending_ = {AsBytes(kContinue), Bytes()};
  stream_->Send(sending_, shared_from_this());
}

void HttpSession::OnRequest() {
  const HttpServerPlace& place = server_->place();
  // HTTP clients connect again when a kept connection ends; the handshake then judges anew.
  const bool answered_before = !head_.empty();
  if (certificate_ && answered_before &&
      (tls_ != place.tls->current() || certificate_->not_after_ms < place.loop->WallNowMs()))
    return End();
  place.loop->Cancel(deadline_);
  const auto& request = parser_->get();
  HttpRequest asked{.method = request.method_string(),
                    .target = OriginForm(request.target()),
                    .from_this_machine = client_.on_this_machine,
                    .body = request.body(),
                    .address = client_.address,
                    .own_address = client_.own_address,
                    .encrypted = tls_ != nullptr,
                    .login = &login_};
  if (certificate_) asked.certificate_subject = certificate_->subject;
  for (const auto& field : request) asked.headers.push_back({field.name_string(), field.value()});
  Respond(server_->Handle(asked));
}

void HttpSession::Respond(HttpAnswer answer) {
  if (answer.later)
    return answer.later(
        [self = shared_from_this()](HttpAnswer known) { self->Respond(std::move(known)); });
  if (server_ == nullptr) return;
  const auto& request = parser_->get();
  http::response<http::empty_body> response;
  response.version(request.version());
  response.keep_alive(request.keep_alive());
  Send(std::move(response), std::move(answer), request.method() != http::verb::head);
}

void HttpSession::Refuse(int status, std::string text) {
  refused_ = true;
  std::string().swap(parser_->get().body());
  ReleaseBody();
  http::response<http::empty_body> response;
  response.keep_alive(false);
  Send(std::move(response), {.status = status, .body = std::move(text)}, true);
}

// Closing a socket with unread bytes resets the connection, and the client may lose the answer
// (RFC 9112, section 9.6). So the rest of a refused request is read and dropped.
void HttpSession::Linger() {
  ::shutdown(socket_, SHUT_WR);
  Loop& loop = *server_->place().loop;
  loop.Cancel(deadline_);
  deadline_ = loop.RunAfter(kLinger, [this] { End(); });
  stream_->Receive(received_);
}

void HttpSession::Send(http::response<http::empty_body> response, HttpAnswer answer,
                       bool with_body) {
  if (const auto finish = server_->options().finish) finish(answer);
  response.result(static_cast<unsigned>(answer.status));
  response.set(http::field::content_type, answer.content_type);
  response.set(http::field::cache_control, "no-store");
  for (const auto& header : answer.headers) response.set(header.name, header.value);
  response.content_length(answer.body.size());
  // A proxy may replace Content-Length. It passes this on, so the commands notice a shortened body.
  response.set("Kronika-Body-Length", std::to_string(answer.body.size()));
  std::ostringstream head;
  head << response.base();
  head_ = std::move(head).str();
  body_ = with_body ? std::move(answer.body) : std::string();
  sending_ = {AsBytes(head_), AsBytes(body_)};
  SetDeadline();
  stream_->Send(sending_, shared_from_this());
}

void HttpSession::SetDeadline() {
  Loop& loop = *server_->place().loop;
  loop.Cancel(deadline_);
  deadline_ = loop.RunAfter(server_->options().request_time_max, [this] { End(); });
}

void HttpSession::End() {
  const auto keep_alive = shared_from_this();
  server_->place().loop->Cancel(deadline_);
  ReleaseBody();
  std::exchange(server_, nullptr)->Remove(id_);
  undecided_.reset();
  handshake_.reset();
  stream_.reset();
}

Status Server::Bind() {
  KRONIKA_ASSIGN(port_, net::BindAcceptor(acceptor_, options_.host, options_.port, options_.name));
  KRONIKA_TRY(net::Listen(acceptor_, options_.name));
  Accept();
  return {};
}

void Server::Accept() {
  // The operation owns the socket: it may end after this object did.
  acceptor_.async_accept(lifetime_.Guard(
      [this](error_code error, tcp::socket socket) { OnAccepted(error, std::move(socket)); }));
}

void Server::OnAccepted(error_code error, tcp::socket socket) {
  if (!acceptor_.is_open()) return;
  if (error) {
    // Most likely out of descriptors; asking again at once would spin.
    accept_timer_ = place_.loop->RunAfter(kAcceptPause, [this] { Accept(); });
    return;
  }
  Admit(std::move(socket));
  Accept();
}

// An IPv4 address that came by way of an IPv6 listener is itself again.
asio::ip::address Plain(const asio::ip::address& address) {
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address;
  return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
}

void Server::Admit(tcp::socket socket) {
  error_code gone, error;
  const auto remote = Plain(socket.remote_endpoint(gone).address());
  const auto local = Plain(socket.local_endpoint(error).address());
  // Who connects to an address of its own machine has that address, too (ip-route(8)).
  Client client{remote.to_string(), local.to_string(), remote.is_loopback() || remote == local};
  if (gone || error || !MakeRoomFor(client.address)) return;
  (void)socket.set_option(tcp::no_delay(true), error);
  (void)socket.native_non_blocking(true, gone);
  Descriptor connected(socket.release(error));
  if (gone || error) return;
  const std::uint64_t id = ++last_session_;
  const auto session = std::make_shared<HttpSession>(this, id, std::move(client));
  sessions_.emplace(id, session);
  session->Start(std::move(connected));
}

bool Server::MakeRoomFor(const std::string& address) {
  if (sessions_.size() < options_.connections_max) return true;
  std::map<std::string_view, std::size_t> open;
  for (const auto& [id, session] : sessions_) ++open[session->address()];
  const auto greediest = std::ranges::max_element(
      sessions_, {}, [&](const auto& each) { return open[each.second->address()]; });
  if (open[greediest->second->address()] < open[address] + 2) return false;
  greediest->second->End();
  return true;
}

void Server::Stop() {
  error_code ignored;
  acceptor_.close(ignored);
  place_.loop->Cancel(accept_timer_);
  while (!sessions_.empty()) sessions_.begin()->second->End();
}

}  // namespace

Result<std::unique_ptr<HttpServer>> HttpServer::Open(HttpServerPlace place,
                                                     HttpServerOptions options, Handler handler) {
  auto server = std::make_unique<Server>(std::move(place), std::move(options), std::move(handler));
  KRONIKA_TRY(server->Bind());
  return server;
}

}  // namespace kronika::broker::admin
