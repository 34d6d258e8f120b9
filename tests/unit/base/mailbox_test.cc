// Mailbox: order, answers, where callbacks live, and closing; then two real loops on two threads.
#include "base/mailbox.h"

#include <gtest/gtest.h>

#include <string>
#include <thread>

#include "base/fake/sim_loop.h"
#include "base/runtime/asio_loop.h"
#include "base/scope.h"

namespace kronika::mailbox_test {
namespace {

using std::chrono::milliseconds;

class MailboxTest : public testing::Test {
 protected:
  void TearDown() override {
    here_->Close();
    there_->Close();
  }
  Callback<int> NoteAnswer() {
    return [this](const Result<int>& answer) {
      seen_ += answer ? std::to_string(*answer) : answer.error().text;
    };
  }
  void Run() { scheduler_.RunFor(milliseconds(100)); }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop first_{scheduler_};
  SimLoop second_{scheduler_, {.process = first_.id()}};
  const Mailbox::Ends ends_ =
      Mailbox::Connect(first_, second_, [this] { return milliseconds(rng_.Below(10)); });
  Mailbox* const here_ = ends_.first.get();
  Mailbox* const there_ = ends_.second.get();
  std::string seen_;
};

TEST_F(MailboxTest, AnotherLoopOfTheProcessMayNotUseAnEndOrAScope) {
  Scope scope(first_);
  const auto run_on = [this](Loop& loop, const std::function<void()>& use) {
    loop.Post(use);
    Run();
  };
  SimLoop harness(scheduler_);
  const std::function<void()> uses[] = {[&] { here_->Send([] {}); }, [&] { scope.Post([] {}); },
                                        [&] { scope.RunAfter({}, [] {}); }};
  for (const auto& use : uses) {
    run_on(first_, use);
    run_on(harness, use);
    run_on(second_, [&] { scheduler_.Intervene(use); });
    EXPECT_DEATH(run_on(second_, use), "called from the wrong loop");
  }
}

TEST(RealLoop, IsCurrentOnItsThreadAndWhileItDoesNotRun) {
  AsioLoop loop;
  std::vector<bool> seen;
  const auto ask_here_and_there = [&] {
    seen.push_back(loop.IsCurrent());
    std::jthread([&] { seen.push_back(loop.IsCurrent()); }).join();
  };
  loop.Post(ask_here_and_there);
  ASSERT_TRUE(loop.RunUntil([&] { return !seen.empty(); }, std::chrono::seconds(30)));
  ask_here_and_there();
  EXPECT_EQ(seen, (std::vector{true, false, true, true}));
}

TEST_F(MailboxTest, KeepsTheOrderWhateverTheDelays) {
  std::string sent;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    here_->Send([this, letter] { seen_ += letter; });
    sent += letter;
    scheduler_.RunFor(milliseconds(2));
  }
  Run();
  EXPECT_EQ(seen_, sent);
}

TEST_F(MailboxTest, ATurnsMessagesCrossTogether) {
  for (int i = 0; i < 100; ++i) here_->Send([this] { seen_ += '.'; });
  Run();
  EXPECT_EQ(seen_.size(), 100U);
  EXPECT_EQ(scheduler_.events_run(), 2U) << "one on each loop";
}

TEST_F(MailboxTest, AnAnswerKeepsItsPlaceAmongTheMessagesOfItsEnd) {
  here_->Ask<int>(
      [this](Callback<int> answer) {
        there_->Send([this] { seen_ += "before "; });
        answer(7);
        there_->Send([this] { seen_ += " after"; });
      },
      NoteAnswer());
  EXPECT_EQ(seen_, "");
  Run();
  EXPECT_EQ(seen_, "before 7 after");
}

TEST_F(MailboxTest, AnswersMayComeInAnotherOrderThanTheirQuestions) {
  Callback<int> kept;
  here_->Ask<int>([&kept](Callback<int> answer) { kept = std::move(answer); }, NoteAnswer());
  here_->Ask<int>([](Callback<int> answer) { answer(Fail(ErrorCode::kBusy, "busy ")); },
                  NoteAnswer());
  Run();
  kept(1);
  Run();
  EXPECT_EQ(seen_, "busy 1");
}

TEST_F(MailboxTest, ADroppedAnswerFreesItsCallbackOnTheAskingLoop) {
  const auto held = std::make_shared<int>();
  here_->Ask<int>([this](Callback<int>) { first_.Pause(); },
                  [this, held](const Result<int>&) { seen_ += "answered"; });
  Run();
  EXPECT_EQ(held.use_count(), 2);
  first_.Resume();
  Run();
  EXPECT_EQ(held.use_count(), 1);
  EXPECT_EQ(seen_, "");
}

TEST_F(MailboxTest, AClosedEndRunsNothingMore) {
  here_->Send([this] {
    seen_ += "first";
    there_->Close();
  });
  here_->Send([this] { seen_ += "second"; });
  const auto held = std::make_shared<int>();
  here_->Ask<int>([](Callback<int> answer) { answer(1); }, [held](const Result<int>&) {});
  Run();
  EXPECT_EQ(seen_, "first");
  here_->Close();
  EXPECT_EQ(held.use_count(), 1);
}

TEST_F(MailboxTest, ASuspendedEndFailsItsQuestionsAndStillSendsMessages) {
  second_.Pause();
  int carried_out = 0;
  const auto count = [&carried_out](Callback<int> answer) { answer(++carried_out); };
  here_->Ask<int>(count, NoteAnswer());
  Run();
  here_->Suspend({ErrorCode::kUnavailable, "stalled "});
  EXPECT_TRUE(here_->suspended());
  EXPECT_EQ(seen_, "stalled ");
  here_->Ask<int>(count, NoteAnswer());
  EXPECT_EQ(seen_, "stalled stalled ");
  here_->Send([this] { seen_ += "message"; });
  second_.Resume();
  Run();
  EXPECT_EQ(carried_out, 1) << "only the question that had left";
  EXPECT_EQ(seen_, "stalled stalled message");
}

TEST_F(MailboxTest, AfterResumeALateAnswerIsNotTakenForThatOfANewQuestion) {
  second_.Pause();
  here_->Ask<int>([](Callback<int> answer) { answer(1); }, NoteAnswer());
  here_->Suspend({ErrorCode::kUnavailable, "stalled "});
  here_->Resume();
  EXPECT_FALSE(here_->suspended());
  here_->Ask<int>([](Callback<int> answer) { answer(2); }, NoteAnswer());
  second_.Resume();
  Run();
  EXPECT_EQ(seen_, "stalled 2");
}

TEST_F(MailboxTest, ACallbackThatClosesTheEndStopsTheFailuresOfASuspension) {
  const auto answer_one = [](Callback<int> answer) { answer(1); };
  here_->Ask<int>(answer_one, [this](const Result<int>&) { here_->Close(); });
  here_->Ask<int>(answer_one, NoteAnswer());
  here_->Suspend({ErrorCode::kUnavailable, "stalled"});
  Run();
  EXPECT_EQ(seen_, "");
}

TEST_F(MailboxTest, ADirectConnectionAnswersInsideTheCall) {
  const auto [near, far] = Mailbox::ConnectDirectly();
  int value = 3;
  RemoteTo(*near, value).Ask<int>([](int& it, Callback<int> answer) { answer(it); }, NoteAnswer());
  EXPECT_EQ(seen_, "3");
  near->Close();
  CallAcross(*near, [this](int number) { seen_ += std::to_string(number); })(4);
  EXPECT_EQ(seen_, "3");
}

TEST(MailboxThreads, EachSideRunsOnItsOwnThread) {
  constexpr int kQuestions = 20'000;
  AsioLoop asking;
  AsioLoop answering;
  const Mailbox::Ends ends = Mailbox::Connect(asking, answering);
  std::thread thread([&answering] { answering.Run(); });
  const std::thread::id own_thread = std::this_thread::get_id();
  int counter = 0;  // of the answering loop
  int answered = 0;
  const Remote<int> remote = RemoteTo(*ends.first, counter);
  const auto ask = [&] {
    remote.Ask<int>(
        [own_thread](int& count, Callback<int> answer) {
          EXPECT_NE(std::this_thread::get_id(), own_thread);
          answer(++count);
        },
        [&](const Result<int>& answer) {
          EXPECT_EQ(std::this_thread::get_id(), own_thread);
          EXPECT_EQ(answer, ++answered);
        });
  };
  for (int i = 0; i < kQuestions; ++i) asking.Post(ask);
  EXPECT_TRUE(asking.RunUntil([&] { return answered == kQuestions; }, std::chrono::minutes(1)));
  answering.Stop();
  thread.join();
  ends.first->Close();
  ends.second->Close();
}

}  // namespace
}  // namespace kronika::mailbox_test
