#include "base/net/socket_stream.h"

#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <cerrno>
#include <climits>
#include <utility>
#include <vector>

#include "base/crypto/tls_records.h"
#include "base/runtime/worker_pool.h"

namespace kronika {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using Step = TlsRecords::Step;

// About 20 us of copying and of the network's own work on the sender's thread.
constexpr std::size_t kLargeBytes = 64 << 10;
// Of 256 KiB each. Nothing is read from a TLS connection while a writer has it.
constexpr int kBatchesPerTurnOfWriter = 4;

// What has arrived is read in one turn, so that its requests share a frame, a group commit and a
// write of answers. The busy streams of one round of the loop divide these bounds among them.
constexpr std::size_t kReadBytesPerRound = 4 << 20;
constexpr std::size_t kReadsPerRound = 1024;
constexpr std::size_t kSharesMin = 4;

// Counts the streams of a loop that fill their buffers. A round ends when all that was ready at its
// beginning has had a turn.
class BusyStreams final : public asio::io_context::service {
 public:
  static inline asio::io_context::id id;
  explicit BusyStreams(asio::io_context& io) : service(io) {}

  // Returns among how many the round is divided.
  std::size_t Join() {
    if (this_round_++ == 0)
      asio::post(get_io_context(), [this] { last_round_ = std::exchange(this_round_, 0); });
    return std::max({kSharesMin, last_round_, this_round_});
  }

 private:
  std::size_t this_round_ = 0, last_round_ = 0;
};

struct Written {
  std::size_t bytes = 0;
  error_code error = {};
};

// Whatever the socket takes now.
Written WriteSome(int socket, std::span<const asio::const_buffer> pieces) {
  std::vector<iovec> vectors;
  for (const auto& piece : pieces.first(std::min<std::size_t>(pieces.size(), IOV_MAX)))
    vectors.push_back({const_cast<void*>(piece.data()), piece.size()});  // only read
  const msghdr message{.msg_iov = vectors.data(), .msg_iovlen = vectors.size()};
  const ssize_t count = ::sendmsg(socket, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count >= 0) return {.bytes = static_cast<std::size_t>(count)};
  if (errno == EAGAIN || errno == EINTR) return {};
  return {.error = error_code(errno, boost::system::system_category())};
}

}  // namespace

struct SocketStream::Impl : std::enable_shared_from_this<Impl> {
  // The family is for sockets that Asio opens itself.
  Impl(SocketPlace place_in, Descriptor connected, Events events_in)
      : place(place_in),
        socket(place.io, tcp::v4(), connected.Release()),
        events(std::move(events_in)) {}

  void Close() {
    if (!std::exchange(open, false)) return;
    if (tls != nullptr && !with_writer) tls->SayGoodbye();
    error_code ignored;
    (void)socket.shutdown(tcp::socket::shutdown_both, ignored);
    // While a writer has it, its number must not become another file's.
    if (with_writer) {
      (void)socket.cancel(ignored);
    } else {
      (void)socket.close(ignored);
    }
  }
  // False, and the user is told, if the stream has failed or ended.
  bool Goes(error_code error) {
    if (!open) return false;
    place.loop.NameTurn("a socket");
    if (!error) return true;
    Close();
    events.lost();
    return false;
  }

  void SendHere(Owner owner) {
    asio::async_write(
        socket, sending,
        [self = shared_from_this(), owner = std::move(owner)](error_code error, std::size_t count) {
          if (self->Goes(error)) self->events.sent(count);
        });
  }

  void SendByWriter(Owner owner) {
    with_writer = true;
    place.writers->Submit([self = shared_from_this(), owner = std::move(owner)]() mutable {
      const Written written =
          WriteSome(self->socket.native_handle(), std::span(self->sending).subspan(self->sent));
      Loop& loop = self->place.loop;
      loop.Post([self = std::move(self), owner = std::move(owner), written]() mutable {
        self->OnWritten(written, std::move(owner));
      });
    });
  }

  void TakeBackFromWriter() {
    with_writer = false;
    error_code ignored;
    if (!open) (void)socket.close(ignored);
  }

  void OnWritten(Written written, Owner owner) {
    TakeBackFromWriter();
    if (!Goes(written.error)) return;
    Pass(written.bytes);
    if (sent == sending.size()) return events.sent(sending_bytes);
    socket.async_wait(
        tcp::socket::wait_write,
        [self = shared_from_this(), owner = std::move(owner)](error_code error) mutable {
          if (self->Goes(error)) self->SendByWriter(std::move(owner));
        });
  }

  void Pass(std::size_t bytes) {
    for (; sent < sending.size() && sending[sent].size() <= bytes; ++sent)
      bytes -= sending[sent].size();
    if (bytes > 0) sending[sent] += bytes;
  }

  bool IsForWriter() const { return place.writers != nullptr && sending_bytes >= kLargeBytes; }

  // Calls `next` in a turn of its own: after kWait, when the socket is ready.
  template <class Next>
  void After(Step step, tcp::socket::wait_type ready, Next next) {
    auto go_on = [self = shared_from_this(), step,
                  next = std::move(next)](error_code error = {}) mutable {
      if (self->Goes(step == Step::kEnded ? asio::error::eof : error)) next();
    };
    if (step == Step::kWait) return socket.async_wait(ready, std::move(go_on));
    asio::post(place.io, std::move(go_on));
  }

  void ReceivePlain(MutableBytes into) {
    socket.async_read_some(asio::buffer(into.data(), into.size()),
                           [self = shared_from_this(), into](error_code error, std::size_t count) {
                             if (self->Goes(error)) self->Deliver(into, count);
                           });
  }

  // A buffer that was filled suggests that more has arrived.
  void Deliver(MutableBytes into, std::size_t count) {
    if (count < into.size()) return events.received(count);
    const std::size_t shares = busy.Join();
    for (std::size_t reads = 1, bytes = count; count > 0; ++reads, bytes += count) {
      reads_on = count == into.size() && reads * shares < kReadsPerRound &&
                 bytes * shares < kReadBytesPerRound;
      events.received(count);
      reads_on = false;
      into = std::exchange(next_buffer, {});
      count = into.empty() || !open ? 0 : ReadNow(into);
    }
  }

  // 0: the bytes, the end or the error are told in a later turn.
  std::size_t ReadNow(MutableBytes into) {
    if (tls != nullptr) return ReceiveRecords(into, /*at_once=*/true);
    const ssize_t count = ::recv(socket.native_handle(), into.data(), into.size(), MSG_DONTWAIT);
    if (count > 0) return static_cast<std::size_t>(count);
    ReceivePlain(into);
    return 0;
  }

  std::size_t ReceiveRecords(MutableBytes into, bool at_once = false) {
    if (with_writer) {
      postponed = into;
      return 0;
    }
    std::size_t count = 0;
    const Step step = open ? tls->Read(into, count) : Step::kEnded;
    if (at_once && count > 0 && step != Step::kEnded) return count;
    After(step, tcp::socket::wait_read, [this, into, count] {
      if (count > 0) return Deliver(into, count);
      ReceiveRecords(into);
    });
    return 0;
  }

  void SendRecords(Owner owner) {
    if (!IsForWriter()) return OnRecordsWritten(tls->Write(), std::move(owner));
    with_writer = true;
    place.writers->Submit([self = shared_from_this(), owner = std::move(owner)]() mutable {
      Step step = Step::kAgain;
      for (int i = 0; i < kBatchesPerTurnOfWriter && step == Step::kAgain; ++i)
        step = self->tls->Write();
      Loop& loop = self->place.loop;
      loop.Post([self = std::move(self), owner = std::move(owner), step]() mutable {
        self->TakeBackFromWriter();
        if (!self->open) return;
        if (!self->postponed.empty()) self->ReceiveRecords(std::exchange(self->postponed, {}));
        self->OnRecordsWritten(step, std::move(owner));
      });
    });
  }

  void OnRecordsWritten(Step step, Owner owner) {
    After(step, tcp::socket::wait_write, [this, step, owner = std::move(owner)]() mutable {
      if (step != Step::kDone) return SendRecords(std::move(owner));
      events.sent(sending_bytes);
    });
  }

  const SocketPlace place;
  tcp::socket socket;
  const Events events;
  bool open = true;
  BusyStreams& busy = asio::use_service<BusyStreams>(place.io);
  bool reads_on = false;  // a Receive leaves its buffer to Deliver()
  MutableBytes next_buffer;
  MutableBytes postponed;    // a Receive that waits for the writer to give `tls` back
  bool with_writer = false;  // it alone reads what follows
  std::unique_ptr<TlsRecords> tls;
  std::vector<asio::const_buffer> sending;
  std::size_t sent = 0;  // of `sending`, from the front
  std::size_t sending_bytes = 0;
};

SocketStream::SocketStream(SocketPlace place, Descriptor connected, Events events)
    : impl_(std::make_shared<Impl>(place, std::move(connected), std::move(events))) {}

SocketStream::SocketStream(SocketPlace place, Descriptor connected, TlsSession session,
                           Events events)
    : SocketStream(place, std::move(connected), std::move(events)) {
  if (session)
    impl_->tls = std::make_unique<TlsRecords>(impl_->socket.native_handle(), std::move(session));
}

std::string SocketStream::TlsFailure() const {
  return impl_->tls != nullptr && !impl_->with_writer ? impl_->tls->failure() : "";
}

void SocketStream::Receive(MutableBytes into) {
  if (impl_->reads_on) {
    impl_->next_buffer = into;
  } else if (impl_->tls != nullptr) {
    impl_->ReceiveRecords(into);
  } else {
    impl_->ReceivePlain(into);
  }
}

void SocketStream::Send(std::span<const Bytes> pieces, Owner owner) {
  if (impl_->tls != nullptr) {
    if (!impl_->open) return;
    impl_->sending_bytes = impl_->tls->BeginWrite(pieces);
    return impl_->SendRecords(std::move(owner));
  }
  impl_->sending.clear();
  for (Bytes piece : pieces) impl_->sending.emplace_back(piece.data(), piece.size());
  impl_->sent = 0;
  impl_->sending_bytes = asio::buffer_size(impl_->sending);
  if (impl_->IsForWriter()) return impl_->SendByWriter(std::move(owner));
  impl_->SendHere(std::move(owner));
}

void SocketStream::Close() {
  impl_->Close();
}

}  // namespace kronika
