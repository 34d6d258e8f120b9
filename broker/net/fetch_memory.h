// FetchMemory: the memory for the records of all Fetch and ShareFetch requests of a broker, from
// before they are read until the socket has taken them (docs/decisions/0060).
//
// It has three pools. A connection uses the one that fits its last answer with records: quick (sent
// within a second), slow, or new (it had none). A lease is what one request holds.
//
// Each loop that serves clients has one, and they share the pools' bytes. Invariants:
// 1. No pool uses another's bytes, so slow and new readers cannot keep out the quick ones.
// 2. A fetch gets a quarter of what the others leave of its pool, or one batch.
// 3. Nothing is read into a full pool. Fetches wait, and a connection keeps its rank until it gets
//    records, however many of its fetches time out.
// 4. While a fetch waits, connections of its pool whose answers have not moved for kStallMax are
//    closed, no more than it takes. Those of another loop are, if that has borrowed bytes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/buffer.h"
#include "base/limits/shared_bytes.h"
#include "base/loop.h"

namespace kronika::broker::net {

class FetchLease;

enum class ReaderPace : std::uint8_t { kQuick, kSlow, kNew };

// What is remembered of a connection between its fetches.
struct FetchReader {
  std::function<void(std::string reason)> close = {};
  ReaderPace pace = ReaderPace::kNew;
  std::uint64_t rank = 0;  // 0: it has not waited since it last got records
};

struct FetchMemoryStats {
  std::size_t bytes = 0;
  std::size_t waiting = 0;
  std::uint64_t closed = 0;
};

// Any thread; copies refer to the same bytes.
struct FetchBudget {
  explicit FetchBudget(std::size_t bytes_max, std::size_t loops = 1)
      : quick(bytes_max / 2, loops), slow(bytes_max / 4, loops), fresh(bytes_max / 4, loops) {}

  SharedBytes quick;
  SharedBytes slow;
  SharedBytes fresh;
};

class FetchMemory : public std::enable_shared_from_this<FetchMemory> {
 public:
  static constexpr Duration kStallMax = std::chrono::seconds(10);

  // Made by make_shared. Leases that neither wait nor are used may outlive `loop`.
  FetchMemory(Loop& loop, const FetchBudget& budget);

  FetchMemoryStats stats() const;

 private:
  friend class FetchLease;
  using Waiting = std::multimap<std::uint64_t, FetchLease*>;  // by rank
  using Sending = std::list<FetchLease*>;                     // the longest without progress first
  struct Pool {
    explicit Pool(const SharedBytes& budget) : bytes(budget) {}
    bool is_full() const { return bytes.held() >= bytes.Limit(); }
    // With what other loops have borrowed.
    std::size_t Used() const { return bytes.held() + bytes.BorrowedByOthers(); }

    LoopBytes bytes;
    Waiting waiting;
    Sending sending;
    bool serve_is_posted = false;
    bool timer_is_set = false;
    bool is_watched = false;
  };

  void ScheduleServe(Pool& pool);
  void Serve(Pool& pool);
  void WatchWhileBorrowed(Pool& pool);
  bool CloseStalled(Pool& pool);

  Loop& loop_;
  std::array<Pool, 3> pools_;  // by ReaderPace
  std::uint64_t last_rank_ = 0;
  std::uint64_t closed_ = 0;
};

class FetchLease {
 public:
  FetchLease(std::shared_ptr<FetchMemory> memory, std::shared_ptr<FetchReader> reader);
  ~FetchLease() { Release(); }
  FetchLease(const FetchLease&) = delete;
  FetchLease& operator=(const FetchLease&) = delete;

  // Before each round of reads; the records of the last one were dropped.
  void Restart();
  // How large the whole answer may be now. 0: not even a first batch may be read.
  std::size_t AnswerBytesMax() const;
  // Whether the fetch may keep its records while it waits for more.
  bool may_linger() const { return pool_.Used() <= pool_.bytes.bytes_max() / 2; }
  // Charges a read of up to `bytes` until Hold() takes its result.
  void Reserve(std::size_t bytes);
  // Charges the whole blocks of `records`. Unless memory is plentiful, it first replaces small
  // slices of large blocks by copies.
  void Hold(Slices& records);
  // Frees records that Hold() has charged.
  void Drop(Slices& records);
  // `resume` runs once the pool has room, never inside the call. It should read at once.
  void Wait(Thunk resume);
  void StopWaiting();

  // For the connection: the answer is ready, or a part of it has left; all of it has left.
  void OnProgress();
  void OnSent();
  void Release();

 private:
  friend class FetchMemory;
  void SetCharge(std::size_t bytes);

  const std::shared_ptr<FetchMemory> memory_;
  const std::shared_ptr<FetchReader> reader_;
  FetchMemory::Pool& pool_;
  std::size_t held_ = 0;
  std::size_t charge_ = 0;  // `held_` and the read in flight
  Instant began_;
  Instant progressed_;
  Thunk resume_;
  std::optional<FetchMemory::Waiting::iterator> waiting_;
  std::optional<FetchMemory::Sending::iterator> sending_;
};

}  // namespace kronika::broker::net
