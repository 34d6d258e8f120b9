// See moved_connections.h.
#include "broker/net/moved_connections.h"

#include <utility>

#include "broker/net/client_socket.h"

namespace kronika::broker::net {

// One connection on this loop. Only its owner's message destroys it, never one of its own calls.
class MovedConnections::Guest final : public ClientSocket {
 public:
  Guest(const Place& place, Stats& stats, Origin origin)
      : ClientSocket(origin.peer), place_(place), stats_(stats), origin_(std::move(origin)) {
    connection_ =
        std::make_shared<Connection>(origin_.limits, origin_.peer, this, &place.sink, place.memory);
    connection_->MeasureInto(&place.times);
    connection_->ScheduleBy(&place.scheduler);
    connection_->OnMove([this](FrameReader reader) { Return(std::move(reader)); });
  }
  ~Guest() override {
    Detach();
    DropSocket();
  }
  Guest(const Guest&) = delete;
  Guest& operator=(const Guest&) = delete;

  void Take(MovingStream stream) {
    if (connection_->closed()) return;  // while the stream was on its way
    ++stats_.moves;
    ++stats_.streams;
    socket_.emplace(
        place_.sockets, std::move(stream.socket),
        SocketStream::Events{.received = [this](std::size_t count) { OnReceived(count); },
                             .sent = [this](std::size_t count) { OnSent(count); },
                             .lost = [this] { End({}); },
                             .sent_part = [this] { OnSent(0); }});
    last_active_ = loop().Now();
    CloseIfIdle();
    connection_->Resume(std::move(stream.reader));
  }

  void Detach() {
    loop().Cancel(idle_timer_);
    connection_->OnLost();
  }

  void Close(std::string reason) override {
    End({std::move(reason), connection_->saw_malformed_frame()});
  }

 private:
  Loop& loop() const { return place_.sockets.loop; }

  void OnReceived(std::size_t count) {
    stats_.bytes_in += count;
    last_active_ = loop().Now();
    connection_->OnReceived(count);
  }

  // 0: only a part has left.
  void OnSent(std::size_t count) {
    stats_.bytes_out += count;
    last_active_ = loop().Now();
    count > 0 ? connection_->OnSent() : connection_->OnSentPart();
  }

  void CloseIfIdle() {
    if (connection_->paused()) last_active_ = loop().Now();
    const Instant deadline = last_active_ + origin_.idle_max;
    if (deadline <= loop().Now()) return End({.reason = std::string(kIdleReason)});
    idle_timer_ = loop().RunAt(deadline, [this] { CloseIfIdle(); });
  }

  void Return(FrameReader reader) {
    loop().Cancel(idle_timer_);
    place_.main.Send([weak = origin_.owner,
                      stream = MovingStream{socket_->Release(), std::move(reader)}]() mutable {
      if (const auto owner = weak.lock()) owner->OnReturned(std::move(stream));
    });
    DropSocket();
  }

  void End(ConnectionEnd end) {
    Detach();
    DropSocket();
    place_.main.Send([weak = origin_.owner, end = std::move(end)] {
      if (const auto owner = weak.lock()) owner->OnEnded(end);
    });
  }

  void DropSocket() {
    if (socket_) --stats_.streams;
    socket_.reset();
  }

  const Place& place_;
  Stats& stats_;
  const Origin origin_;
  Instant last_active_;
  TimerId idle_timer_;
};

MovedConnections::~MovedConnections() = default;

void MovedConnections::Take(Origin origin, MovingStream stream) {
  std::shared_ptr<Guest>& guest = guests_[origin.peer.id];
  if (!guest) guest = std::make_shared<Guest>(place_, stats_, std::move(origin));
  guest->Take(std::move(stream));
}

void MovedConnections::Detach(std::uint64_t id) {
  if (const auto found = guests_.find(id); found != guests_.end()) found->second->Detach();
}

void MovedConnections::Close(std::uint64_t id) {
  guests_.erase(id);
}

}  // namespace kronika::broker::net
