// Socket over the system's calls; see socket.h.
#include "client/net/socket.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <utility>

#include "client/net/tls_client.h"

namespace kronika::client {
namespace {

constexpr std::size_t kTlsRecordBytes = 16 << 10;
// Encrypted at a time: it stays in the processor's cache until it is sent.
constexpr std::size_t kTlsChunkBytes = 128 << 10;

int TimeoutOf(Moment deadline) {
  return static_cast<int>(std::min<std::int64_t>(Left(deadline).count(), 3'600'000));
}

std::unexpected<Error> SystemFailure(ErrorCode code, const char* what, int number) {
  return Fail(code, std::string(what) + ": " + std::strerror(number));
}

// The cause of a connection that could not be made; 0 when it was.
int ConnectError(int descriptor, const addrinfo& address, Moment deadline) {
  if (connect(descriptor, address.ai_addr, address.ai_addrlen) == 0) return 0;
  if (errno != EINPROGRESS) return errno;
  pollfd one{.fd = descriptor, .events = POLLOUT, .revents = 0};
  if (poll(&one, 1, TimeoutOf(deadline)) <= 0) return ETIMEDOUT;
  int error = 0;
  socklen_t size = sizeof error;
  getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size);
  return error;
}

}  // namespace

Result<Socket> Socket::Connect(const HostPort& address, Moment deadline) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_family = AF_UNSPEC;
  addrinfo* found = nullptr;
  const std::string port = std::to_string(address.port);
  if (const int code = getaddrinfo(address.host.c_str(), port.c_str(), &hints, &found); code != 0) {
    return Fail(ErrorCode::kUnavailable,
                std::string("cannot resolve the host name: ") + gai_strerror(code),
                address.Describe());
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(found, &freeaddrinfo);
  int error = 0;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    Socket made(socket(each->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (made.descriptor_ < 0) {
      error = errno;
      continue;
    }
    error = ConnectError(made.descriptor_, *each, deadline);
    if (error != 0) continue;
    const int on = 1;
    setsockopt(made.descriptor_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return made;
  }
  return Fail(error == ETIMEDOUT ? ErrorCode::kTimedOut : ErrorCode::kUnavailable,
              std::string("cannot connect: ") + std::strerror(error), address.Describe());
}

Socket::Socket() = default;

Socket::Socket(int descriptor) : descriptor_(descriptor) {}

Socket::Socket(Socket&& other) noexcept
    : descriptor_(std::exchange(other.descriptor_, -1)), tls_(std::move(other.tls_)) {}

Socket& Socket::operator=(Socket&& other) noexcept {
  std::swap(descriptor_, other.descriptor_);
  std::swap(tls_, other.tls_);
  return *this;
}

Socket::~Socket() {
  if (descriptor_ >= 0) close(descriptor_);
}

Status Socket::Await(short events, Moment deadline) const {
  pollfd one{.fd = descriptor_, .events = events, .revents = 0};
  for (;;) {
    const int ready = poll(&one, 1, TimeoutOf(deadline));
    if (ready > 0) return {};
    if (ready == 0) return Fail(ErrorCode::kTimedOut, "timed out waiting for a response");
    if (errno != EINTR) return SystemFailure(ErrorCode::kIo, "poll", errno);
  }
}

Status Socket::StartTls(const TlsClient& tls, const std::string& host, Moment deadline,
                        bool is_local) {
  KRONIKA_ASSIGN(auto session, tls.NewSession(host, !is_local));
  tls_ = std::make_unique<TlsChannel>(std::move(session), host, descriptor_);
  for (;;) {
    const auto done = tls_->Handshake();
    Status sent = WritePlain({tls_->TakeOutput()}, deadline);  // after a failure, the alert
    if (!done) return std::unexpected(done.error());
    if (!sent) return sent;
    if (*done) return is_local && tls.verifies_host_name() ? tls_->CheckNamesThisMachine() : sent;
    KRONIKA_TRY(Await(POLLIN, deadline));
  }
}

bool Socket::has_input() const {
  return tls_ && tls_->has_input();
}

bool Socket::IsClosed() const {
  pollfd one{.fd = descriptor_, .events = POLLRDHUP, .revents = 0};
  return descriptor_ >= 0 && poll(&one, 1, 0) > 0;
}

Status Socket::Write(const Slices& slices, Moment deadline) {
  if (!tls_) return WritePlain(slices, deadline);
  const bool one_record = TotalSize(slices) <= kTlsRecordBytes;
  Status written = WriteEncrypted(one_record ? Slices{Flatten(slices)} : slices, deadline);
  if (written) return written;
  // A server that refused our certificate has said so before it closed.
  std::byte next{};
  const auto said = tls_->Read({&next, 1});
  if (!said && said.error().code == ErrorCode::kDenied) return std::unexpected(said.error());
  return written;
}

Status Socket::WriteEncrypted(const Slices& slices, Moment deadline) {
  std::size_t room = kTlsChunkBytes;
  for (const auto& slice : slices) {
    for (Bytes left = slice.bytes(); !left.empty();) {
      const std::size_t size = std::min(left.size(), room);
      KRONIKA_TRY(tls_->Write(left.first(size)));
      left = left.subspan(size);
      room -= size;
      if (room > 0) continue;
      KRONIKA_TRY(WritePlain({tls_->TakeOutput()}, deadline));
      room = kTlsChunkBytes;
    }
  }
  return WritePlain({tls_->TakeOutput()}, deadline);
}

Status Socket::WritePlain(const Slices& slices, Moment deadline) {
  std::vector<iovec> parts;
  for (const auto& slice : slices) {
    if (!slice.empty()) parts.push_back({const_cast<std::byte*>(slice.data()), slice.size()});
  }
  for (std::size_t first = 0; first < parts.size();) {
    msghdr message{};
    message.msg_iov = &parts[first];
    message.msg_iovlen = std::min<std::size_t>(parts.size() - first, 64);
    const ssize_t sent = sendmsg(descriptor_, &message, MSG_NOSIGNAL);
    if (sent < 0) {
      if (errno == EINTR) continue;
      if (errno != EAGAIN) return SystemFailure(ErrorCode::kIo, "the connection was lost", errno);
      KRONIKA_TRY(Await(POLLOUT, deadline));
      continue;
    }
    auto left = static_cast<std::size_t>(sent);
    while (first < parts.size() && left >= parts[first].iov_len) left -= parts[first++].iov_len;
    if (left > 0) {
      parts[first].iov_base = static_cast<std::byte*>(parts[first].iov_base) + left;
      parts[first].iov_len -= left;
    }
  }
  return {};
}

Result<std::size_t> Socket::ReadPlain(MutableBytes to) const {
  const ssize_t got = recv(descriptor_, to.data(), to.size(), 0);
  if (got > 0) return static_cast<std::size_t>(got);
  if (got == 0) return Fail(ErrorCode::kIo, "the broker closed the connection");
  if (errno == EAGAIN || errno == EINTR) return 0;
  return SystemFailure(ErrorCode::kIo, "the connection was lost", errno);
}

Result<std::size_t> Socket::ReadSome(MutableBytes to, Moment deadline) {
  for (;;) {
    auto got = tls_ ? tls_->Read(to) : ReadPlain(to);
    if (!got || *got > 0) return got;
    KRONIKA_TRY(Await(POLLIN, deadline));
  }
}

Status Socket::Read(MutableBytes to, Moment deadline) {
  while (!to.empty()) {
    KRONIKA_ASSIGN(const auto got, ReadSome(to, deadline));
    to = to.subspan(got);
  }
  return {};
}

std::vector<std::size_t> AwaitReadable(std::span<const int> descriptors, Moment deadline) {
  std::vector<pollfd> all;
  for (const int each : descriptors) all.push_back({.fd = each, .events = POLLIN, .revents = 0});
  std::vector<std::size_t> out;
  if (poll(all.data(), all.size(), TimeoutOf(deadline)) <= 0) return out;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].revents != 0) out.push_back(i);
  }
  return out;
}

}  // namespace kronika::client
