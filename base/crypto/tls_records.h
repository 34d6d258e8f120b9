// TlsRecords: the bytes of a TLS connection after its handshake, over a socket that never blocks.
//
//   socket ──one recv──▶ inbox ──records──▶ Read()       Write() ──records──▶ outbox ──one send──▶
//
// One thread at a time; SocketStream does the waiting. Invariants:
// 1. Small pieces share a record, and up to 256 KiB of records share a system call.
// 2. A connection at rest holds neither inbox nor outbox.
// 3. One call does a bounded amount of work, whatever records the other end sends.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/crypto/tls_context.h"

struct bio_st;

namespace kronika {

class TlsRecords {
 public:
  enum class Step : std::uint8_t {
    kDone,
    kAgain,  // call again when others have had their turn
    kWait,   // call again when the socket is ready
    kEnded,  // closed by the other end, or failed
  };

  // RFC 8446, 5.5, allows AES-GCM 2^24.5 records under one key; OpenSSL does not count them.
  static constexpr std::uint64_t kRecordsPerKey = 1 << 23;

  // `socket` stays the caller's.
  TlsRecords(int socket, TlsSession session, std::uint64_t records_per_key = kRecordsPerKey);
  TlsRecords(const TlsRecords&) = delete;
  TlsRecords& operator=(const TlsRecords&) = delete;

  // With kDone, `count` bytes were read, at least one.
  Step Read(MutableBytes into, std::size_t& count);
  // Taken from the socket and not read yet, roughly.
  std::size_t buffered() const;
  // The bytes stay where they are until Write() gives kDone or kEnded. Gives their number.
  std::size_t BeginWrite(std::span<const Bytes> pieces);
  Step Write();
  // Sends close_notify if the socket takes it now.
  void SayGoodbye();

  // Nothing more comes from the socket, although it may stay open.
  bool ended() const { return ended_ || at_end_; }
  // What TLS found wrong; empty if the connection merely ended.
  const std::string& failure() const { return failure_; }

 private:
  struct Box {
    Slice block;
    std::size_t begin = 0;
    std::size_t end = 0;
    std::size_t size() const { return end - begin; }
  };

  static bio_st* NewBio(TlsRecords* records);
  std::size_t TakeFromInbox(MutableBytes into);
  bool AddToOutbox(Bytes bytes);
  void FillInbox();
  Step SendOutbox();
  Bytes NextRecord(MutableBytes scratch);
  bool Encrypt();
  void End(int ssl_error);

  const int socket_;
  const TlsSession session_;
  const std::uint64_t records_per_key_;
  std::uint64_t records_written_ = 0;
  Box inbox_;
  Box outbox_;
  std::vector<Bytes> pieces_;  // not encrypted yet, the next one last
  std::size_t unwritten_ = 0;  // their bytes
  int takes_left_ = 0;         // from the inbox, in this Read()
  bool drained_ = false;       // the socket had no more, in this Read()
  bool busy_ = false;          // the last recv filled a small inbox
  bool at_end_ = false;        // of the socket
  bool ended_ = false;
  std::string failure_;
};

}  // namespace kronika
