// FetchCall: one Fetch under way: reads its partitions in turns, answers, or waits at them and
// reads again.
//
//   read all ──enough, error, or time over──> answer
//      ^  └──too little──> wait at every partition ──enough bytes more / a change / time over──┐
//      └───────────────────────────────────────────────────────────────────────────────────────┘
//
// On the request's loop. A round of reads is a FetchRound (fetch_round.h). Invariants:
// 1. It joins a partition's wait list with the answer to its read, so that nothing that is appended
//    later is missed. With a session it joins only the session's list, and each round of an
//    incremental fetch reads only the partitions that are ready then (fetch_session.h).
// 2. Being woken costs a count; the second read is posted once, however many appends a turn brings.
// 3. At most `max_bytes` are answered (and fetch.max.bytes, and the client's budget), except that
//    the first batch found is given whole.
// 4. It ends with its connection, and answers what there is when memory for requests is short.
// 5. A follower that has not heard yet of the offset asked for is given the time to hear of it.
// 6. A topic is read only with the right to it, and answered only if that right still holds.
// 7. A round that has records and leaves others unread does not wait for `min_bytes`: reads end
//    early at limits, whole batches and cached pieces, and no append would change that.
// 8. Partitions are read in turns (fetch_turns.h), and answered in the order of the request.
// 9. A round without room for records (net/fetch_memory.h) waits for memory instead of appends.
//
// Source: Kafka's fetch semantics (limits, minimum bytes); KIP-74.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "broker/kafka/records/fetch_round.h"
#include "broker/kafka/request/record_services.h"
#include "broker/kafka/request/request.h"
#include "broker/kafka/rights/access.h"
#include "broker/partition/waiting/wait_list.h"
#include "proto/kafka/fetch.h"

namespace kronika::broker {

inline constexpr std::int16_t kFetchTopicIdsFirstVersion = 13;

class FetchCall final : public std::enable_shared_from_this<FetchCall>, public FetchRound::Owner {
 public:
  // `request` is not needed any more when this returns. `session` is null, or was opened or changed
  // by it. `reply` is not used once the connection is gone.
  static void Start(const RecordServices& services, const RequestContext& context,
                    const kafka::FetchRequest& request, std::shared_ptr<FetchSession> session,
                    Reply<kafka::FetchResponse> reply);

  FetchCall(const RecordServices& services, const RequestContext& context,
            const kafka::FetchRequest& request, Reply<kafka::FetchResponse> reply);

 private:
  // One place in a partition's wait list, or in the session's.
  class Place final : public Waiter {
   public:
    explicit Place(FetchCall* call) : call_(call) {}
    void OnAppended(std::uint64_t bytes) override { call_->OnGrown(bytes); }
    void OnUnstableAppended(std::uint64_t bytes) override { call_->OnUnstableGrown(bytes); }
    void OnStableMoved() override { call_->OnStableMoved(); }
    void OnChanged() override { call_->OnChanged(); }

   private:
    FetchCall* const call_;
  };
  // Until the fetch first waits, the place only shows whether the connection is still there.
  class ConnectionPlace final : public Waiter {
   public:
    explicit ConnectionPlace(FetchCall* call) : call_(call) {}
    void OnAppended(std::uint64_t) override {
      if (is_armed_) call_->Hurry();
    }
    void OnChanged() override {
      if (is_armed_) call_->Drop();
    }
    void Arm() { is_armed_ = true; }

   private:
    FetchCall* const call_;
    bool is_armed_ = false;
  };

  struct SessionUse {
    std::shared_ptr<FetchSession> state = nullptr;  // null: the fetch has no session
    bool is_incremental = false;
    std::uint64_t read_at = 0;  // its generation when this round began
  };

  struct Target {
    PartitionRead read;
    KafkaError error = KafkaError::kNone;  // known before anything is read
    const kafka::FetchResponse::Topic* out_topic = nullptr;
    kafka::FetchResponse::Partition* out = nullptr;  // in response_
    bool is_behind = false;                          // its last read left records
  };

  void SetTargets(const kafka::FetchRequest& request);
  void ReadAll();
  void OnWatched(std::size_t target) override;
  void OnRead(std::size_t target, ReadOutcome& outcome) override;
  void OnAllRead() override;
  void Refuse(Target& target, KafkaError error);
  void Park();
  void OnGrown(std::uint64_t bytes);
  void OnUnstableGrown(std::uint64_t bytes);
  void OnStableMoved();
  void OnChanged();
  void Hurry();
  void ReadAgainSoon();
  void OnTimeOver();
  void CheckRightsAgain();
  void RememberTurns();
  void Finish();
  void Drop();

  const RecordServices& services_;
  const RequestContext context_;
  const std::shared_ptr<FetchTurns> turns_;  // a read may outlast the connection
  SessionUse session_;
  Reply<kafka::FetchResponse> reply_;
  kafka::FetchResponse response_;
  const Isolation isolation_;
  const std::string rack_;  // of the client; empty: it does not say
  std::size_t bytes_max_;   // both shrink with the client's budget
  std::size_t bytes_min_;
  const Instant deadline_;
  const rights::Right& right_;
  Index checked_at_;  // the image by which the targets were allowed
  std::vector<Target> targets_;
  std::deque<Place> places_;  // at the session, or at the targets that can be waited for
  ConnectionPlace connection_place_{this};
  TimerId timer_;

  FetchRound round_{services_, context_};
  std::uint64_t bytes_grown_ = 0;  // since this round began
  bool unstable_grown_ = false;    // since then, behind what read_committed sees
  bool must_answer_ = false;       // this round is the last: an error, a change, or no time left
  bool changed_ = false;           // a partition said so; the next round is the last
  bool waits_for_memory_ = false;
  bool is_parked_ = false;
  bool read_is_posted_ = false;
  bool finished_ = false;
};

}  // namespace kronika::broker
