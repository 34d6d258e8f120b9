// OpenSSL's own socket code makes two system calls for each record that it reads and one for each
// that it writes. Here it sees only memory; see tls_records.h.
#include "base/crypto/tls_records.h"

#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "base/check.h"
#include "base/crypto/openssl.h"

namespace kronika {
namespace {

constexpr std::size_t kRecordBytes = SSL3_RT_MAX_PLAIN_LENGTH;
constexpr std::size_t kBatchBytes = 16 * kRecordBytes;
constexpr std::size_t kSmallInboxBytes = 8 << 10;
// Headers and tags add less than a sixteenth, even to the 512-byte records that a client may ask
// for. The spare bytes are for alerts and key updates.
constexpr std::size_t kOverheadPart = 16;
constexpr std::size_t kSpareBytes = 512;
constexpr int kTakesPerRead = 128;  // two a record

TlsRecords& RecordsOf(BIO* bio) {
  return *static_cast<TlsRecords*>(BIO_get_data(bio));
}

}  // namespace

BIO* TlsRecords::NewBio(TlsRecords* records) {
  static const BIO_METHOD* const kMethod = [] {
    BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "records");
    KRONIKA_CHECK(method != nullptr);
    BIO_meth_set_read_ex(method, [](BIO* bio, char* into, std::size_t size, std::size_t* count) {
      BIO_clear_retry_flags(bio);
      *count = RecordsOf(bio).TakeFromInbox(std::as_writable_bytes(std::span(into, size)));
      if (*count == 0) BIO_set_retry_read(bio);
      return *count > 0 ? 1 : 0;
    });
    BIO_meth_set_write_ex(method,
                          [](BIO* bio, const char* from, std::size_t size, std::size_t* count) {
                            BIO_clear_retry_flags(bio);
                            *count = RecordsOf(bio).AddToOutbox(AsBytes({from, size})) ? size : 0;
                            return *count > 0 ? 1 : 0;
                          });
    BIO_meth_set_ctrl(
        method, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return method;
  }();
  BIO* const bio = BIO_new(kMethod);
  KRONIKA_CHECK(bio != nullptr);
  BIO_set_data(bio, records);
  BIO_set_init(bio, 1);
  return bio;
}

TlsRecords::TlsRecords(int socket, TlsSession session, std::uint64_t records_per_key)
    : socket_(socket), session_(std::move(session)), records_per_key_(records_per_key) {
  BIO* const bio = NewBio(this);
  SSL_set_bio(session_.get(), bio, bio);
}

TlsRecords::Step TlsRecords::Read(MutableBytes into, std::size_t& count) {
  count = 0;
  takes_left_ = kTakesPerRead;
  drained_ = false;
  ERR_clear_error();
  while (!ended_ && count < into.size()) {
    if (inbox_.size() == 0 && SSL_pending(session_.get()) == 0) {
      FillInbox();
      if (inbox_.size() == 0) break;
    }
    std::size_t more = 0;
    if (SSL_read_ex(session_.get(), into.data() + count, into.size() - count, &more) != 1) {
      if (const int error = SSL_get_error(session_.get(), 0); error != SSL_ERROR_WANT_READ)
        End(error);
      break;
    }
    count += more;
  }
  if (inbox_.size() == 0) inbox_ = {};
  if (outbox_.size() > 0) SendOutbox();  // an alert, perhaps
  if (count > 0) return Step::kDone;
  if (ended_ || at_end_) return Step::kEnded;
  return takes_left_ == 0 ? Step::kAgain : Step::kWait;
}

std::size_t TlsRecords::buffered() const {
  return inbox_.size() + static_cast<std::size_t>(SSL_pending(session_.get()));
}

std::size_t TlsRecords::TakeFromInbox(MutableBytes into) {
  if (takes_left_ == 0) return 0;
  --takes_left_;
  if (inbox_.size() == 0) FillInbox();
  const std::size_t count = std::min(into.size(), inbox_.size());
  if (count > 0) std::memcpy(into.data(), inbox_.block.data() + inbox_.begin, count);
  inbox_.begin += count;
  return count;
}

void TlsRecords::FillInbox() {
  if (drained_ || at_end_) return;
  const std::size_t size = busy_ ? kBatchBytes : kSmallInboxBytes;
  if (inbox_.block.size() < size) inbox_.block = Slice::Allocate(size);
  const ssize_t count = ::recv(socket_, inbox_.block.mutable_bytes().data(), size, MSG_DONTWAIT);
  at_end_ = count == 0 || (count < 0 && errno != EAGAIN && errno != EINTR);
  inbox_.begin = 0;
  inbox_.end = static_cast<std::size_t>(std::max<ssize_t>(count, 0));
  drained_ = inbox_.end < size;
  if (count > 0) busy_ = inbox_.end >= kSmallInboxBytes;
}

std::size_t TlsRecords::BeginWrite(std::span<const Bytes> pieces) {
  pieces_.assign(pieces.rbegin(), pieces.rend());
  unwritten_ = 0;
  for (const Bytes piece : pieces) unwritten_ += piece.size();
  return unwritten_;
}

TlsRecords::Step TlsRecords::Write() {
  if (ended_ || (outbox_.size() == 0 && !Encrypt())) return Step::kEnded;
  if (const Step sent = SendOutbox(); sent != Step::kDone) return sent;
  return unwritten_ > 0 ? Step::kAgain : Step::kDone;
}

// A batch of records into the empty outbox.
bool TlsRecords::Encrypt() {
  const std::size_t batch = std::min(unwritten_, kBatchBytes);
  const std::size_t room = batch + batch / kOverheadPart + kSpareBytes;
  if (outbox_.block.size() < room) outbox_.block = Slice::Allocate(room);
  SSL* const ssl = session_.get();
  if (records_written_ >= records_per_key_ && SSL_version(ssl) >= TLS1_3_VERSION &&
      SSL_key_update(ssl, SSL_KEY_UPDATE_NOT_REQUESTED) == 1) {
    records_written_ = 0;
  }
  ERR_clear_error();
  takes_left_ = 0;  // only Read() reads
  std::array<std::byte, kRecordBytes> scratch;
  for (const std::size_t rest = unwritten_ - batch; unwritten_ > rest; ++records_written_) {
    const Bytes record = NextRecord(scratch);
    std::size_t count = 0;
    if (SSL_write_ex(ssl, record.data(), record.size(), &count) != 1) {
      End(SSL_get_error(ssl, 0));
      return false;
    }
    unwritten_ -= record.size();
  }
  return true;
}

// In place where one piece has all of it, else gathered in `scratch`.
Bytes TlsRecords::NextRecord(MutableBytes scratch) {
  const std::size_t size = std::min(unwritten_, kRecordBytes);
  for (std::size_t gathered = 0; gathered < size;) {
    Bytes& piece = pieces_.back();
    const Bytes part = piece.first(std::min(piece.size(), size - gathered));
    piece = piece.subspan(part.size());
    if (piece.empty()) pieces_.pop_back();
    if (part.size() == size) return part;
    std::ranges::copy(part, scratch.data() + gathered);
    gathered += part.size();
  }
  return scratch.first(size);
}

// False if the other end provokes alerts and does not read them.
bool TlsRecords::AddToOutbox(Bytes bytes) {
  if (outbox_.block.empty()) outbox_.block = Slice::Allocate(kSpareBytes);
  if (bytes.size() > outbox_.block.size() - outbox_.end) return false;
  std::ranges::copy(bytes, outbox_.block.mutable_bytes().data() + outbox_.end);
  outbox_.end += bytes.size();
  return true;
}

TlsRecords::Step TlsRecords::SendOutbox() {
  if (outbox_.size() > 0) {
    const ssize_t count = ::send(socket_, outbox_.block.data() + outbox_.begin, outbox_.size(),
                                 MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count < 0) return errno == EAGAIN || errno == EINTR ? Step::kWait : Step::kEnded;
    outbox_.begin += static_cast<std::size_t>(count);
    if (outbox_.size() > 0) return Step::kWait;
  }
  outbox_.begin = outbox_.end = 0;
  if (unwritten_ == 0) outbox_ = {};
  return Step::kDone;
}

void TlsRecords::SayGoodbye() {
  if (ended_ || at_end_ || outbox_.size() > 0 || unwritten_ > 0) return;
  ended_ = true;
  SSL_shutdown(session_.get());
  ERR_clear_error();
  SendOutbox();
}

void TlsRecords::End(int ssl_error) {
  ended_ = true;
  if (ssl_error == SSL_ERROR_SSL) failure_ = session_.Failure();
  ERR_clear_error();
}

}  // namespace kronika
