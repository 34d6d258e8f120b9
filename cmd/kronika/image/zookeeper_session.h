// A session with ZooKeeper, with the three requests that zookeeper_claim.h needs.
//
// One thread; blocks. There is no TLS, no login and no ping: the session lasts while the caller
// keeps sending requests. After an error it is only to be dropped.
// Source: zookeeper.jute of Apache ZooKeeper; these requests are unchanged since 3.4.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/net/socket.h"

namespace kronika::cmd::container {

enum class ZnodeKind : std::int32_t { kPersistent = 0, kEphemeral = 1 };

class ZooKeeperSession {
 public:
  // `servers` is HOST[:PORT],...; the first that grants a session is used.
  static Result<ZooKeeperSession> Open(std::string_view servers);

  // Succeeds also if the node exists, which then keeps its data.
  Status Create(std::string_view path, std::string_view data, ZnodeKind kind);
  // None if the node does not exist.
  Result<std::optional<std::string>> GetData(std::string_view path);
  // Empty if the node does not exist.
  Result<std::vector<std::string>> GetChildren(std::string_view path);
  // As the server has set it.
  client::Milliseconds timeout() const { return timeout_; }

 private:
  Status Connect(const HostPort& server);
  Result<std::string> Exchange(std::string_view request);
  // The response's body; none if the server answers with the error `tolerated`.
  Result<std::optional<std::string>> Call(std::int32_t opcode, std::string_view path,
                                          std::string_view rest, std::int32_t tolerated);

  client::Socket socket_;
  client::Milliseconds timeout_{};
  std::uint32_t xid_ = 0;
};

}  // namespace kronika::cmd::container
