// A session with ZooKeeper, with the three requests that zookeeper_claim.h needs. It is ZooKeeper's
// single-threaded C library, loaded on first use.
//
// One thread; blocks. There is no TLS and no login: the session lasts while the caller keeps
// sending requests. After an error it is only to be dropped.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "client/net/clock.h"

namespace kronika::cmd::container {

enum class ZnodeKind : std::int32_t { kPersistent = 0, kEphemeral = 1 };

class ZooKeeperSession {
 public:
  // `servers` is HOST[:PORT],...; the first that grants a session is used.
  static Result<ZooKeeperSession> Open(std::string_view servers);

  // Succeeds also if the node exists, which then keeps its data.
  Status Create(const std::string& path, std::string_view data, ZnodeKind kind);
  // None if the node does not exist.
  Result<std::optional<std::string>> GetData(const std::string& path);
  // Empty if the node does not exist.
  Result<std::vector<std::string>> GetChildren(const std::string& path);
  // As the server has set it.
  client::Milliseconds timeout() const;
  // After a fork: leaves the session to the other process. Otherwise its end here would end it.
  void Detach();

 private:
  struct Connection;
  explicit ZooKeeperSession(std::shared_ptr<Connection> open) : connection_(std::move(open)) {}

  std::shared_ptr<Connection> connection_;
};

}  // namespace kronika::cmd::container
