// FetchSession: what one client fetches again and again. Its requests then name only what changed,
// and the answers only what is new (KIP-227).
//
//   a whole request ──Open──> every partition asked for, and what was told of it
//   the next ones ──Change──> Whole: all partitions are read ──> KeepNews: the answer
//
// The broker's loop. Invariants:
// 1. A session ends with its connection (decision 0019). Its id is unknown on any other.
// 2. All sessions together hold at most kPartitionsMax partitions; a client that would exceed that
//    gets no session, and sends whole requests.
// 3. The order of reading is not the session's, but its connection's (fetch_turns.h).
// 4. An error is told with every answer, and what changed meanwhile with the first one after it.
// 5. A session by ids remembers the names of its topics, which decide the error once an id is gone.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "base/ids.h"
#include "broker/kafka/request/services.h"
#include "proto/kafka/fetch.h"

namespace kronika::broker {

class FetchSession {
 public:
  static constexpr std::size_t kPartitionsMax = 1'000'000;  // some 200 MB

  // Null: the request names nothing or a partition twice, or there are too many in all sessions.
  // `by_id`: topics are named by id, not by name.
  static std::shared_ptr<FetchSession> Open(std::shared_ptr<FetchSessionTotals> totals,
                                            const kafka::FetchRequest& request, bool by_id);
  ~FetchSession();
  FetchSession(const FetchSession&) = delete;
  FetchSession& operator=(const FetchSession&) = delete;

  std::int32_t id() const { return id_; }
  bool empty() const { return partitions_.empty(); }
  // How many requests were taken; the next one has to carry this number.
  std::int32_t epoch() const { return epoch_; }

  // Takes what `request` adds, changes and forgets. With an error nothing has changed;
  // kFetchSessionIdNotFound: the session would become too large, and is of no more use.
  KafkaError Change(const kafka::FetchRequest& request, bool by_id);
  // Remembers the names of the session's topic ids that `image` knows.
  void ResolveNames(const metadata::Image& image);
  // `request` with all partitions of the session, and the remembered names. Its texts are good
  // until the next Change.
  kafka::FetchRequest Whole(const kafka::FetchRequest& request) const;

  // Notes what the answer to a whole request tells.
  void Note(const kafka::FetchResponse& response);
  // Leaves in the answer what is new, and notes it.
  void KeepNews(kafka::FetchResponse& response);

 private:
  struct Key {
    Uuid topic_id;      // or
    std::string topic;  // its name
    std::int32_t partition = 0;
    std::strong_ordering operator<=>(const Key&) const = default;
  };
  struct Fetched {
    kafka::FetchRequest::Partition asked;
    std::int64_t high_watermark = -1;  // as it was told last; -1: with an error, or never
    std::int64_t log_start_offset = -1;
  };

  FetchSession(std::shared_ptr<FetchSessionTotals> totals, bool by_id);
  template <class Topic>
  Key MakeKey(const Topic& topic, std::int32_t partition) const;
  // False: it has nothing new.
  bool Tell(const Key& key, const kafka::FetchResponse::Partition& told);

  const std::shared_ptr<FetchSessionTotals> totals_;
  const std::int32_t id_;
  const bool by_id_;
  std::int32_t epoch_ = 1;
  std::map<Key, Fetched> partitions_;
  std::map<Uuid, std::string> names_;  // of some of the topic ids in `partitions_`
};

}  // namespace kronika::broker
