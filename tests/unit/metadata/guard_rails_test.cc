// Protected topics (safety rule G2) and topic policies, as the controller decides them.
#include <gtest/gtest.h>

#include "metadata/configs/live_configs.h"
#include "metadata/configs/protection.h"
#include "metadata/configs/topic_policy.h"
#include "metadata/controller/alter_configs.h"
#include "metadata/controller/moves.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::guard_rails_test {
namespace {

using Edits = std::vector<std::pair<std::string, std::optional<std::string>>>;
using Code = std::optional<RefusalCode>;

constexpr Code kAccepted = std::nullopt;
constexpr Code kViolation = RefusalCode::kPolicyViolation;
constexpr Code kInvalid = RefusalCode::kInvalidConfig;

class GuardRails : public testing::Test {
 protected:
  ControllerView View() const {
    ControllerView view = world_.View();
    view.caller = caller_;
    view.topic_defaults = node_file_;
    view.names_bucket = true;
    return view;
  }
  Code Commit(const Records& records, const std::optional<Refusal>& refusal) {
    if (!records.empty()) world_.Must(records);
    text_ = refusal ? refusal->text : "";
    return refusal ? Code(refusal->code) : kAccepted;
  }
  Code Create(TopicRequest request) {
    request.id = TestUuid(++last_id_);
    const auto plan = CreateTopics(View(), {&request, 1});
    return Commit(plan.records, plan.results.front().refusal);
  }
  Code Alter(AlterRequest request, const Edits& edits) {
    for (const auto& [name, value] : edits)
      request.changes.push_back(
          {name, value ? ConfigOperation::kSet : ConfigOperation::kDelete, value});
    const auto plan = AlterConfigs(View(), {&request, 1});
    return Commit(plan.records, plan.refusals.front());
  }
  Code Set(const Edits& edits) { return Alter({.subject = "t"}, edits); }
  Code Replace(const Edits& edits) { return Alter({.subject = "t", .replaces_all = true}, edits); }
  Code SetForBrokers(const Edits& edits, std::string broker = "") {
    return Alter({.scope = ConfigScope::kBroker, .subject = std::move(broker)}, edits);
  }
  Code Delete(DeleteIntent intent, std::string name = "t") {
    const DeleteRequest request{.name = std::move(name), .intent = intent, .new_name = "t.renamed"};
    const auto plan = DeleteTopics(View(), {&request, 1});
    return Commit(plan.records, plan.results.front().refusal);
  }
  void CreateProtected(Edits configs = {}) {
    configs.emplace_back("kronika.protected", "true");
    ASSERT_EQ(Create({.name = "t", .configs = std::move(configs)}), kAccepted) << text_;
  }
  Code SetPolicy(std::string rules) {
    return SetForBrokers({{"kronika.topic.policy.p", std::move(rules)}});
  }
  // The caller may do everything to every topic, and nothing to the cluster.
  void BecomeTenant() {
    caller_ = {.principal = "User:tenant"};
    world_.Must({AclAdded{Acl{.name = "*", .principal = "User:tenant"}},
                 ConfigSet{.scope = ConfigScope::kBroker,
                           .name = std::string(kRightsConfig),
                           .value = "enforce"}});
  }
  Topic Current() const { return *world_.image->FindTopic("t"); }
  TopicSettings Settings() const {
    return ResolveSettings(Current(), TopicDefaultsInForce(*world_.image, {1}, node_file_));
  }

  World world_ = World::Registered(3);
  Caller caller_;
  ConfigMap node_file_;
  std::string text_;  // of the last refusal
  std::uint8_t last_id_ = 100;
};

TEST_F(GuardRails, G2AProtectedTopicIsNotDeleted) {
  CreateProtected();
  EXPECT_EQ(Delete(DeleteIntent::kDelete), kViolation);
  EXPECT_EQ(Delete(DeleteIntent::kForGood), kViolation);
  EXPECT_TRUE(text_.contains("kronika.protected=false")) << text_;
  EXPECT_EQ(Delete(DeleteIntent::kDiscard), RefusalCode::kUnknownTopic);
  EXPECT_EQ(Delete(DeleteIntent::kRename), kAccepted) << "it keeps its records";
  EXPECT_EQ(Delete(DeleteIntent::kDelete, "t.renamed"), kViolation);
}

TEST_F(GuardRails, G2RetentionOnlyGrows) {
  CreateProtected({{"cleanup.policy", "compact,delete"},
                   {"retention.ms", "700000000"},
                   {"min.compaction.lag.ms", "5"}});
  for (const auto& edit : Edits{{"retention.ms", "699999999"},
                                {"retention.ms", std::nullopt},
                                {"retention.bytes", "9223372036854775807"},
                                {"delete.retention.ms", "1"},
                                {"min.compaction.lag.ms", "4"},
                                {"cleanup.policy", "compact"},
                                {"cleanup.policy", std::nullopt}}) {
    EXPECT_EQ(Set({edit}), kViolation) << edit.first;
    EXPECT_EQ(Set({edit, {"kronika.protected", "false"}}), kViolation) << edit.first;
  }
  EXPECT_EQ(Replace({}), kViolation);
  EXPECT_EQ(Set({{"cleanup.policy", "delete,compact"}, {"retention.ms", "-1"}}), kAccepted);
  EXPECT_EQ(Set({{"retention.ms", "700000001"}}), kViolation);
  EXPECT_EQ(Set({{"kronika.protected", std::nullopt}}), kViolation);
  EXPECT_EQ(Set({{"kronika.protected", "false"}}), kAccepted);
  EXPECT_EQ(Set({{"retention.ms", "1"}}), kAccepted);
}

TEST_F(GuardRails, G2NoDefaultShortensIt) {
  node_file_ = {{"retention.ms", "5000"}};
  ASSERT_EQ(SetForBrokers({{"log.retention.ms", "9000"}}, "2"), kAccepted);
  ASSERT_EQ(Create({.name = "t"}), kAccepted);
  ASSERT_EQ(Set({{"kronika.protected", "true"}}), kAccepted);
  EXPECT_EQ(Replace({{"segment.ms", "1000"}}), kAccepted) << "the values in force stay the same";
  EXPECT_TRUE(IsProtected(Current()));
  node_file_ = {{"retention.ms", "1"}, {"cleanup.policy", "compact"}};
  ASSERT_EQ(SetForBrokers({{"log.retention.bytes", "1"}}), kAccepted);
  EXPECT_EQ(Settings().retention_ms, 9000) << "the longest of the brokers' defaults";
  EXPECT_EQ(Settings().retention_bytes, -1);
  EXPECT_FALSE(Settings().compacts);
}

TEST_F(GuardRails, G2ProtectingChangesNoCleanupPolicy) {
  ASSERT_EQ(Create({.name = "t", .configs = {{"kronika.delivery.headers", "true"}}}), kAccepted);
  ASSERT_EQ(SetForBrokers({{"log.cleanup.policy", "compact"}}, "2"), kAccepted);
  EXPECT_EQ(Set({{"kronika.protected", "true"}}), kInvalid) << "the brokers disagree";
  ASSERT_EQ(SetForBrokers({{"log.cleanup.policy", "compact"}}), kAccepted);
  EXPECT_EQ(Set({{"kronika.protected", "true"}}), kInvalid) << "it is not compacted now";
  EXPECT_EQ(Set({{"cleanup.policy", "delete"}}), kAccepted);
  EXPECT_EQ(Set({{"kronika.protected", "true"}}), kAccepted);
}

TEST_F(GuardRails, G2TheRequestThatProtectsEndsNoRecords) {
  ASSERT_EQ(Create({.name = "t", .configs = {{"retention.ms", "-1"}}}), kAccepted);
  EXPECT_EQ(Set({{"kronika.protected", "true"}, {"retention.ms", "1000"}}), kViolation);
  EXPECT_EQ(Set({{"kronika.protected", "true"}, {"cleanup.policy", "compact"}}), kViolation);
  EXPECT_EQ(Replace({{"kronika.protected", "true"}}), kViolation) << "the default is a week";
  EXPECT_EQ(Set({{"kronika.protected", "false"}, {"retention.ms", "1000"}}), kAccepted);
  EXPECT_EQ(Set({{"kronika.protected", "true"}, {"retention.ms", "2000"}}), kAccepted);
}

TEST_F(GuardRails, G2UploadedRecordsStay) {
  CreateProtected({{"remote.storage.enable", "true"}});
  EXPECT_EQ(Set({{"local.retention.ms", "1"}}), kAccepted) << "it deletes only local copies";
  EXPECT_EQ(Set({{"remote.log.delete.on.disable", "true"}}), kAccepted);
  EXPECT_EQ(Set({{"remote.storage.enable", "false"}}), kViolation);
}

TEST_F(GuardRails, G2LiftingNeedsAlterOnTheCluster) {
  BecomeTenant();
  CreateProtected();
  EXPECT_EQ(Set({{"kronika.protected", "false"}}), RefusalCode::kClusterDenied);
  EXPECT_EQ(Set({{"kronika.protected", std::nullopt}}), RefusalCode::kClusterDenied);
  EXPECT_EQ(Set({{"kronika.restore", "mark"}}), kInvalid);
  EXPECT_EQ(Delete(DeleteIntent::kRename), kViolation);
  world_.Must({AclAdded{Acl{.type = ResourceType::kCluster,
                            .name = "kafka-cluster",
                            .principal = "User:tenant",
                            .operation = Operation::kAlter}}});
  EXPECT_EQ(Set({{"kronika.protected", "false"}}), kAccepted);
  EXPECT_EQ(Delete(DeleteIntent::kDelete), kAccepted);
}

TEST_F(GuardRails, ProtectionBeginsWhenARestoreEnds) {
  CreateProtected({{"kronika.restore", "mark"}});
  EXPECT_FALSE(IsProtected(Current()));
  EXPECT_EQ(Set({{"kronika.restore", std::nullopt}, {"retention.ms", "5"}}), kAccepted);
  EXPECT_EQ(Delete(DeleteIntent::kDelete), kViolation);
}

TEST_F(GuardRails, AMalformedPolicyIsRefused) {
  for (const char* rules :
       {"", "prefix t", "partitions", "partitions ..", "partitions 3..1", "partitions x",
        "partitions=1", "partitions 1; partitions 2", "cleanup.policy 1", "name (",
        "name t.* mode enforce", "mode on; replicas 1", "prefix t*; replicas 1",
        "min.cleanable.dirty.ratio ..2"})
    EXPECT_EQ(SetPolicy(rules), kInvalid) << rules;
  EXPECT_EQ(SetForBrokers({{"kronika.topic.policy.", "replicas 1"}}), kInvalid);
  EXPECT_EQ(SetForBrokers({{"kronika.topic.policy.p", "replicas 1"}}, "1"), kInvalid);
}

TEST_F(GuardRails, APolicyOnlyReportsUntilItIsEnforced) {
  ASSERT_EQ(SetPolicy("prefix t; partitions 2..3"), kAccepted) << text_;
  EXPECT_EQ(Create({.name = "t", .partitions = 1}), kAccepted);
  const Topic topic = Current();
  const auto found = TopicPolicies(*world_.image, {}).Violations({.after = topic, .partitions = 1});
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].text, "Topic policy p requires partitions 2..3, but t would have 1.");
  ASSERT_EQ(SetPolicy("prefix t; partitions 2..3; mode enforce"), kAccepted);
  ASSERT_EQ(Alter({.scope = ConfigScope::kBroker, .replaces_all = true}, {}), kAccepted);
  EXPECT_EQ(Create({.name = "t2", .partitions = 1}), kViolation);
  EXPECT_EQ(Create({.name = "other", .partitions = 1}), kAccepted);
  EXPECT_EQ(Set({{"retention.ms", "1"}}), kAccepted) << "only what changes is checked";
}

TEST_F(GuardRails, APolicyHoldsForEveryChange) {
  ASSERT_EQ(
      SetPolicy("mode enforce; name [a-z]+; partitions ..2; replicas 3..; retention.ms ..1000"),
      kAccepted);
  const Edits fitting = {{"retention.ms", "1000"}};
  EXPECT_EQ(Create({.name = "t"}), kViolation) << "it inherits seven days";
  EXPECT_EQ(Create({.name = "t1", .configs = fitting}), kViolation);
  EXPECT_EQ(Create({.name = "t", .replication_factor = 2, .configs = fitting}), kViolation);
  ASSERT_EQ(Create({.name = "t", .configs = fitting}), kAccepted) << text_;
  EXPECT_EQ(Set({{"retention.ms", "-1"}}), kViolation);
  EXPECT_EQ(Replace({}), kViolation);
  const TopicRequest more{.name = "t", .partitions = 3};
  EXPECT_EQ(Commit({}, CreatePartitions(View(), {&more, 1}).results[0].refusal), kViolation);
  const MoveRequest fewer{
      .topic = "t", .partition = 0, .replicas = std::vector<BrokerId>{{1}, {2}}};
  EXPECT_EQ(Commit({}, MovePartitions(View(), {&fewer, 1}, true).refusals[0]), kViolation);
  ASSERT_EQ(Delete(DeleteIntent::kDelete), kAccepted);
  EXPECT_EQ(Delete(DeleteIntent::kUndoAs), kViolation);
  EXPECT_EQ(Delete(DeleteIntent::kUndo), kAccepted);
}

TEST_F(GuardRails, MirrorsRestoresAndInternalTopicsAreNotRefused) {
  ASSERT_EQ(SetPolicy("mode enforce; partitions 9"), kAccepted);
  const Edits restored = {{"kronika.restore", "mark"}};
  EXPECT_EQ(Create({.name = "__consumer_offsets"}), kAccepted);
  EXPECT_EQ(Create({.name = "restored", .configs = restored}), kAccepted);
  caller_ = TheCluster();
  EXPECT_EQ(Create({.name = "mirrored"}), kAccepted);
  BecomeTenant();
  EXPECT_EQ(Create({.name = "t", .configs = restored}), kViolation);
}

}  // namespace
}  // namespace kronika::metadata::guard_rails_test
