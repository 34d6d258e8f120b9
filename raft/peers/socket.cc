// Names, sockets and their options; see socket.h.
#include "raft/peers/socket.h"

#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>
#include <mutex>
#include <system_error>
#include <thread>

#include "base/net/host_port.h"

namespace kronika::raft {
namespace {

using Clock = std::chrono::steady_clock;
using Addresses = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

constexpr int kBacklog = 128;
constexpr int kAskIdleAfterSeconds = 2;  // and again as often

Result<Addresses> Resolve(const std::string& address, int flags) {
  KRONIKA_ASSIGN(const auto parsed, HostPort::Parse(address));
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_family = AF_UNSPEC;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  const std::string port = std::to_string(parsed.port);
  const int code = getaddrinfo(parsed.host.c_str(), port.c_str(), &hints, &found);
  if (code == 0) return Addresses(found, &freeaddrinfo);
  const bool later = code == EAI_AGAIN;
  return Fail(ErrorCode::kNotFound,
              fmt::format("{} '{}' ({})", later ? "temporary DNS failure for" : "unknown host",
                          parsed.host, gai_strerror(code)));
}

void Set(const Descriptor& socket, int level, int option, int value) {
  // A kernel without the option has the behaviour without it.
  (void)setsockopt(socket.get(), level, option, &value, sizeof value);
}

int ListenError(const Descriptor& socket, const addrinfo& address) {
  if (!socket.valid()) return errno;
  Set(socket, SOL_SOCKET, SO_REUSEADDR, 1);
  if (address.ai_family == AF_INET6) Set(socket, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  const bool listens = bind(socket.get(), address.ai_addr, address.ai_addrlen) == 0 &&
                       listen(socket.get(), kBacklog) == 0;
  return listens ? 0 : errno;
}

// A name that /etc/hosts lists twice resolves to the same address twice.
bool IsRepeatedAddress(const addrinfo* first, const addrinfo& address) {
  for (const addrinfo* each = first; each != &address; each = each->ai_next) {
    if (each->ai_addrlen == address.ai_addrlen &&
        std::memcmp(each->ai_addr, address.ai_addr, address.ai_addrlen) == 0)
      return true;
  }
  return false;
}

// 0 when it is connected.
int ConnectError(const Descriptor& socket, const addrinfo& address, Clock::time_point deadline) {
  if (!socket.valid()) return errno;
  if (connect(socket.get(), address.ai_addr, address.ai_addrlen) == 0) return 0;
  if (errno != EINPROGRESS) return errno;
  for (;;) {
    const auto left =
        std::chrono::duration_cast<std::chrono::milliseconds>(deadline - Clock::now()).count();
    pollfd one{.fd = socket.get(), .events = POLLOUT, .revents = 0};
    const int ready = poll(&one, 1, static_cast<int>(std::max<std::int64_t>(left, 0)));
    if (ready == 0) return ETIMEDOUT;
    if (ready > 0) break;
    if (errno != EINTR) return errno;
  }
  int error = 0;
  socklen_t size = sizeof error;
  getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  return error;
}

std::string Reason(int error) {
  switch (error) {
    case ECONNREFUSED:
      return "connection refused";
    case EHOSTUNREACH:
    case ENETUNREACH:
      return "no route to host";
    case ETIMEDOUT:
      return "connection timed out";
    default:
      return std::strerror(error);
  }
}

bool IsLocal(const sockaddr_storage& address) {
  if (address.ss_family == AF_INET) {
    const auto& in = reinterpret_cast<const sockaddr_in&>(address);
    return ntohl(in.sin_addr.s_addr) >> 24 == 127;
  }
  return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6&>(address).sin6_addr);
}

}  // namespace

Result<std::vector<Descriptor>> ListenAt(const std::string& address) {
  KRONIKA_ASSIGN(auto found, Resolve(address, AI_PASSIVE));
  std::vector<Descriptor> out;
  int error = 0;
  for (const addrinfo* each = found.get(); each != nullptr; each = each->ai_next) {
    if (IsRepeatedAddress(found.get(), *each)) continue;
    Descriptor made(socket(each->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int failed = ListenError(made, *each);
    if (failed == 0) out.push_back(std::move(made));
    if (error != EADDRINUSE) error = failed != 0 ? failed : error;
  }
  // A name may have an address of a family that this machine does not speak.
  if (!out.empty() && error != EADDRINUSE) return out;
  if (error == EADDRINUSE) return Fail(ErrorCode::kAlreadyExists, "the port is in use");
  if (error == EADDRNOTAVAIL)
    return Fail(ErrorCode::kInvalidArgument, "this is not an address of this machine");
  return Fail(ErrorCode::kIo, std::strerror(error));
}

bool OnlyThisMachine(const std::vector<Descriptor>& listening) {
  return std::ranges::all_of(listening, [](const Descriptor& socket) {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size);
    return IsLocal(address);
  });
}

Result<Descriptor> ConnectTo(const std::string& address, std::chrono::milliseconds patience) {
  KRONIKA_ASSIGN(auto found, Resolve(address, 0));
  const auto deadline = Clock::now() + patience;
  int left = 0;
  for (const addrinfo* each = found.get(); each != nullptr; each = each->ai_next) ++left;
  int error = 0;
  for (const addrinfo* each = found.get(); each != nullptr; each = each->ai_next) {
    Descriptor made(socket(each->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    // One that is silent leaves the others their share.
    const auto now = Clock::now();
    error = ConnectError(made, *each, now + (deadline - now) / left--);
    if (error != 0) continue;
    Prepare(made);
    return made;
  }
  return Fail(ErrorCode::kUnavailable, Reason(error));
}

// The threads reach the loop through it, as long as there is one.
struct Dialler::Gate {
  std::mutex mutex;
  Loop* loop = nullptr;
};

Dialler::Dialler(Loop& loop) : gate_(std::make_shared<Gate>()) {
  gate_->loop = &loop;
}

Dialler::~Dialler() {
  std::lock_guard lock(gate_->mutex);
  gate_->loop = nullptr;
}

void Dialler::Connect(std::string address, std::chrono::milliseconds patience,
                      std::function<void(Result<Descriptor>)> done) {
  auto answer = [gate = gate_, done = std::move(done)](Result<Descriptor> connected) {
    std::lock_guard lock(gate->mutex);
    if (!gate->loop) return;
    gate->loop->Post([gate, done, connected = std::move(connected)]() mutable {
      // Only the loop's thread ends the dialler.
      if (gate->loop) done(std::move(connected));
    });
  };
  try {
    std::thread([address = std::move(address), patience, answer] {
      answer(ConnectTo(address, patience));
    }).detach();
  } catch (const std::system_error& error) {
    answer(Fail(ErrorCode::kUnavailable,
                std::string("cannot start a thread to connect: ") + error.what()));
  }
}

std::string CallerOf(const Descriptor& connected) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  std::array<char, NI_MAXHOST> host{};
  const auto* at = reinterpret_cast<const sockaddr*>(&address);
  const bool known =
      getpeername(connected.get(), reinterpret_cast<sockaddr*>(&address), &size) == 0 &&
      getnameinfo(at, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) == 0;
  return known ? host.data() : kUnknownCaller;
}

void Prepare(const Descriptor& connected) {
  Set(connected, IPPROTO_TCP, TCP_NODELAY, 1);
  Set(connected, SOL_SOCKET, SO_KEEPALIVE, 1);
  Set(connected, IPPROTO_TCP, TCP_KEEPIDLE, kAskIdleAfterSeconds);
  Set(connected, IPPROTO_TCP, TCP_KEEPINTVL, kAskIdleAfterSeconds);
  Set(connected, IPPROTO_TCP, TCP_KEEPCNT, static_cast<int>(kSilenceMax.count()) / 2);
  Set(connected, IPPROTO_TCP, TCP_USER_TIMEOUT,
      static_cast<int>(std::chrono::milliseconds(kSilenceMax).count()));
}

}  // namespace kronika::raft
