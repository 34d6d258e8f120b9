#include "bench/groups/readable_set.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <span>
#include <system_error>

namespace kronika::bench {
namespace {

constexpr int kEventsAtOnce = 256;

}  // namespace

Status ReadableSet::Add(int descriptor, std::size_t index) {
  if (!epoll_.valid()) epoll_ = Descriptor(epoll_create1(EPOLL_CLOEXEC));
  epoll_event event{.events = EPOLLIN, .data = {.u64 = index}};
  if (epoll_.valid() && epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, descriptor, &event) == 0) return {};
  return Fail(ErrorCode::kIo,
              "cannot watch a connection: " + std::generic_category().message(errno));
}

std::vector<std::size_t> ReadableSet::Await(client::Moment deadline) const {
  std::array<epoll_event, kEventsAtOnce> events{};
  const int count = epoll_wait(epoll_.get(), events.data(), kEventsAtOnce,
                               static_cast<int>(client::Left(deadline).count()));
  std::vector<std::size_t> indexes;
  for (const epoll_event& event : std::span(events).first(std::size_t(std::max(count, 0)))) {
    indexes.push_back(std::size_t{event.data.u64});
  }
  return indexes;
}

}  // namespace kronika::bench
