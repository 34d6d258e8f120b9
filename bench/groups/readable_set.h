// ReadableSet: which of many descriptors can be read. Its cost grows only with those that can.
//
// A poll() of 10,000 sockets takes milliseconds, so a client that called it would measure itself.
#pragma once

#include <cstddef>
#include <vector>

#include "base/descriptor.h"
#include "base/result.h"
#include "client/net/clock.h"

namespace kronika::bench {

class ReadableSet {
 public:
  // `descriptor` stays open as long as the set is used; Await names it by `index`.
  Status Add(int descriptor, std::size_t index);
  // Waits until one can be read or `deadline` passes; the indexes of some that can.
  std::vector<std::size_t> Await(client::Moment deadline) const;

 private:
  Descriptor epoll_;
};

}  // namespace kronika::bench
