#include "raft/peers/grpc_connections.h"

#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace kronika::raft {

GrpcConnections::~GrpcConnections() {
  for (const auto& [number, relay] : std::exchange(relays_, {})) relay->Close();
  streams_.clear();
}

Status GrpcConnections::Serve(BrokerId certified) {
  if (streams_.contains(certified)) return {};
  KRONIKA_ASSIGN(streams_[certified], GrpcStreams::Start(place_.loop, events_, limits_, certified));
  return {};
}

Status GrpcConnections::Accept(PeerConnection connected) {
  const BrokerId certified = connected.certified;
  KRONIKA_TRY(Serve(certified));
  KRONIKA_ASSIGN(auto socket,
                 Decrypt(std::move(connected), std::make_shared<std::weak_ptr<PeerStream>>()));
  streams_[certified]->Accept(std::move(socket));
  return {};
}

Result<PeerStreamPtr> GrpcConnections::Dial(PeerConnection connected,
                                            const std::string& authority) {
  const BrokerId certified = connected.certified;
  KRONIKA_TRY(Serve(certified));
  const auto dialled = std::make_shared<std::weak_ptr<PeerStream>>();
  KRONIKA_ASSIGN(auto socket, Decrypt(std::move(connected), dialled));
  PeerStreamPtr stream = streams_[certified]->Dial(std::move(socket), authority);
  *dialled = stream;
  return stream;
}

Result<Descriptor> GrpcConnections::Decrypt(PeerConnection connected,
                                            std::shared_ptr<std::weak_ptr<PeerStream>> dialled) {
  if (!connected.session) return std::move(connected.socket);
  int pair[2] = {};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0)
    return Fail(ErrorCode::kIo,
                std::string("cannot create a socket pair for gRPC: ") + std::strerror(errno));
  const std::uint64_t number = ++last_relay_;
  auto ended = [this, number, dialled = std::move(dialled)](std::string tls_failure) {
    if (const PeerStreamPtr stream = dialled->lock()) stream->tls_failure = std::move(tls_failure);
    relays_.erase(number);
  };
  relays_[number] = std::make_shared<TlsRelay>(place_, std::move(connected), Descriptor(pair[0]),
                                               std::move(ended));
  relays_[number]->Start();
  return Descriptor(pair[1]);
}

std::size_t GrpcConnections::CloseDistrusted(const PeerTls& tls) {
  const auto distrusted = [&tls](const auto& entry) {
    return !tls.StillTrusts(entry.second->checked_by());
  };
  for (const auto& entry : relays_) {
    if (distrusted(entry)) entry.second->Close();
  }
  return std::erase_if(relays_, distrusted);
}

}  // namespace kronika::raft
