// Delivery, breaking and cuts of the clients' connections; see cluster_wire.h.
#include "tests/sim/brokers/cluster_wire.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"

namespace kronika::sim {

using std::chrono::microseconds;

namespace {

constexpr Duration kLatencyMin = microseconds(20);
constexpr Duration kLatencyMax = microseconds(1000);

Slice WithSizeField(const Slices& frame) {
  const std::size_t size = TotalSize(frame);
  Slice out = Slice::Allocate(size + 4);
  std::byte* at = out.mutable_bytes().data();
  StoreBe(at, static_cast<std::int32_t>(size));
  at += 4;
  for (const auto& slice : frame) {
    std::memcpy(at, slice.data(), slice.size());
    at += slice.size();
  }
  return out;
}

auto MakeMemory(SimLoop& loop, Log* log) {
  return std::make_shared<broker::net::RequestMemory>(&loop, log,
                                                      broker::net::RequestMemoryOptions{});
}

}  // namespace

SimWire::SimWire(SimWires& wires, BrokerId broker, Client client)
    : wires_(wires), broker_(broker), client_(std::move(client)) {}

Instant SimWire::Arrival(Instant& last) {
  last = std::max(last, wires_.clients_.Now() + wires_.Latency());
  return last;
}

// Bytes reach a network loop also while the main loop is paused.
SimLoop& SimWire::ArrivalLoop() const {
  return port_->network_ports_.empty() ? *loop_ : wires_.clients_;
}

SimLoop& SimWire::StreamLoop() const {
  return is_moved_ ? *port_->network_ports_[position_].loop : *loop_;
}

void SimWire::Lose() {
  if (port_->network_ports_.empty()) return connection_->OnLost();
  loop_->Post([self = shared_from_this()] {
    if (!self->connection_) return;
    if (self->moved_) {
      self->port_->network_.EndsOf(self->position_).first->Send([self] {
        if (self->moved_) self->moved_->OnLost();
      });
    }
    self->connection_->OnLost();
  });
}

void SimWire::MoveToNetworkLoop(FrameReader reader) {
  position_ = port_->logins_.OnMove(connection_->peer());
  if (!moved_) {
    broker::net::Peer peer = connection_->peer();
    peer.close = nullptr;  // so that it is bound to the new connection
    moved_ = std::make_shared<broker::net::Connection>(
        broker::net::ConnectionLimits{}, std::move(peer), this, &port_->network_.SinkOf(position_),
        port_->network_ports_[position_].memory);
    moved_->OnMove([this](FrameReader rest) { MoveToMainLoop(std::move(rest)); });
  }
  port_->network_.EndsOf(position_).first->Send(
      [self = shared_from_this(), reader = std::move(reader)]() mutable {
        self->is_moved_ = true;
        if (self->moved_) self->moved_->Resume(std::move(reader));
      });
}

void SimWire::MoveToMainLoop(FrameReader reader) {
  port_->network_.EndsOf(position_).second->Send(
      [self = shared_from_this(), reader = std::move(reader)]() mutable {
        self->is_moved_ = false;
        if (self->connection_) self->connection_->Resume(std::move(reader));
      });
}

void SimWire::Send(const Slices& frame) {
  if (broken_ || !loop_) return;
  ArrivalLoop().RunAt(
      Arrival(last_to_broker_),
      [self = shared_from_this(), bytes = WithSizeField(frame)] { self->OnArrived(bytes); });
}

void SimWire::OnArrived(const Slice& bytes) {
  if (broken_) return;
  if (wires_.IsCut(broker_)) {
    broken_ = true;  // nothing behind a gap; the client finds out by itself
    return Lose();
  }
  wires_.CountDelivered(broker_, bytes.bytes());
  inbox_.append(bytes.text());
  Feed();
}

void SimWire::Feed() {
  if (feeding_ || inbox_.empty() || into_.empty()) return;
  feeding_ = true;
  StreamLoop().Post([self = shared_from_this()] {
    self->feeding_ = false;
    if (self->broken_) return;
    const MutableBytes into = std::exchange(self->into_, {});
    const std::size_t count = std::min(into.size(), self->inbox_.size());
    std::memcpy(into.data(), self->inbox_.data(), count);
    self->inbox_.erase(0, count);
    self->StreamOwner().OnReceived(count);
  });
}

void SimWire::Receive(MutableBytes into) {
  into_ = into;
  Feed();
}

void SimWire::Send(std::span<const Bytes> pieces) {
  std::size_t size = 0;
  for (const auto& piece : pieces) size += piece.size();
  Slice bytes = Slice::Allocate(size);
  std::byte* at = bytes.mutable_bytes().data();
  for (const auto& piece : pieces) {
    std::memcpy(at, piece.data(), piece.size());
    at += piece.size();
  }
  wires_.clients_.RunAt(
      Arrival(last_to_client_), [self = shared_from_this(), bytes = std::move(bytes)] {
        if (self->broken_ || !self->client_.on_frame) return;
        if (self->wires_.IsCut(self->broker_)) {
          self->broken_ = true;
          return;
        }
        self->wires_.CountDelivered(self->broker_, bytes.bytes());
        for (std::size_t read = 0; read < bytes.size();) {
          const MutableBytes room = self->frames_.Prepare();
          const std::size_t count = std::min(room.size(), bytes.size() - read);
          std::memcpy(room.data(), bytes.data() + read, count);
          self->frames_.Commit(count);
          read += count;
          for (auto frame = self->frames_.Next(); frame && *frame && self->client_.on_frame;
               frame = self->frames_.Next()) {
            // The client may hang up from inside.
            const auto on_frame = self->client_.on_frame;
            on_frame(std::move(**frame));
          }
        }
      });
  StreamLoop().Post([self = shared_from_this()] {
    if (!self->broken_) self->StreamOwner().OnSent();
  });
}

void SimWire::Close(std::string) {
  if (moved_) Lose();
  TellClient();
}

void SimWire::HangUp() {
  client_ = {};
  if (!loop_ || broken_) return;
  // What was sent before arrives and may still be carried out.
  ArrivalLoop().RunAt(Arrival(last_to_broker_), [self = shared_from_this()] {
    if (std::exchange(self->broken_, true)) return;
    self->Lose();
  });
}

void SimWire::ServerDies() {
  const bool was_broken = std::exchange(broken_, true);
  if (moved_) std::exchange(moved_, nullptr)->OnLost();
  connection_->OnLost();
  connection_.reset();
  loop_ = nullptr;
  if (!was_broken && !wires_.IsCut(broker_)) TellClient();
}

void SimWire::TellClient() {
  wires_.clients_.RunAt(Arrival(last_to_client_), [self = shared_from_this()] {
    self->broken_ = true;
    if (self->client_.on_lost) std::exchange(self->client_, {}).on_lost();
  });
}

void SimWire::Accept(SimPort& port, std::uint64_t id) {
  loop_ = &port.loop_;
  port_ = &port;
  connection_ = std::make_shared<broker::net::Connection>(
      broker::net::ConnectionLimits{},
      broker::net::Peer{.id = id, .address = "sim:1", .host = "sim", .listener = "PLAINTEXT"}, this,
      &port.logins_, port.memory_);
  connection_->OnMove([this](FrameReader reader) { MoveToNetworkLoop(std::move(reader)); });
  loop_->Post([self = shared_from_this()] { self->connection_->Start(); });
}

SimPort::SimPort(SimLoop& loop, const broker::Services& services, broker::NetworkLoops& network,
                 const std::vector<SimLoop*>& network_loops)
    : loop_(loop),
      network_(network),
      dispatcher_(services),
      memory_(MakeMemory(loop, services.log)) {
  network.Serve(services);
  for (SimLoop* each : network_loops)
    network_ports_.push_back({each, MakeMemory(*each, services.log)});
}

void SimPort::Accept(const std::shared_ptr<SimWire>& wire) {
  std::erase_if(wires_, [](const auto& entry) { return entry.second->broken_; });
  wires_.emplace(++last_, wire);
  wire->Accept(*this, last_);
}

void SimPort::Die() {
  for (auto& [id, wire] : wires_) wire->ServerDies();
  wires_.clear();
}

Duration SimWires::Latency() {
  return kLatencyMin + Duration(static_cast<std::int64_t>(rng_.Below(
                           static_cast<std::uint64_t>((kLatencyMax - kLatencyMin).count()))));
}

void SimWires::CountDelivered(BrokerId broker, Bytes bytes) {
  ++delivered_;
  for (std::uint64_t word : {static_cast<std::uint64_t>(clients_.Now().since_start.count()),
                             static_cast<std::uint64_t>(broker.value),
                             static_cast<std::uint64_t>(crc32c::Value(bytes))}) {
    digest_ = (digest_ ^ word) * 0x100000001b3ULL;
  }
}

std::shared_ptr<SimWire> SimWires::Connect(BrokerId broker, SimWire::Client client) {
  auto wire = std::make_shared<SimWire>(*this, broker, std::move(client));
  if (IsCut(broker)) return wire;  // no answer
  SimPort* port = find_(broker);
  if (port == nullptr) {
    wire->TellClient();
  } else {
    port->Accept(wire);
  }
  return wire;
}

void SimWires::Break(BrokerId broker, double chance) {
  SimPort* port = find_(broker);
  if (port == nullptr) return;
  for (auto& [id, wire] : port->wires_) {
    if (wire->broken_ || !rng_.Chance(chance)) continue;
    wire->broken_ = true;
    wire->TellClient();
    wire->loop_->Post([wire] {
      if (wire->connection_) wire->Lose();
    });
  }
}

}  // namespace kronika::sim
