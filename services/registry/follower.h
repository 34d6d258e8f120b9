// Follower keeps a view of _schemas up to date, and tells when the view has all that was committed
// before some moment (R4).
//
//   Confirm ─▶ [metadata, unless the topic is ours] ─▶ the leader's end ─▶ the view reaches it
//
// Called on the broker's loop; it uses two threads. Invariants:
// 1. A waiter is served only by a question that was sent after it came. Waiters share questions.
// 2. Every waiter is called once: by its deadline, or when the follower stops.
// 3. The last view stays while the topic cannot be read.
#pragma once

#include <list>
#include <optional>

#include "base/log.h"
#include "base/scope.h"
#include "metadata/configs/config_definition.h"
#include "metadata/image/image.h"
#include "services/registry/jobs.h"
#include "services/registry/topic_reader.h"

namespace kronika::registry {

History HistoryOf(const metadata::Image& image);

class Follower {
 public:
  static constexpr std::size_t kThreads = 2;

  struct Environment {
    Loop& loop;
    Log& log;
    Jobs jobs;
    client::ClientOptions client;
    metadata::ConfigMap topic_defaults;
    std::function<metadata::ImagePtr()> image;
    // An index of the metadata log that covers all that was committed before the call.
    std::function<void(Instant deadline, Callback<Index>)> confirmed_index;
    std::size_t parsed_text_bytes_max = 0;
    std::function<void()> on_new_view;  // before anybody who waits for it is answered
  };

  explicit Follower(Environment environment);

  // Once there is an image.
  void Start();
  void Stop();

  // Null until the topic has been read once.
  const ViewPtr& view() const { return view_; }
  // Both fail with kUnavailable, which says why.
  void Confirm(Instant deadline, Callback<void> done);
  void AwaitOffset(History history, std::int64_t end, Instant deadline, Callback<void> done);

  // Since the view was last renewed.
  Duration ViewAge() const { return scope_.Now() - renewed_at_; }
  // Why the last attempt to read or to confirm failed; empty if it did not.
  const std::string& trouble() const { return trouble_; }

 private:
  struct Waiter {
    enum class Stage : std::uint8_t { kNew, kAsking, kReading };
    Stage stage = Stage::kNew;
    Instant deadline;
    Callback<void> done;
    History history = {};  // these two, from kReading on
    std::int64_t end = 0;
  };

  void Read();
  void OnRead(Result<ViewPtr> read);
  void Publish(ViewPtr view);
  void Add(Waiter waiter);
  void BeginRound();
  void AwaitMetadata(Index index, Instant deadline);
  void AskForEnd();
  void EndRound(const History& history, const Result<std::int64_t>& end);
  void Settle();
  void WatchDeadlines();

  const Environment environment_;
  const std::shared_ptr<ParsedSchemas> parsed_ =
      std::make_shared<ParsedSchemas>(environment_.parsed_text_bytes_max);
  const std::shared_ptr<TopicReader> reader_;
  const std::shared_ptr<TopicClient> asker_;
  ViewPtr view_;
  Instant renewed_at_;
  std::string trouble_;
  std::list<Waiter> waiters_;
  std::optional<TimerId> read_pause_;  // none while a read is under way
  bool round_open_ = true;             // no round begins before the start
  bool watching_ = false;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::registry
