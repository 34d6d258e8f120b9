// ByteStream: one connected stream of bytes, as the protocol above it sees it. Real: socket_stream;
// in tests and the simulator: fakes.
//
// Calls are made from the loop; answers come later, never from inside a call. At most one Receive
// and one Send are outstanding.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "base/buffer.h"

namespace kronika {

class ByteStream {
 public:
  virtual ~ByteStream() = default;
  // Reads at least one byte into `into`; the answer says how many.
  virtual void Receive(MutableBytes into) = 0;
  // About how many bytes a Receive would get now; 0 where that is not known.
  virtual std::size_t Arrived() { return 0; }
  // Whether the other end is known to have closed the stream. Its last bytes may still be unread.
  virtual bool HasHungUp() { return false; }
  // Writes all pieces, in order. They stay valid until the answer, or until Close().
  virtual void Send(std::span<const Bytes> pieces) = 0;
  // Ends the stream; nothing is answered afterwards. `reason` is for people.
  virtual void Close(std::string reason) = 0;
};

}  // namespace kronika
