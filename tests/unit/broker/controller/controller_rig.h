// A controller that is the only voter of the metadata group, over fakes.
#pragma once

#include <gtest/gtest.h>

#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "broker/controller/admin.h"
#include "broker/controller/controller_calls.h"
#include "metadata/store/codec.h"
#include "raft/fake/fake_log_store.h"
#include "tests/unit/broker/model/fake_gate.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker::controller_calls_test {

inline constexpr raft::ReplicaId kSelf{BrokerId{1}, Incarnation{}};

class ControllerCallsTest : public testing::Test, public raft::GroupHost {
 public:
  void Send(raft::Group&, raft::Message) override {}
  void MarkDirty(raft::Group&) override {
    loop_.Post([this] { group_->Process(); });
  }
  void InstallWanted(raft::Group&, raft::ReplicaId) override {}
  void StatusChanged(raft::Group&) override {}
  void LeadershipGained(const raft::Group&) override {}
  std::int64_t AgreedWallMs() const override { return loop_.WallNowMs(); }
  bool IsFirstLive(const raft::Group&) const override { return true; }
  void StoreFailed(const Error& error) override { ADD_FAILURE() << error.Describe(); }

 protected:
  virtual std::int32_t founders() const { return 1; }
  void SetUp() override {
    const metadata::World world(founders());
    const Uuid cluster = metadata::TestUuid(200);
    auto machine = std::make_unique<metadata::StateMachine>(
        metadata::StateMachine::Environment{loop_, kv_, NullLog()}, std::nullopt,
        metadata::FoundingImage(cluster, world.voters));
    machine_ = machine.get();
    ControllerEnvironment environment{loop_, NullLog(), *machine_, {}, cluster, world.voters};
    environment.gate = &gate_;
    service_ = std::make_unique<ControllerService>(std::move(environment));
    calls_ = std::make_unique<ControllerCalls>(
        *service_, rng_, [](const ReplacementRequest&, Done<void> done) { done({}); });
    machine_->SetStatusHandler([this](const auto& status) { service_->OnStatus(status); });
    machine_->SetOutcomeHandler([this](const raft::Entry& entry, const Status& outcome) {
      service_->OnOutcome(entry, outcome);
    });
    raft::GroupSpec spec{
        .id = kMetadataGroup, .self = kSelf, .created = raft::Created{.self = kSelf}};
    spec.recovered.start.membership = machine_->image()->metadata_group.FoundingMembership();
    spec.created->membership = spec.recovered.start.membership;
    group_ = std::make_shared<raft::Group>(
        raft::GroupEnvironment{loop_, store_, admission_, *this, rng_, {}}, std::move(spec),
        std::move(machine));
    service_->Bind(*group_);
    group_->Start();
    ASSERT_TRUE(
        scheduler_.RunUntilTrue([this] { return service_->leads(); }, std::chrono::seconds(10)));
    ASSERT_TRUE(Ask(CallKind::kRegister, metadata::EncodeStatement({{metadata::Registration(1)},
                                                                    {metadata::kFormatVersion}})));
  }

  Result<Slice> Ask(CallKind kind, std::string_view payload) {
    std::optional<Result<Slice>> answer;
    calls_->Handle(kind, Slice::CopyOf(payload), [&](auto result) { answer = std::move(result); });
    if (!scheduler_.RunUntilTrue([&] { return answer.has_value(); }, std::chrono::seconds(10)))
      return Fail(ErrorCode::kTimedOut, "no answer");
    return std::move(*answer);
  }
  metadata::TopicResult OnTopic(CallKind kind, std::string_view payload) {
    const auto answer = Ask(kind, payload);
    EXPECT_TRUE(answer);
    auto results = answer ? DecodePayload<op::TopicResults>(answer->bytes().subspan(sizeof(Index)))
                          : Result<op::TopicResults>();
    EXPECT_TRUE(results && results->size() == 1);
    return results && results->size() == 1 ? results->front() : metadata::TopicResult{};
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeGate gate_{loop_};
  FakeKvStore kv_store_{rng_};
  FakeKv kv_{kv_store_, loop_};
  raft::FakeLogDisk disk_;
  raft::FakeLogStore store_{loop_, disk_};
  raft::WriteAdmission admission_{store_, SIZE_MAX};
  metadata::StateMachine* machine_ = nullptr;
  std::unique_ptr<ControllerService> service_;
  std::unique_ptr<ControllerCalls> calls_;
  std::shared_ptr<raft::Group> group_;
};

}  // namespace kronika::broker::controller_calls_test
