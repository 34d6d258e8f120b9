#include "base/net/socket_stream.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <climits>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/crypto/tls_records.h"
#include "base/workers.h"

namespace kronika {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using Step = TlsRecords::Step;

// Of 256 KiB each. Nothing is read from a TLS connection meanwhile.
constexpr int kBatchesPerJob = 4;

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
Written WriteSome(int socket, std::span<iovec> pieces) {
  const msghdr message{.msg_iov = pieces.data(),
                       .msg_iovlen = std::min<std::size_t>(pieces.size(), IOV_MAX)};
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
    if (tls != nullptr && jobs == 0) tls->SayGoodbye();
    error_code ignored;
    (void)socket.shutdown(tcp::socket::shutdown_both, ignored);
    // While a worker has it, its number must not become another file's.
    if (jobs > 0) {
      (void)socket.cancel(ignored);
    } else {
      (void)socket.close(ignored);
    }
  }
  // False, and the user is told, if the stream has failed or ended.
  bool Goes(error_code error) {
    if (!open) return false;
    place.loop.NameTurn("socket I/O");
    if (!error) return true;
    Close();
    events.lost();
    return false;
  }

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

  // A worker runs `work`; `next` gets its result on the loop, if the stream is still open.
  template <class Work, class Next>
  void HandOver(Work work, Next next) {
    ++jobs;
    auto result = std::make_unique<decltype(work())>();
    Thunk job = [work, &result = *result] { result = work(); };
    place.workers->Run(std::move(job), [self = shared_from_this(), result = std::move(result),
                                        next = std::move(next)]() mutable {
      Thunk other_direction = std::exchange(self->postponed, nullptr);
      error_code ignored;
      if (--self->jobs == 0 && !self->open) (void)self->socket.close(ignored);
      if (!self->Goes({})) return;
      if (other_direction) other_direction();
      next(*result);
    });
  }

  bool TlsIsAway() const { return tls != nullptr && jobs > 0; }

  // ---- Writing.

  void Write(Owner owner) {
    if (!open) return;
    if (TlsIsAway()) {
      postponed = [this, owner = std::move(owner)]() mutable { Write(std::move(owner)); };
    } else if (IsForWorkers(place.workers, sending_bytes)) {
      HandOver([this] { return WriteNow(kBatchesPerJob); },
               [this, owner = std::move(owner)](Step step) mutable {
                 if (step == Step::kDone) return events.sent(sending_bytes);
                 OnWritten(step, std::move(owner));
               });
    } else {
      OnWritten(WriteNow(1), std::move(owner));
    }
  }

  void OnWritten(Step step, Owner owner) {
    After(step, tcp::socket::wait_write, [this, step, owner = std::move(owner)]() mutable {
      if (step == Step::kDone) return events.sent(sending_bytes);
      if (events.sent_part) events.sent_part();
      Write(std::move(owner));
    });
  }

  // Any thread.
  Step WriteNow(int tls_batches) {
    if (tls == nullptr) return WritePlain();
    if (!sending.empty()) tls->BeginWrite(std::exchange(sending, {}));
    Step step = Step::kAgain;
    for (int i = 0; i < tls_batches && step == Step::kAgain; ++i) step = tls->Write();
    return step;
  }

  Step WritePlain() {
    auto [bytes, error] = WriteSome(socket.native_handle(), std::span(vectors).subspan(sent));
    if (error) return Step::kEnded;
    const std::size_t first = sent;
    for (; sent < vectors.size() && vectors[sent].iov_len <= bytes; ++sent)
      bytes -= vectors[sent].iov_len;
    if (sent == vectors.size()) return Step::kDone;
    vectors[sent] = {static_cast<std::byte*>(vectors[sent].iov_base) + bytes,
                     vectors[sent].iov_len - bytes};
    return sent - first == IOV_MAX ? Step::kAgain : Step::kWait;
  }

  // ---- Reading.

  std::size_t Arrived() {
    int bytes = 0;
    if (!open || ::ioctl(socket.native_handle(), FIONREAD, &bytes) != 0) return 0;
    return static_cast<std::size_t>(bytes) + (tls == nullptr || jobs > 0 ? 0 : tls->buffered());
  }

  // What has arrived decides who reads it.
  void ReceiveLarge(MutableBytes into, Owner owner, bool waited = false) {
    if (TlsIsAway()) {
      postponed = [this, into, owner = std::move(owner)]() mutable {
        ReceiveLarge(into, std::move(owner));
      };
      return;
    }
    const std::size_t arrived = Arrived();
    if (arrived == 0 && !waited && (tls == nullptr || !tls->ended())) {
      return After(Step::kWait, tcp::socket::wait_read,
                   [this, into, owner = std::move(owner)]() mutable {
                     ReceiveLarge(into, std::move(owner), /*waited=*/true);
                   });
    }
    if (!IsForWorkers(place.workers, arrived)) return ReceiveHere(into);
    HandOver([this, into] { return ReadNow(into); },
             [this, into, owner = std::move(owner)](std::size_t count) {
               count > 0 ? events.received(count) : ReceiveHere(into);
             });
  }

  void ReceiveHere(MutableBytes into) {
    if (!open) return;
    if (tls != nullptr) return ReceiveRecords(into);
    socket.async_read_some(asio::buffer(into.data(), into.size()),
                           [self = shared_from_this(), into](error_code error, std::size_t count) {
                             if (self->Goes(error)) self->Deliver(into, self->Inspect(into, count));
                           });
  }

  void ReceiveRecords(MutableBytes into) {
    if (TlsIsAway()) {
      postponed = [this, into] { ReceiveRecords(into); };
      return;
    }
    std::size_t count = 0;
    const Step step = tls->Read(into, count);
    After(step, tcp::socket::wait_read, [this, into, count] {
      if (count > 0) return Deliver(into, Inspect(into, count));
      ReceiveRecords(into);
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
      if (into.empty() || !open) return;
      count = TlsIsAway() ? 0 : ReadNow(into);
      if (count == 0) ReceiveHere(into);
    }
  }

  // Any thread. 0: nothing has arrived, or the stream has ended, which the next read tells again.
  std::size_t ReadNow(MutableBytes into) {
    std::size_t count = 0;
    if (tls != nullptr) {
      tls->Read(into, count);
    } else {
      const ssize_t read = ::recv(socket.native_handle(), into.data(), into.size(), MSG_DONTWAIT);
      count = static_cast<std::size_t>(std::max<ssize_t>(read, 0));
    }
    return Inspect(into, count);
  }

  std::size_t Inspect(MutableBytes into, std::size_t count) const {
    if (events.inspect && count > 0) events.inspect(into.first(count));
    return count;
  }

  const SocketPlace place;
  tcp::socket socket;
  const Events events;
  bool open = true;
  BusyStreams& busy = asio::use_service<BusyStreams>(place.io);
  bool reads_on = false;  // a Receive leaves its buffer to Deliver()
  MutableBytes next_buffer;
  int jobs = 0;     // with workers: a read and a write, or one of them with TLS
  Thunk postponed;  // the direction that waits for `tls`
  std::size_t sending_bytes = 0;
  // These belong to the thread that writes.
  std::shared_ptr<TlsRecords> tls;
  std::vector<Bytes> sending;  // until `tls` has taken them
  std::vector<iovec> vectors;  // without TLS
  std::size_t sent = 0;        // of `vectors`, from the front
};

SocketStream::SocketStream(SocketPlace place, Descriptor connected, Events events)
    : impl_(std::make_shared<Impl>(place, std::move(connected), std::move(events))) {}

SocketStream::SocketStream(SocketPlace place, Descriptor connected, TlsSession session,
                           Events events)
    : SocketStream(place, std::move(connected), std::move(events)) {
  if (session)
    impl_->tls = std::make_shared<TlsRecords>(impl_->socket.native_handle(), std::move(session));
}

SocketStream::SocketStream(SocketPlace place, Released released, Events events)
    : SocketStream(place, std::move(released.socket), std::move(events)) {
  impl_->tls = std::move(released.tls);
}

SocketStream::Released SocketStream::Release() {
  KRONIKA_CHECK(impl_->open && impl_->jobs == 0);
  impl_->open = false;
  error_code error;
  Descriptor socket(impl_->socket.release(error));
  KRONIKA_CHECK(!error, "only a socket that is not open cannot be released");
  return {std::move(socket), std::move(impl_->tls)};
}

std::string SocketStream::TlsFailure() const {
  return impl_->tls != nullptr && impl_->jobs == 0 ? impl_->tls->failure() : "";
}

void SocketStream::Receive(MutableBytes into, Owner owner) {
  if (owner != nullptr && impl_->open && IsForWorkers(impl_->place.workers, into.size())) {
    impl_->ReceiveLarge(into, std::move(owner));
  } else if (impl_->reads_on) {
    impl_->next_buffer = into;
  } else {
    impl_->ReceiveHere(into);
  }
}

std::size_t SocketStream::Arrived() const {
  return impl_->Arrived();
}

bool SocketStream::HasHungUp() const {
  pollfd watched{.fd = impl_->socket.native_handle(), .events = POLLRDHUP, .revents = 0};
  return impl_->open && ::poll(&watched, 1, 0) > 0;
}

void SocketStream::Send(std::span<const Bytes> pieces, Owner owner) {
  impl_->sending_bytes = impl_->sent = 0;
  impl_->vectors.clear();
  for (const Bytes piece : pieces) {
    impl_->sending_bytes += piece.size();
    if (impl_->tls != nullptr) {
      impl_->sending.push_back(piece);
    } else {
      impl_->vectors.push_back({const_cast<std::byte*>(piece.data()), piece.size()});  // only read
    }
  }
  impl_->Write(std::move(owner));
}

void SocketStream::Close() {
  impl_->Close();
}

}  // namespace kronika
