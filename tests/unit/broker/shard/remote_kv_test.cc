// RemoteKv: what the store on the other loop is asked, and what comes back.
#include "broker/shard/remote_kv.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"

namespace kronika::remote_kv_test {
namespace {

using std::chrono::milliseconds;

class RemoteKvTest : public testing::Test {
 protected:
  void TearDown() override {
    ends_.first->Close();
    ends_.second->Close();
  }
  // The completion notes the value, or '!' for a failure.
  void Put(const std::string& key, const std::string& value,
           Durability durability = Durability::kBuffered) {
    KvBatch batch;
    batch.Put(key, value);
    remote_->Apply(std::move(batch), durability,
                   [this, value](const Status& status) { completed_ += status ? value : "!"; });
  }
  std::string Get(std::string_view key) const { return kv_.Get(key).value().value_or(""); }
  void Run() { scheduler_.RunFor(milliseconds(100)); }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop shard_{scheduler_};
  SimLoop main_{scheduler_};
  FakeKvStore store_{rng_};
  FakeKv kv_{store_, main_};
  const Mailbox::Ends ends_ =
      Mailbox::Connect(shard_, main_, [this] { return milliseconds(rng_.Below(10)); });
  std::optional<RemoteKv> remote_{std::in_place, shard_, *ends_.first, kv_};
  std::string completed_;
};

TEST_F(RemoteKvTest, BatchesTakeEffectAndCompleteInOrder) {
  std::string sent;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    Put("key", std::string(1, letter));
    sent += letter;
    if (letter % 3 == 0) scheduler_.RunFor(milliseconds(2));
  }
  Run();
  EXPECT_EQ(completed_, sent);
  EXPECT_EQ(remote_->Get("key").value().value_or(""), "z");
}

TEST_F(RemoteKvTest, TheBatchesOfATurnBecomeOne) {
  Put("a", "1");
  Put("b", "2");
  EXPECT_EQ(completed_, "");
  Run();
  EXPECT_EQ(completed_, "12");
  EXPECT_EQ(store_.unsynced_batches(), 1U);
}

TEST_F(RemoteKvTest, OneSyncedBatchSyncsItsTurnAndNoLaterOne) {
  Put("a", "1");
  Put("b", "2", Durability::kSynced);
  Put("c", "3");
  Run();
  Put("d", "4");
  Run();
  EXPECT_EQ(completed_, "1234");
  store_.CrashLosing(1000);
  EXPECT_EQ(Get("a") + Get("b") + Get("c") + Get("d"), "123");
}

TEST_F(RemoteKvTest, AFailureReachesEveryBatchOfTheTurn) {
  store_.FailNextApply();
  Put("a", "1");
  Put("b", "2", Durability::kSynced);
  Run();
  EXPECT_EQ(completed_, "!!");
  EXPECT_TRUE(store_.pairs().empty());
}

TEST_F(RemoteKvTest, NothingCompletesAfterItsEnd) {
  main_.Pause();
  Put("a", "1");
  Run();
  remote_.reset();
  main_.Resume();
  Run();
  EXPECT_EQ(Get("a"), "1");
  EXPECT_EQ(completed_, "");
}

}  // namespace
}  // namespace kronika::remote_kv_test
