// FetchSession: the partitions that one client fetches repeatedly. Its requests then name only what
// changed, its responses only what is new (KIP-227), and the broker reads only ready partitions.
//
// A partition is *ready* if reading it could add something to a response. That is so if
// * its wait list was notified, or the client named another leader epoch, since it was last read;
// * its last response was an error or a preferred replica;
// * its fetch offset is not at the end that the last response reported, whichever limit left it so;
// * its topic was deleted, replaced or denied, or the client fetches with other Options;
// * or the rolling recheck has reached it. That finds changes without a notification, such as a
//   follower in the client's rack that has caught up.
//
// On the request's loop. Invariants:
// 1. A session ends with its connection (decision 0019). Its id is unknown on any other.
// 2. All sessions together hold at most kPartitionsMax partitions, where each topic of a session
//    after the first counts as one more. A client that would exceed that sends full requests.
// 3. The order of reading is not the session's, but its connection's (fetch_turns.h).
// 4. Each partition is in the ready list, or in its replica's wait list, or in both.
// 5. A session by ids remembers the names of its topics, which decide the error once an id is gone.
// 6. Fetches keep no pointers into a session, because a pipelined request may change it.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "broker/kafka/request/record_services.h"
#include "broker/kafka/rights/access.h"
#include "proto/kafka/fetch.h"

namespace kronika::broker {

class FetchSession {
 public:
  static constexpr std::size_t kPartitionsMax = 1'000'000;  // some 200 MB
  // Each partition is rechecked once in this period, as far as the limit for one fetch allows.
  static constexpr Duration kRecheckPeriod = std::chrono::seconds(30);
  static constexpr std::int64_t kRechecksPerFetchMax = 256;

  // The parts of a request on which the response of every partition depends.
  struct Options {
    std::int16_t version = 0;
    Isolation isolation = Isolation::kReadUncommitted;
    std::size_t rack_hash = 0;
    const rights::Right* right = nullptr;
    std::shared_ptr<const metadata::Caller> caller = nullptr;
    bool operator==(const Options&) const = default;
  };

  // Null: the request names nothing or a partition twice, or there are too many in all sessions.
  // `by_id`: topics are named by id, not by name.
  static std::shared_ptr<FetchSession> Open(std::shared_ptr<FetchSessionTotals> totals,
                                            const kafka::FetchRequest& request, bool by_id);
  ~FetchSession();
  FetchSession(const FetchSession&) = delete;
  FetchSession& operator=(const FetchSession&) = delete;

  std::int32_t id() const { return id_; }
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // Grows with each change of a partition.
  std::uint64_t generation() const { return generation_; }
  // Passes on the notifications of all watched partitions.
  WaitList& waiters() { return waiters_; }

  // Takes what `request` adds, changes and forgets. kFetchSessionIdNotFound: the session would
  // become too large, and has to be dropped. With other errors nothing has changed.
  KafkaError Change(const kafka::FetchRequest& request, bool by_id);
  // Once for each request, before it reads: finds the ready partitions that nobody notifies of.
  // After a metadata change this visits each topic.
  void BeginFetch(Options options, const rights::Access& access, Instant now);
  // A request for the ready partitions, with the remembered names, good until the next Change.
  kafka::FetchRequest CollectReady();
  // When the partition has been read. It stays in `replica` after the fetch has ended.
  void Watch(const kafka::FetchResponse::Topic& topic, std::int32_t number, WaitList& replica);
  // Remembers what `response` reports, and removes from an incremental one what the client knows.
  // Its reads began at generation `read_at`.
  void FinishFetch(kafka::FetchResponse& response, std::uint64_t read_at, bool is_incremental);

 private:
  struct TopicKey {
    Uuid id;  // or
    std::string name;
    std::strong_ordering operator<=>(const TopicKey&) const = default;
  };
  struct Offsets {
    std::int64_t high_watermark = -1;
    std::int64_t last_stable = -1;
    std::int64_t log_start = -1;
    bool operator==(const Offsets&) const = default;
  };
  struct Topic;
  struct Entry final : Waiter {
    void OnAppended(std::uint64_t bytes) override;
    void OnUnstableAppended(std::uint64_t bytes) override;
    void OnStableMoved() override;
    void OnChanged() override;

    Topic* topic = nullptr;
    std::int32_t number = 0;
    std::int32_t leader_epoch = -1;
    std::int32_t bytes_max = 0;
    bool is_listed = false;  // in `ready_`
    bool is_stale = true;    // `reported` may be out of date
    std::int64_t offset = 0;
    std::uint64_t changed_at = 0;  // a generation
    Offsets reported;              // all -1 before the first response, and after an error
  };
  struct Topic {
    FetchSession* session = nullptr;
    const TopicKey* key = nullptr;
    std::string name;  // of a topic id, once it was known
    Uuid readable_id;  // zero: unknown or denied
    bool is_resolved = false;
    std::map<std::int32_t, Entry> entries;  // never empty
  };

  FetchSession(std::shared_ptr<FetchSessionTotals> totals, bool by_id);
  template <class Named>
  TopicKey KeyOf(const Named& topic) const;
  template <class Named>
  Topic* FindTopic(const Named& topic);
  static Entry* FindEntry(Topic* topic, std::int32_t number);
  // False: there is no room for all of its partitions.
  bool AddOrUpdate(const kafka::FetchRequest::Topic& asked);
  void Forget(const kafka::FetchRequest& request);
  void Enlist(Entry& entry);
  void Invalidate(Entry& entry);
  bool IsReady(const Entry& entry) const;
  void Resolve(Topic& topic, const rights::Access& access);
  void RecheckSome(Instant now);
  // False: the client knows all of it.
  bool Remember(Entry& entry, const kafka::FetchResponse::Partition& told, std::uint64_t read_at);

  const std::shared_ptr<FetchSessionTotals> totals_;
  const std::int32_t id_;
  const bool by_id_;
  std::int32_t epoch_ = 1;  // of the next request
  std::map<TopicKey, Topic> topics_;
  std::size_t size_ = 0;
  std::vector<Entry*> ready_;  // CollectReady drops those that are no longer ready
  std::uint64_t generation_ = 0;
  WaitList waiters_;
  Options options_;
  Index resolved_at_;  // the image by which all topics were resolved
  Instant rechecked_at_;
  TopicKey rechecked_topic_;  // the recheck continues behind this partition
  std::int32_t rechecked_number_ = -1;
};

}  // namespace kronika::broker
