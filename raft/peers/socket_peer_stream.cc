#include "raft/peers/socket_peer_stream.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/crypto/tls_context.h"

namespace kronika::raft {
namespace {

// What stands before a frame that is larger than this is copied once; smaller ones are anyway.
constexpr std::size_t kReadBytes = 16 << 10;
// A gathered write takes so much, or one larger frame.
constexpr std::size_t kWriteBytesMax = 1 << 20;
constexpr std::size_t kWritePiecesMax = 1024;  // the kernel is given no more at once
constexpr std::int64_t kHelloBytesMax = 1 << 20;
constexpr std::size_t kOwnMemoryBelow = 4;  // a payload of less than a fourth of its block

std::string SizeField(std::size_t size) {
  std::string out(4, '\0');
  StoreBe(reinterpret_cast<std::byte*>(out.data()), static_cast<std::int32_t>(size));
  return out;
}

}  // namespace

SocketPeerStream::SocketPeerStream(SocketPlace place, Descriptor connected, TlsSession session,
                                   PeerStreamEvents events, PeerStreamLimits limits)
    : loop_(place.loop),
      events_(std::move(events)),
      limits_(limits),
      socket_(place, std::move(connected), std::move(session),
              {.received = [this](std::size_t count) { OnReceived(count); },
               .sent = [this](std::size_t) { OnSent(); },
               .lost = [this] { OnLost(); },
               .inspect =
                   [this](Bytes bytes) {
                     if (preface_bytes_ == preface_.size()) sums_.Feed(bytes);
                   }}),
      reader_(limits.message_bytes_max, kReadBytes) {}

void SocketPeerStream::Start() {
  Enqueue({.head = std::string(kPeerPreface), .payload = {}, .bytes = kPeerPreface.size()});
  ReceiveMore();
}

void SocketPeerStream::Close() {
  if (std::exchange(closed_, true)) return;
  socket_.Close();
  loop_.Post([self = shared_from_this()] { self->events_.end(self); });
}

void SocketPeerStream::OnLost() {
  tls_failure = socket_.TlsFailure();
  Close();
}

// ---- Writing.

bool SocketPeerStream::SendHello(const std::string& bytes) {
  std::string head = SizeField(bytes.size()) + bytes;
  const std::size_t size = head.size();
  return Enqueue({.head = std::move(head), .payload = {}, .bytes = size});
}

bool SocketPeerStream::Send(Frame frame) {
  const std::string head = FrameHead(frame);
  const std::size_t size = head.size() + TotalSize(frame.payload);
  return Enqueue(
      {.head = SizeField(size) + head, .payload = std::move(frame.payload), .bytes = size});
}

bool SocketPeerStream::Enqueue(Outgoing message) {
  if (closed_) return false;
  if (queued_bytes_ > 0 && queued_bytes_ + message.bytes > limits_.queue_bytes_max) return false;
  queued_bytes_ += message.bytes;
  queue_.push_back(std::move(message));
  if (sending_ == 0) WriteMore();
  return true;
}

void SocketPeerStream::WriteMore() {
  pieces_.clear();
  std::size_t bytes = 0;
  for (; sending_ < queue_.size(); ++sending_) {
    const Outgoing& message = queue_[sending_];
    const bool fits = bytes + message.bytes <= kWriteBytesMax &&
                      pieces_.size() + message.payload.size() < kWritePiecesMax;
    if (sending_ > 0 && !fits) break;
    pieces_.push_back(AsBytes(message.head));
    for (const Slice& slice : message.payload) {
      if (!slice.empty()) pieces_.push_back(slice.bytes());
    }
    bytes += message.bytes;
  }
  queued_bytes_ -= bytes;
  if (sending_ > 0) socket_.Send(pieces_, shared_from_this());
}

void SocketPeerStream::OnSent() {
  for (; sending_ > 0; --sending_) queue_.pop_front();
  WriteMore();
}

// ---- Reading.

void SocketPeerStream::ReceiveMore() {
  if (closed_) return;
  if (preface_bytes_ == preface_.size())
    return socket_.Receive(reader_.Prepare(), shared_from_this());
  const auto preface = std::as_writable_bytes(std::span(preface_));
  socket_.Receive(preface.subspan(preface_bytes_));
}

void SocketPeerStream::OnReceived(std::size_t count) {
  const auto keep_alive = shared_from_this();
  if (preface_bytes_ < preface_.size()) {
    if (!TakePreface(count)) return Close();
  } else {
    reader_.Commit(count);
    TakeMessages();
  }
  ReceiveMore();
}

bool SocketPeerStream::TakePreface(std::size_t count) {
  preface_bytes_ += count;
  if (kPeerPreface.starts_with(std::string_view(preface_).substr(0, preface_bytes_))) return true;
  // An HTTP/2 server speaks first: its settings, a frame whose length begins with a zero.
  speaks_http = preface_.front() == '\0';
  return false;
}

void SocketPeerStream::TakeMessages() {
  while (!closed_) {
    if (!greeted_ && reader_.DeclaredSize().value_or(0) > kHelloBytesMax) return Close();
    auto message = reader_.Next();
    if (!message) return Close();
    if (!*message) return;
    const std::uint32_t sum = sums_.Take();
    if (std::exchange(greeted_, true)) {
      TakeFrame(**message, sum);
    } else {
      events_.hello(shared_from_this(), std::move(**message));
    }
  }
}

void SocketPeerStream::TakeFrame(const Slice& message, std::uint32_t sum) {
  auto frame = OpenFrame(message, sum);
  if (!frame) {
    events_.frame(shared_from_this(), std::move(frame));
    return Close();
  }
  for (Slice& payload : frame->payload) {
    if (payload.size() * kOwnMemoryBelow < payload.block_size())
      payload = Slice::CopyOf(payload.bytes());
  }
  events_.frame(shared_from_this(), std::move(frame));
}

}  // namespace kronika::raft
