// See zookeeper_session.h.
#include "cmd/kronika/image/zookeeper_session.h"

#include <dlfcn.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>
#include <zookeeper/zookeeper.h>

#include <algorithm>
#include <tuple>

#include "base/net/host_addresses.h"
#include "base/net/host_port.h"
#include "config/parts.h"

namespace kronika::cmd::container {
namespace {

constexpr client::Milliseconds kConnectTimeout{1'000}, kResponseTimeout{5'000};
constexpr int kSessionTimeoutMs = 6'000;

void* ZooKeeperLibrary() {
  static void* const kLibrary = ::dlopen("libzookeeper_st.so.2", RTLD_NOW | RTLD_LOCAL);
  return kLibrary;
}

#define KRONIKA_ZOO(name) (*reinterpret_cast<decltype(&(name))>(::dlsym(ZooKeeperLibrary(), #name)))

// Filled by the library's callbacks.
struct ZooKeeperReply {
  std::optional<int> code;
  std::vector<std::string> texts;
};

ZooKeeperReply& CompleteReply(const void* context, int code) {
  auto& reply = *static_cast<ZooKeeperReply*>(const_cast<void*>(context));
  reply.code = code;
  return reply;
}

}  // namespace

struct ZooKeeperSession::Connection {
  // Drives the library until the call that returned `code` has its reply.
  Status Await(int code, std::string_view what, int tolerated) {
    const int read = KRONIKA_ZOO(ZOOKEEPER_READ), write = KRONIKA_ZOO(ZOOKEEPER_WRITE);
    const client::Moment deadline = client::Now() + kResponseTimeout;
    reply = {};
    // A request is already sent. Asked first, the library would blame our pause on the server.
    for (bool ask = socket < 0; (code == ZOK || code == ZNOTHING) && !reply.code; ask = true) {
      int interest = 0;
      timeval unused{};
      if (ask) code = KRONIKA_ZOO(zookeeper_interest)(handle.get(), &socket, &interest, &unused);
      if (code != ZOK) break;
      const bool writes = (interest & write) != 0;
      pollfd wait{.fd = socket, .events = static_cast<short>(writes ? POLLOUT : POLLIN)};
      const auto timeout = writes ? kConnectTimeout : client::Left(deadline);
      code = ::poll(&wait, 1, static_cast<int>(timeout.count())) == 0
                 ? ZOPERATIONTIMEOUT
                 : KRONIKA_ZOO(zookeeper_process)(handle.get(), writes ? write : read);
    }
    code = reply.code.value_or(code);
    if (code == ZOK || code == tolerated) return {};
    return Fail(ErrorCode::kUnavailable, fmt::format("{}: {}", what, KRONIKA_ZOO(zerror)(code)));
  }

  int socket = -1;
  ZooKeeperReply reply;  // outlives the handle, whose end completes an unanswered request
  std::unique_ptr<zhandle_t, int (*)(zhandle_t*)> handle{nullptr, KRONIKA_ZOO(zookeeper_close)};
};

Result<ZooKeeperSession> ZooKeeperSession::Open(std::string_view servers) {
  if (ZooKeeperLibrary() == nullptr)
    return Fail(ErrorCode::kUnavailable, "its library is missing; install libzookeeper-st2");
  const auto on_event = [](zhandle_t* /*handle*/, int /*type*/, int state, const char* /*path*/,
                           void* context) {
    if (state == KRONIKA_ZOO(ZOO_CONNECTED_STATE)) CompleteReply(context, ZOK);
  };
  std::string why = "no server is listed";
  for (const std::string_view server : config::PartsOf(servers)) {
    const bool has_port = server.contains(':') && !server.ends_with(']');
    const auto named = HostPort::Parse(fmt::format("{}{}", server, has_port ? "" : ":2181"));
    why = fmt::format("{}: {}", server, named ? "the host name is unknown" : named.error().text);
    if (!named) continue;
    for (const std::string& address : AddressesOf(named->host)) {
      const auto made = std::make_shared<Connection>();
      made->handle.reset(KRONIKA_ZOO(zookeeper_init2)(
          fmt::format("{}:{}", address, named->port).c_str(), on_event, kSessionTimeoutMs, nullptr,
          &made->reply, 0, [](const char* /*log_line*/) {}));
      const Status granted = made->Await(made->handle ? ZOK : ZSYSTEMERROR, server, ZOK);
      if (granted) return ZooKeeperSession(made);
      why = granted.error().text + "; it is down or still starting, or needs TLS or a login";
    }
  }
  return Fail(ErrorCode::kUnavailable, why);
}

Status ZooKeeperSession::Create(const std::string& path, std::string_view data, ZnodeKind kind) {
  const auto done = [](int code, const char* /*path*/, const void* context) {
    CompleteReply(context, code);
  };
  const int sent = KRONIKA_ZOO(zoo_acreate)(
      connection_->handle.get(), path.c_str(), data.data(), static_cast<int>(data.size()),
      &KRONIKA_ZOO(ZOO_OPEN_ACL_UNSAFE), static_cast<int>(kind), done, &connection_->reply);
  return connection_->Await(sent, path, ZNODEEXISTS);
}

Result<std::optional<std::string>> ZooKeeperSession::GetData(const std::string& path) {
  const auto done = [](int code, const char* data, int size, const Stat* /*stat*/,
                       const void* context) {
    ZooKeeperReply& reply = CompleteReply(context, code);
    if (code == ZOK) reply.texts.emplace_back(data, data + std::max(size, 0));
  };
  ZooKeeperReply& reply = connection_->reply;
  const int sent = KRONIKA_ZOO(zoo_aget)(connection_->handle.get(), path.c_str(), 0, done, &reply);
  KRONIKA_TRY(connection_->Await(sent, path, ZNONODE));
  if (reply.texts.empty()) return std::nullopt;
  return std::move(reply.texts.front());
}

Result<std::vector<std::string>> ZooKeeperSession::GetChildren(const std::string& path) {
  const auto done = [](int code, const String_vector* names, const void* context) {
    ZooKeeperReply& reply = CompleteReply(context, code);
    if (code == ZOK) reply.texts.assign(names->data, names->data + names->count);
  };
  ZooKeeperReply& reply = connection_->reply;
  const int sent =
      KRONIKA_ZOO(zoo_aget_children)(connection_->handle.get(), path.c_str(), 0, done, &reply);
  KRONIKA_TRY(connection_->Await(sent, path, ZNONODE));
  return std::move(reply.texts);
}

client::Milliseconds ZooKeeperSession::timeout() const {
  return client::Milliseconds(KRONIKA_ZOO(zoo_recv_timeout)(connection_->handle.get()));
}

void ZooKeeperSession::Detach() {
  ::close(connection_->socket);
  std::ignore = connection_->handle.release();
}

#undef KRONIKA_ZOO

}  // namespace kronika::cmd::container
