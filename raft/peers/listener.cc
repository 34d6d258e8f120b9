#include "raft/peers/listener.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>

namespace kronika::raft {
namespace {

constexpr std::chrono::milliseconds kPause{100};

bool HungUp(const Descriptor& connected) {
  pollfd one{.fd = connected.get(), .events = POLLRDHUP, .revents = 0};
  return poll(&one, 1, 0) > 0;
}

}  // namespace

Result<std::unique_ptr<PeerListener>> PeerListener::Start(const std::string& address, Taker take) {
  KRONIKA_ASSIGN(auto sockets, ListenAt(address));
  Descriptor end(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!end.valid())
    return Fail(ErrorCode::kIo, "out of file descriptors; raise the open file limit");
  return std::unique_ptr<PeerListener>(
      new PeerListener(std::move(sockets), std::move(end), std::move(take)));
}

PeerListener::PeerListener(std::vector<Descriptor> sockets, Descriptor end, Taker take)
    : sockets_(std::move(sockets)), end_(std::move(end)), take_(std::move(take)) {
  thread_.Submit([this] { Run(); });
}

PeerListener::~PeerListener() {
  const std::uint64_t one = 1;
  (void)!::write(end_.get(), &one, sizeof one);
}

bool PeerListener::EndsWithin(std::chrono::milliseconds pause) const {
  pollfd end{.fd = end_.get(), .events = POLLIN, .revents = 0};
  return poll(&end, 1, static_cast<int>(pause.count())) > 0;
}

void PeerListener::Run() {
  std::vector<pollfd> watched{{.fd = end_.get(), .events = POLLIN, .revents = 0}};
  for (const auto& socket : sockets_)
    watched.push_back({.fd = socket.get(), .events = POLLIN, .revents = 0});
  while (!EndsWithin(std::chrono::milliseconds(0))) {
    if (poll(watched.data(), watched.size(), -1) <= 0) continue;
    for (std::size_t i = 0; i < sockets_.size(); ++i) {
      if (watched[i + 1].revents != 0) Accept(sockets_[i]);
    }
  }
}

void PeerListener::Accept(const Descriptor& socket) {
  Descriptor connected(accept4(socket.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!connected.valid()) {
    // Whatever it is, it may pass: the callers go on waiting in the kernel.
    const bool nobody = errno == EAGAIN || errno == ECONNABORTED || errno == EINTR;
    if (!nobody) (void)EndsWithin(kPause);
    return;
  }
  if (HungUp(connected)) return;
  Prepare(connected);
  take_(std::move(connected));
}

}  // namespace kronika::raft
