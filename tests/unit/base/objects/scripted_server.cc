// See scripted_server.h.
#include "tests/unit/base/objects/scripted_server.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "base/check.h"

namespace kronika {
namespace {

bool SendText(int socket, std::string_view text) {
  return ::send(socket, text.data(), text.size(), MSG_NOSIGNAL) == std::ssize(text);
}

// Empty at the connection's end.
std::string ReceiveRequest(int socket) {
  std::string head;
  for (char c = 0; !head.ends_with("\r\n\r\n"); head += c) {
    if (::recv(socket, &c, 1, 0) != 1) return {};
  }
  if (head.contains("Expect: 100")) SendText(socket, "HTTP/1.1 100 Continue\r\n\r\n");
  constexpr std::string_view kLength = "Content-Length:";
  const auto at = head.find(kLength);
  std::string body(at == std::string::npos ? 0 : std::stoul(head.substr(at + kLength.size())), ' ');
  if (!body.empty() && ::recv(socket, body.data(), body.size(), MSG_WAITALL) <= 0) return {};
  return head + body;
}

void SendAnswer(int socket, const ScriptedAnswer& answer) {
  SendText(socket,
           fmt::format("HTTP/1.1 {} Scripted\r\n{}\r\nContent-Length: {}\r\n\r\n", answer.status,
                       answer.header, answer.body.size() + answer.missing_bytes));
  const std::size_t step = answer.pause_per_byte.count() > 0 ? 1 : answer.body.size();
  for (std::size_t at = 0; at < answer.body.size(); at += step) {
    if (!SendText(socket, answer.body.substr(at, step))) return;
    std::this_thread::sleep_for(answer.pause_per_byte);
  }
}

}  // namespace

ScriptedAnswer Refusing(int status, const std::string& code, const std::string& message) {
  return {status,
          fmt::format("<Error><Code>{}</Code><Message>{}</Message></Error>", code, message)};
}

std::string ListingOf(const std::vector<std::string>& keys, const std::string& token) {
  std::string out = fmt::format("<ListBucketResult><IsTruncated>{}</IsTruncated>", !token.empty());
  for (const auto& key : keys) out += "<Contents><Key>" + key + "</Key><Size>1</Size></Contents>";
  return out + "<NextContinuationToken>" + token + "</NextContinuationToken></ListBucketResult>";
}

ScriptedServer::ScriptedServer(std::initializer_list<ScriptedAnswer> answers)
    : answers_(answers), listener_(::socket(AF_INET, SOCK_STREAM, 0)) {
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  KRONIKA_CHECK(::bind(listener_.get(), generic, size) == 0 && ::listen(listener_.get(), 64) == 0 &&
                ::getsockname(listener_.get(), generic, &size) == 0);
  port_ = ntohs(address.sin_port);
  acceptor_ = std::jthread([this] { Accept(); });
}

ScriptedServer::~ScriptedServer() {
  ::shutdown(listener_.get(), SHUT_RDWR);
  acceptor_.join();
  for (const auto& socket : sockets_) ::shutdown(socket.get(), SHUT_RDWR);
}

S3Options ScriptedServer::Options(std::chrono::milliseconds timeout) const {
  return {.location = {.bucket = "bucket", .prefix = "root/"},
          .endpoint = endpoint(),
          .region = "test-1",
          .timeout = timeout,
          .keys = {Secret("the-id"), Secret("the-secret"), Secret("the-token")}};
}

std::vector<std::string> ScriptedServer::Requests() {
  const std::lock_guard lock(mutex_);
  return requests_;
}

std::size_t ScriptedServer::Connections() {
  const std::lock_guard lock(mutex_);
  return sockets_.size();
}

void ScriptedServer::Accept() {
  for (int socket = 0; (socket = ::accept(listener_.get(), nullptr, nullptr)) >= 0;) {
    const std::lock_guard lock(mutex_);
    sockets_.emplace_back(socket);
    threads_.emplace_back([this, socket] { Serve(socket); });
  }
}

void ScriptedServer::Serve(int socket) {
  for (std::string request; !(request = ReceiveRequest(socket)).empty();) {
    const ScriptedAnswer answer = AnswerTo(request);
    if (answer.status != 0) SendAnswer(socket, answer);
    if (answer.closes) break;
  }
  ::shutdown(socket, SHUT_RDWR);
}

ScriptedAnswer ScriptedServer::AnswerTo(std::string request) {
  const std::lock_guard lock(mutex_);
  requests_.push_back(std::move(request));
  return answers_[std::min(requests_.size(), answers_.size()) - 1];
}

}  // namespace kronika
