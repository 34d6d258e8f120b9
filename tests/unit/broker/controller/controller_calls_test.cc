// ControllerCalls: what brokers ask of a controller.
#include "broker/controller/controller_calls.h"

#include <gtest/gtest.h>

#include <map>

#include "broker/controller/admin.h"
#include "broker/leadership/leadership.h"
#include "broker/mirror/changes.h"
#include "metadata/image/mirror_lookup.h"
#include "metadata/store/codec.h"
#include "tests/unit/broker/controller/controller_rig.h"
#include "tests/unit/broker/controller/example_operation.pb.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker::controller_calls_test {
namespace {

// A frame came once more, behind the deletion of what it had created, and the next start found two
// groups under one topic (kronika-sim cluster, seed 856).
TEST_F(ControllerCallsTest, AQuestionThatComesTwiceDoesNotBringBackATopicsId) {
  const std::string create =
      EncodePayload(op::CreateTopics::Request{.topics = {{.name = "d", .partitions = 1}}});
  const auto first = OnTopic(CallKind::kCreateTopics, create);
  ASSERT_FALSE(first.refusal);
  const auto there = OnTopic(CallKind::kCreateTopics, create);
  ASSERT_TRUE(there.refusal);
  EXPECT_EQ(there.refusal->code, metadata::RefusalCode::kTopicExists);
  const auto deleted =
      OnTopic(CallKind::kDeleteTopics, EncodePayload(op::DeleteTopics::Request{
                                           {"d", first.id, {}, metadata::DeleteIntent::kForGood}}));
  ASSERT_FALSE(deleted.refusal);
  ASSERT_FALSE(machine_->image()->FindTopic("d"));
  const auto again = OnTopic(CallKind::kCreateTopics, create);
  ASSERT_FALSE(again.refusal);
  EXPECT_NE(again.id, first.id);
  EXPECT_EQ(machine_->image()->FindTopic("d")->id, again.id);
}

TEST_F(ControllerCallsTest, TheControllerKnowsTheCopiesOfItsLog) {
  const auto answer = Ask(CallKind::kDescribeQuorum, "");
  ASSERT_TRUE(answer);
  const auto quorum = DecodePayload<Quorum>(answer->bytes());
  ASSERT_TRUE(quorum);
  EXPECT_EQ(quorum->leader, kSelf.broker);
  EXPECT_EQ(quorum->commit, group_->status().commit);
  const QuorumMember self{
      .broker = kSelf.broker, .voter = true, .heard = true, .last = group_->status().last};
  EXPECT_EQ(quorum->members, std::vector{self});
}

// Released programs say nothing of what they know, which is 1.
TEST_F(ControllerCallsTest, ABrokerThatIsTooOldIsToldSo) {
  const auto refused =
      Ask(CallKind::kRegister, metadata::EncodeRecords({metadata::Registration(1, 2)}));
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().text.find("upgrade the broker"), std::string::npos);
  EXPECT_EQ(machine_->image()->FindBroker(BrokerId{1})->boot_epoch, 1u);
}

// Each of two commands was looked at as if the other broker stayed.
TEST_F(ControllerCallsTest, OfTwoBrokersThatAreDrainedTogetherOneIs) {
  ASSERT_TRUE(Ask(CallKind::kRegister, metadata::EncodeStatement({{metadata::Registration(2)},
                                                                  {metadata::kFormatVersion}})));
  std::vector<Done<void>> checks;
  calls_->SetStateCheck(
      [&](const StateRequest&, Done<void> done) { checks.push_back(std::move(done)); });
  std::vector<Result<Slice>> answers;
  for (const std::int32_t broker : {1, 2}) {
    const StateRequest request{.broker = {broker}, .change = metadata::StateChange::kDrain};
    calls_->Handle(CallKind::kChangeState, Slice::CopyOf(EncodePayload(request)),
                   [&](auto answer) { answers.push_back(std::move(answer)); });
  }
  ASSERT_TRUE(scheduler_.RunUntilTrue([&] { return checks.size() == 2; }, std::chrono::seconds(1)));
  for (auto& check : checks) check({});
  ASSERT_TRUE(
      scheduler_.RunUntilTrue([&] { return answers.size() == 2; }, std::chrono::seconds(5)));
  EXPECT_TRUE(answers[0]);
  ASSERT_FALSE(answers[1]);
  EXPECT_NE(answers[1].error().text.find("run the command again"), std::string::npos);
  EXPECT_EQ(machine_->image()->FindBroker({1})->state, metadata::BrokerState::kDrained);
  EXPECT_EQ(machine_->image()->FindBroker({2})->state, metadata::BrokerState::kServing);
}

TEST_F(ControllerCallsTest, TheVersionThatIsThereNeedsNoDecision) {
  const auto raised =
      Ask(CallKind::kRaiseVersion,
          EncodePayload(op::RaiseVersion::Request{.version = metadata::kFormatVersion}));
  ASSERT_TRUE(raised);
  EXPECT_EQ(*DecodePayload<Index>(raised->bytes()), machine_->image()->applied);
  const auto beyond =
      Ask(CallKind::kRaiseVersion,
          EncodePayload(op::RaiseVersion::Request{.version = metadata::kFormatVersion + 1}));
  ASSERT_FALSE(beyond);
  EXPECT_NE(beyond.error().text.find("broker 1 supports up to"), std::string::npos);
}

// Broker 2 agrees to everything, until it is cut off.
class OneOfThreeControllerTest : public ControllerCallsTest {
 public:
  void Send(raft::Group&, raft::Message asked) override {
    using enum raft::MessageType;
    if (cut_off_ || asked.to.broker != BrokerId{2}) return;
    const std::map<raft::MessageType, raft::MessageType> responses{
        {kPreVote, kPreVoteResponse},
        {kVote, kVoteResponse},
        {kAppend, kAppendResponse},
        {kHeartbeat, kHeartbeatResponse}};
    if (!asked.entries.empty()) last_ = asked.entries.back().index;
    const raft::Message answer{.type = responses.at(asked.type),
                               .from = asked.to,
                               .to = kSelf,
                               .term = asked.term,
                               .log_index = last_,
                               .hint_index = last_,
                               .read_context = asked.read_context};
    loop_.Post([this, answer] { group_->Step(answer); });
  }

 protected:
  std::int32_t founders() const override { return 3; }

  bool cut_off_ = false;
  Index last_;
};

// Its successor may have created the topic (kronika-sim cluster).
TEST_F(OneOfThreeControllerTest, OnlyWithAQuorumDoesItSayThatATopicIsUnknown) {
  const std::string deletion = EncodePayload(op::DeleteTopics::Request{{.name = "d"}});
  EXPECT_TRUE(OnTopic(CallKind::kDeleteTopics, deletion).refusal);
  cut_off_ = true;
  std::optional<Result<Slice>> answer;
  calls_->Handle(CallKind::kDeleteTopics, Slice::CopyOf(deletion),
                 [&](auto result) { answer = std::move(result); });
  scheduler_.RunFor(std::chrono::milliseconds(100));
  EXPECT_FALSE(answer);
  group_->Step({.type = raft::MessageType::kAppend,
                .from = {BrokerId{3}, Incarnation{}},
                .to = kSelf,
                .term = Term{9}});
  scheduler_.RunFor(std::chrono::milliseconds(100));
  ASSERT_TRUE(answer && !*answer);
  EXPECT_EQ(answer->error().code, ErrorCode::kNotLeader);
}

// The broker that forwarded these calls let them pass, as one does that has not heard of a change.
class EnforcingControllerTest : public ControllerCallsTest {
 protected:
  void SetUp() override {
    ControllerCallsTest::SetUp();
    topic_ = OnTopic(CallKind::kCreateTopics,
                     EncodePayload(op::CreateTopics::Request{.topics = {{.name = "t"}}}))
                 .id;
    const metadata::AlterRequest enforce{
        .scope = metadata::ConfigScope::kBroker,
        .changes = {{.name = "kronika.rights", .value = "enforce"}}};
    ASSERT_TRUE(AskAs(metadata::TheCluster(), CallKind::kAlterConfigs,
                      EncodePayload(op::AlterConfigs::Request{{enforce}})));
  }
  Result<Slice> AskAs(const metadata::Caller& caller, CallKind kind, std::string_view payload) {
    return Ask(CallKind::kForCaller,
               EncodePayload(ForCaller{caller, kind, Slice::CopyOf(payload)}));
  }
  metadata::TopicResult OnTopicAs(const metadata::Caller& caller, CallKind kind,
                                  std::string_view payload) {
    return OnTopic(CallKind::kForCaller,
                   EncodePayload(ForCaller{caller, kind, Slice::CopyOf(payload)}));
  }

  const metadata::Caller alice_{"User:alice", "10.0.0.1"};
  Uuid topic_;
};

TEST_F(EnforcingControllerTest, CallsAboutTheClusterNeedACallerWithTheRight) {
  const std::pair<CallKind, std::string> calls[] = {
      {CallKind::kRaiseVersion,
       EncodePayload(op::RaiseVersion::Request{.version = metadata::kFormatVersion})},
      {CallKind::kMovePartitions, EncodePayload(op::MovePartitions::Request{})},
      {CallKind::kChangeAccess, EncodePayload(op::ChangeAccess::Request{metadata::AclFilter{}})},
      {CallKind::kChangeState, EncodePayload(StateRequest{.broker = {9}})},
      {CallKind::kReplaceLostBroker, EncodePayload(ReplacementRequest{{9}, metadata::TestUuid(9)})},
      {CallKind::kDescribeQuorum, ""}};
  const auto code = [](const Result<Slice>& answer) {
    return answer ? std::nullopt : std::optional(answer.error().code);
  };
  for (const auto& [kind, payload] : calls) {
    SCOPED_TRACE(std::to_underlying(kind));
    EXPECT_EQ(code(AskAs(alice_, kind, payload)), ErrorCode::kDenied);
    EXPECT_EQ(code(Ask(kind, payload)), ErrorCode::kNotLeader);
    EXPECT_NE(code(AskAs(metadata::TheCluster(), kind, payload)), ErrorCode::kDenied);
  }
}

TEST_F(EnforcingControllerTest, CallsAboutTopicsChangeNothingAndTellNothing) {
  const Index before = machine_->image()->applied;
  const std::pair<CallKind, std::string> calls[] = {
      {CallKind::kCreateTopics,
       EncodePayload(op::CreateTopics::Request{.topics = {{.name = "t"}}})},
      {CallKind::kCreatePartitions,
       EncodePayload(op::CreateTopics::Request{.topics = {{.name = "t", .partitions = 2}}})},
      {CallKind::kDeleteTopics, EncodePayload(op::DeleteTopics::Request{{.name = "t"}})},
      {CallKind::kDeleteTopics, EncodePayload(op::DeleteTopics::Request{{.name = "absent"}})}};
  for (const auto& [kind, payload] : calls)
    EXPECT_EQ(OnTopicAs(alice_, kind, payload).refusal.value().code,
              metadata::RefusalCode::kTopicDenied);
  EXPECT_EQ(OnTopicAs(alice_, CallKind::kDeleteTopics,
                      EncodePayload(op::DeleteTopics::Request{{.id = topic_}}))
                .name,
            "");
  const metadata::AlterRequest alter{.subject = "t",
                                     .changes = {{.name = "retention.ms", .value = "1"}}};
  EXPECT_TRUE(
      AskAs(alice_, CallKind::kAlterConfigs, EncodePayload(op::AlterConfigs::Request{{alter}})));
  EXPECT_EQ(machine_->image()->applied, before);
}

TEST_F(EnforcingControllerTest, TheAddressCountsAndTheBatchNamesItsAuthor) {
  const metadata::AclAdded acl{{.name = "t", .principal = "User:alice", .host = "10.0.0.1"}};
  ASSERT_TRUE(AskAs(metadata::TheCluster(), CallKind::kChangeAccess,
                    EncodePayload(op::ChangeAccess::Request{acl})));
  metadata::Records batch;
  machine_->SetRecordsHandler([&](const auto&, const auto& records) { batch = records; });
  const std::string payload = EncodePayload(op::DeleteTopics::Request{{.name = "t"}});
  EXPECT_TRUE(OnTopicAs({"User:alice", "10.0.0.2"}, CallKind::kDeleteTopics, payload).refusal);
  EXPECT_FALSE(OnTopicAs(alice_, CallKind::kDeleteTopics, payload).refusal);
  ASSERT_EQ(batch.size(), 2u);
  EXPECT_EQ(batch[0], metadata::Record(metadata::AskedBy{"User:alice", "10.0.0.1"}));
}

// This is all that a new operation consists of.
struct SetRetention {
  static constexpr OperationSpec kSpec{.kind = CallKind{999},
                                       .rights = OnCluster(metadata::Operation::kAlterConfigs),
                                       .repeatable = true};
  using Request = example::SetRetention;
  using Response = example::RetentionSet;
  static Result<Plan<Response>> Decide(const op::View& view, const Request& request) {
    const auto topic = view.image.FindTopic(request.topic());
    if (!topic) return Fail(ErrorCode::kNotFound, "there is no such topic");
    Plan<Response> plan;
    plan.records.emplace_back(metadata::ConfigSet{.subject = topic->name,
                                                  .name = "retention.ms",
                                                  .value = std::to_string(request.retention_ms())});
    plan.response.set_partitions(static_cast<std::uint32_t>(topic->partitions.size()));
    return plan;
  }
};

// The broker's calls come back to it as those of a peer, so they take the whole way.
class DeclaredOperationTest : public EnforcingControllerTest {
 protected:
  void RegisterAndServe() {
    calls_->Register<SetRetention>();
    calls_->Serve(peers_);
  }
  bool Deliver(BrokerId to, std::optional<raft::Call> call,
               std::optional<raft::CallAnswer> answer) {
    if (call) ++sent_;
    if (answer && std::exchange(lose_answer_, false))
      answer->result = Fail(ErrorCode::kUnavailable, "the connection was lost");
    loop_.Post([this, to, call, answer] {
      if (call) peers_.OnCall(to, *call);
      if (answer) peers_.OnAnswer(to, *answer);
    });
    return true;
  }
  Result<example::RetentionSet> SetAs(const metadata::Caller& caller, const std::string& topic) {
    example::SetRetention request;
    request.set_topic(topic);
    request.set_retention_ms(5);
    std::optional<Result<example::RetentionSet>> response;
    admin_.Call<SetRetention>(caller, request, loop_.Now() + std::chrono::seconds(5),
                              [&](auto result) { response = std::move(result); });
    scheduler_.RunUntilTrue([&] { return response.has_value(); }, std::chrono::seconds(10));
    return response.value();
  }

  int sent_ = 0;
  bool lose_answer_ = false;
  raft::Calls peers_{loop_, 1, std::bind_front(&DeclaredOperationTest::Deliver, this)};
  raft::LeaderStates leaders_;
  Leadership view_{leaders_, [this] { return machine_->image(); }, nullptr};
  ControllerLink link_{{loop_, peers_, nullptr, BrokerId{2}, [](CallKind) { return kSelf.broker; },
                        [](BrokerId) { return true; }}};
  Admin admin_{{loop_, link_, view_, leaders_, BrokerId{2}, nullptr}};
};

TEST_F(DeclaredOperationTest, ItIsForwardedCheckedAndApplied) {
  RegisterAndServe();
  metadata::Records batch;
  machine_->SetRecordsHandler([&](const auto&, const auto& records) { batch = records; });
  EXPECT_EQ(SetAs(alice_, "t").error().code, ErrorCode::kDenied);
  EXPECT_EQ(SetAs(metadata::TheCluster(), "absent").error().code, ErrorCode::kNotFound);
  EXPECT_EQ(AskAs(alice_, SetRetention::kSpec.kind, "\xff").error().code, ErrorCode::kCorruption);
  EXPECT_TRUE(batch.empty());
  EXPECT_EQ(SetAs(metadata::TheCluster(), "t").value().partitions(),
            machine_->image()->FindTopic("t")->partitions.size());
  ASSERT_EQ(batch.size(), 2u);
  EXPECT_TRUE(std::holds_alternative<metadata::AskedBy>(batch[0])) << "the audit line's author";
  EXPECT_EQ(*machine_->image()->FindTopic("t")->Config("retention.ms"), "5");
}

TEST_F(DeclaredOperationTest, ARepeatableOneIsSentAgainWhenItsAnswerIsLost) {
  RegisterAndServe();
  lose_answer_ = true;
  EXPECT_TRUE(SetAs(metadata::TheCluster(), "t"));
  EXPECT_EQ(sent_, 2);
}

TEST_F(DeclaredOperationTest, AMirrorLinkVoidsBlocksOfProducerIdsAndFollowsTopics) {
  RegisterAndServe();
  const Instant deadline = loop_.Now() + std::chrono::seconds(5);
  std::int64_t id = -1;
  admin_.AllocateProducerId([&](ProducerIdentity given) { id = given.id; });
  ASSERT_TRUE(scheduler_.RunUntilTrue([&] { return id == 0; }, std::chrono::seconds(1)));
  const metadata::MirrorLinkCreated link{
      {.name = "l", .bootstrap = {"h:1"}, .source_cluster = "c"}};
  ChangeMirrors(admin_, alice_, {link}, deadline, [](auto done) { EXPECT_FALSE(done); });
  ChangeMirrors(admin_, metadata::TheCluster(), {link}, deadline, [](auto) {});
  scheduler_.RunFor(std::chrono::seconds(1));
  const auto* created = metadata::FindMirrorLink(*machine_->image(), "l");
  ASSERT_TRUE(created);
  admin_.AllocateProducerId([&](ProducerIdentity given) { id = given.id; });
  const FollowedTopic topic{"m", metadata::TestUuid(9), 2, 0, {{"retention.ms", "5"}}};
  std::vector<std::string> refusals;
  service_->Heard(kSelf.broker);
  FollowTopics(admin_, created->id, {topic}, deadline, [&](auto got) { refusals = got.value(); });
  scheduler_.RunFor(std::chrono::seconds(1));
  EXPECT_GT(id, std::int64_t{1} << 40);
  ASSERT_EQ(refusals, std::vector<std::string>(1));
  EXPECT_EQ(machine_->image()->FindTopic(topic.source_topic)->configs, topic.configs);
}

TEST_F(DeclaredOperationTest, AControllerThatDoesNotKnowItSaysSo) {
  calls_->Serve(peers_);
  const Error inside = SetAs(alice_, "t").error();
  EXPECT_EQ(inside.code, ErrorCode::kUnsupported);
  EXPECT_EQ(
      inside.text,
      "the controller does not support this request; check that all brokers run the same release");
}

}  // namespace
}  // namespace kronika::broker::controller_calls_test
