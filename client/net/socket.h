// Socket: one blocking TCP connection with a deadline on every call. The only file of the client
// that knows the operating system's sockets.
//
// One thread at a time. After an error the socket is of no more use; a call on it fails again.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/net/host_port.h"
#include "base/result.h"
#include "client/net/clock.h"

namespace kronika::client {

class TlsClient;
class TlsChannel;

class Socket {
 public:
  // Every address of the name is tried in turn. kUnavailable names the address and the cause;
  // kTimedOut.
  static Result<Socket> Connect(const HostPort& address, Moment deadline);

  Socket();  // not connected
  Socket(Socket&& other) noexcept;
  Socket& operator=(Socket&& other) noexcept;
  ~Socket();

  // Encrypts all that follows; the server's certificate must name `host`. kDenied: one side refuses
  // the other, which with TLS 1.3 only the first Read() may tell. kIo, kTimedOut. If the server
  // `is_local`, any name of this machine will do.
  Status StartTls(const TlsClient& tls, const std::string& host, Moment deadline,
                  bool is_local = false);
  // All of it. kIo: the other side went away; kTimedOut.
  Status Write(const Slices& slices, Moment deadline);
  // Exactly to.size() bytes. kIo, kTimedOut.
  Status Read(MutableBytes to, Moment deadline);
  // At least one byte, and as many as have arrived; returns how many. kIo, kTimedOut.
  Result<std::size_t> ReadSome(MutableBytes to, Moment deadline);
  int descriptor() const { return descriptor_; }
  // Decrypted bytes wait for Read(); the descriptor does not show them.
  bool has_input() const;
  // The other side has closed the connection, or it broke. Does not wait.
  bool IsClosed() const;

 private:
  explicit Socket(int descriptor);
  Status Await(short events, Moment deadline) const;
  Status WritePlain(const Slices& slices, Moment deadline);
  Status WriteEncrypted(const Slices& slices, Moment deadline);
  Result<std::size_t> ReadPlain(MutableBytes to) const;  // 0: nothing has arrived
  int descriptor_ = -1;
  std::unique_ptr<TlsChannel> tls_;
};

// Waits until one of `descriptors` can be read or `deadline` passes; the indexes of those that can.
std::vector<std::size_t> AwaitReadable(std::span<const int> descriptors, Moment deadline);

}  // namespace kronika::client
