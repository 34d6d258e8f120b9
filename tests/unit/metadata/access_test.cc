// Users, ACLs and the rights mode: what the controller decides, and what is stored.
#include <gtest/gtest.h>

#include <fstream>

#include "base/text/base64.h"
#include "metadata/controller/access_changes.h"
#include "metadata/controller/alter_configs.h"
#include "metadata/identity/founding_advice.h"
#include "metadata/identity/identity.h"
#include "metadata/image/migration.h"
#include "metadata/store/codec.h"
#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

using enum RefusalCode;

// Its keys are of no password.
VerifierSet User(const std::string& name, ScramMechanism mechanism = ScramMechanism::kSha256) {
  const auto key = [&](char letter) {
    return Secret(std::string(ScramKeyBytes(mechanism), letter));
  };
  return {name, {mechanism, "pepper", 8192, key('x'), key('y')}};
}

AclAdded OnCluster(Operation operation) {
  return {{.type = ResourceType::kCluster,
           .name = "kafka-cluster",
           .principal = "User:alice",
           .operation = operation}};
}

class AccessTest : public testing::Test {
 protected:
  std::optional<RefusalCode> Change(const AccessChange& change) {
    ControllerView view = world_.View();
    view.caller = caller_;
    view.logins = logins_;
    const AccessPlan plan = ChangeAccess(view, {&change, 1}).value();
    world_.Must(plan.records);
    return Code(plan.results[0].refusal);
  }

  std::optional<RefusalCode> Alter(const AlterRequest& request) {
    ControllerView view = world_.View();
    view.caller = caller_;
    const AlterPlan plan = AlterConfigs(view, {&request, 1});
    world_.Must(plan.records);
    return Code(plan.refusals[0]);
  }

  std::optional<RefusalCode> SetMode(const std::optional<std::string>& mode,
                                     const std::string& broker = "") {
    const auto operation = mode ? ConfigOperation::kSet : ConfigOperation::kDelete;
    return Alter({ConfigScope::kBroker, broker, {{"kronika.rights", operation, mode}}});
  }

  std::optional<RefusalCode> SetSwitch(std::string_view name, const std::string& value) {
    return Alter({ConfigScope::kBroker, "", {{std::string(name), ConfigOperation::kSet, value}}});
  }

  // Alice has a password, and is the only administrator.
  void EnforceWithAlice() {
    world_.Must({User("alice"), OnCluster(Operation::kAll)});
    ASSERT_FALSE(SetMode("enforce"));
  }

  static std::optional<RefusalCode> Code(const std::optional<Refusal>& refusal) {
    return refusal ? std::optional(refusal->code) : std::nullopt;
  }

  World world_ = World::Registered(1);
  Caller caller_{"User:alice", "10.0.0.1"};
  LoginMethods logins_{.passwords = {ScramMechanism::kSha256}, .external = true};
};

TEST_F(AccessTest, AclsThatCouldMatchNobodyAreRefused) {
  for (const Acl& acl :
       {Acl{.name = "", .principal = "User:a"}, Acl{.name = "\xff", .principal = "User:a"},
        Acl{.name = "t", .principal = "a"},
        Acl{.name = "t", .principal = "User:a", .host = "10.0.0.0/33"}, Membership("g", "User:*"),
        Membership("g", "Group:h"), Membership("*", "User:a"),
        Acl{.type = ResourceType::kUserGroup,
            .name = "g",
            .principal = "User:a",
            .permission = Permission::kDeny},
        Acl{.name = "t", .principal = "User:a", .host = ""},
        Acl{.name = "t", .principal = "User:a", .operation = Operation::kAny},
        Acl{.pattern = PatternType::kMatch, .name = "t", .principal = "User:a"},
        Acl{.type = ResourceType::kCluster, .name = "mine", .principal = "User:a"}})
    EXPECT_EQ(Change(AclAdded{acl}), kInvalidRequest) << Describe(AclAdded{acl});
  EXPECT_EQ(Change(AclFilter{.type = ResourceType{-3}}), kInvalidRequest);
  EXPECT_EQ(world_.image->acls.size(), 0u);
}

TEST_F(AccessTest, WhatARequestSaysTwiceIsOneRecord) {
  const AclAdded acl = OnCluster(Operation::kAlter);
  world_.Must(ChangeAccess(world_.View(), std::vector<AccessChange>(2, acl))->records);
  EXPECT_FALSE(Change(acl));
  const auto plan = ChangeAccess(world_.View(), std::vector<AccessChange>(2, AclFilter{}));
  world_.Must(plan->records);
  EXPECT_EQ(plan->results[1].removed, std::vector{acl.acl});
  EXPECT_EQ(world_.image->acls.size(), 0u);
}

TEST_F(AccessTest, ARequestThatIsTooLargeIsRefusedWhole) {
  ControllerView view = world_.View();
  view.entry_bytes_max = 150;
  EXPECT_TRUE(ChangeAccess(view, std::vector<AccessChange>{User("a")}));
  EXPECT_FALSE(ChangeAccess(view, std::vector<AccessChange>{User("a"), User("b")}));
}

TEST_F(AccessTest, ThousandsOfHostsForOneResourceNeedSeveralRequests) {
  std::vector<AccessChange> changes;
  for (int i = 1; i <= 3000; ++i)
    changes.emplace_back(
        AclAdded{{.name = "t", .principal = "User:a", .host = "1::" + std::to_string(i)}});
  EXPECT_FALSE(ChangeAccess(world_.View(), changes));
  EXPECT_EQ(ChangeAccess(world_.View(), std::span(changes).first(1000)).value().records.size(),
            1000u);
}

TEST_F(AccessTest, EachMechanismOfAUserComesAndGoesAlone) {
  for (const auto mechanism : kScramMechanisms) EXPECT_FALSE(Change(User("alice", mechanism)));
  EXPECT_FALSE(Change(VerifierRemoved{"alice", ScramMechanism::kSha256}));
  EXPECT_EQ(Change(VerifierRemoved{"alice", ScramMechanism::kSha256}), kUnknownUser);
  EXPECT_TRUE(world_.image->FindVerifier("alice", ScramMechanism::kSha512));
  EXPECT_EQ(Describe(User("alice")), "SCRAM-SHA-256 password set for user alice");
}

TEST_F(AccessTest, OnlyWhoCouldTakeItBackMayEnforce) {
  EXPECT_FALSE(SetMode("report"));
  EXPECT_EQ(SetMode("Enforced"), kInvalidConfig);
  EXPECT_EQ(SetMode("report", "1"), kInvalidRequest);
  Change(OnCluster(Operation::kAlter));
  EXPECT_EQ(SetMode(" enforce "), kInvalidConfig);
  EXPECT_EQ(world_.image->rights, RightsMode::kReport);
  Change(OnCluster(Operation::kAlterConfigs));
  EXPECT_FALSE(SetMode("enforce"));
  EXPECT_EQ(world_.image->rights, RightsMode::kEnforce);
  EXPECT_FALSE(SetMode(std::nullopt));
  EXPECT_EQ(world_.image->rights, RightsMode::kOff);
}

TEST_F(AccessTest, TheRightToChangeConfigsDoesNotSwitchRightsOff) {
  caller_.super_user = true;
  EXPECT_FALSE(SetMode("enforce"));
  caller_.super_user = false;
  Change(OnCluster(Operation::kAlterConfigs));
  EXPECT_EQ(SetMode("off"), kClusterDenied);
  EXPECT_EQ(SetMode(std::nullopt), kClusterDenied);
  EXPECT_FALSE(Alter({.scope = ConfigScope::kBroker, .replaces_all = true}));
  EXPECT_EQ(world_.image->rights, RightsMode::kEnforce);
}

TEST_F(AccessTest, AClusterThatWasRaisedTo17HasNoLockoutProtection) {
  world_ = World::Registered(1, 16);
  world_.Must(MigrationRecords());
  EXPECT_FALSE(Alter({.scope = ConfigScope::kBroker, .replaces_all = true}));
  EnforceWithAlice();
  EXPECT_FALSE(Change(AclFilter{}));
}

TEST_F(AccessTest, AUserHasALimitedNumberOfGroups) {
  std::vector<AccessChange> changes;
  for (std::size_t i = 0; i <= kUserGroupsMax; ++i)
    changes.emplace_back(AclAdded{Membership(std::to_string(i), "User:a")});
  const AccessPlan plan = ChangeAccess(world_.View(), changes).value();
  EXPECT_EQ(plan.records.size(), kUserGroupsMax);
  EXPECT_EQ(Code(plan.results.back().refusal), kInvalidRequest);
  world_.Must(plan.records);
  EXPECT_FALSE(Change(changes.front())) << "it is a member already";
  EXPECT_FALSE(Change(AclFilter{}));
  EXPECT_EQ(world_.image->acls.GroupsOf("User:a").size(), kUserGroupsMax);
}

TEST_F(AccessTest, TheLastAdministratorKeepsItsAclAndItsPassword) {
  EnforceWithAlice();
  Acl deny = OnCluster(Operation::kAlter).acl;
  deny.principal = kEveryUser;
  deny.permission = Permission::kDeny;
  EXPECT_EQ(Change(AclAdded{deny}), kPolicyViolation);
  deny.operation = Operation::kDescribe;
  EXPECT_EQ(Change(AclAdded{deny}), kPolicyViolation);
  EXPECT_EQ(Change(AclFilter{}), kPolicyViolation);
  EXPECT_EQ(Change(VerifierRemoved{"alice"}), kPolicyViolation);
  deny.principal = "Group:interns";
  EXPECT_FALSE(Change(AclAdded{deny}));
  EXPECT_EQ(Change(AclAdded{Membership("interns", "User:alice")}), kPolicyViolation);
  EXPECT_FALSE(SetSwitch(kLockoutProtectionConfig, "false"));
  EXPECT_FALSE(Change(AclFilter{}));
}

TEST_F(AccessTest, TheLastAdministratorIsKeptWhereDescribeIsDeniedAlready) {
  Acl deny = OnCluster(Operation::kDescribe).acl;
  deny.principal = kEveryUser;
  deny.permission = Permission::kDeny;
  world_.Must({AclAdded{deny}});
  EnforceWithAlice();
  EXPECT_EQ(Change(AclFilter{.principal = "User:alice"}), kPolicyViolation);
  EXPECT_EQ(Change(VerifierRemoved{"alice"}), kPolicyViolation);
  EXPECT_FALSE(Change(AclFilter{.principal = std::string(kEveryUser)}));
}

TEST_F(AccessTest, AnotherAdministratorCountsOnlyIfItCanLogIn) {
  EnforceWithAlice();
  Acl of_group = OnCluster(Operation::kAlter).acl;
  of_group.principal = "Group:ops";
  of_group.host = "192.0.2.0/24";
  world_.Must({AclAdded{of_group}, AclAdded{Membership("ops", "User:bob")}});
  EXPECT_EQ(Change(VerifierRemoved{"alice"}), kPolicyViolation);
  world_.Must({User("bob")});
  EXPECT_FALSE(Change(VerifierRemoved{"alice"}));
  caller_ = {.principal = "User:carol", .address = "192.0.2.7", .groups = {"Group:ops"}};
  EXPECT_FALSE(Change(VerifierRemoved{"bob"})) << "the caller has a token";
  EXPECT_EQ(Change(AclFilter{.principal = "Group:ops"}), kPolicyViolation);
  logins_.super_users = {"User:CN=root"};
  EXPECT_FALSE(Change(AclFilter{.principal = "Group:ops"}));
}

TEST_F(AccessTest, APasswordCountsOnlyIfAListenerOffersItsMechanism) {
  EnforceWithAlice();
  Acl of_bob = OnCluster(Operation::kAll).acl;
  of_bob.principal = "User:bob";
  world_.Must({AclAdded{of_bob}, User("bob", ScramMechanism::kSha512)});
  EXPECT_EQ(Change(AclFilter{.principal = "User:alice"}), kPolicyViolation);
  logins_.passwords.insert(ScramMechanism::kSha512);
  EXPECT_FALSE(Change(AclFilter{.principal = "User:alice"}));
}

TEST_F(AccessTest, ASuperUserCountsOnlyIfItCanLogIn) {
  EnforceWithAlice();
  logins_.external = false;
  logins_.super_users = {"User:root", std::string(kAnonymous)};
  EXPECT_EQ(Change(AclFilter{}), kPolicyViolation);
  world_.Must({User("root")});
  EXPECT_FALSE(Change(AclFilter{}));
  caller_ = {.principal = "User:root", .super_user = true};
  EXPECT_EQ(Change(VerifierRemoved{"root"}), kPolicyViolation);
  logins_.anonymous = true;
  EXPECT_FALSE(Change(VerifierRemoved{"root"}));
}

TEST_F(AccessTest, AnIdenticalPasswordIsNoRecord) {
  EXPECT_FALSE(Change(User("a")));
  EXPECT_TRUE(ChangeAccess(world_.View(), std::vector<AccessChange>{User("a")})->records.empty());
  world_.Must(
      ChangeAccess(world_.View(), std::vector<AccessChange>{VerifierRemoved{"a"}, User("a")})
          ->records);
  EXPECT_TRUE(world_.image->FindVerifier("a", ScramMechanism::kSha256));
}

TEST_F(AccessTest, SessionsOutliveANewPasswordOnlyWithTheSwitchAndNeverADeletion) {
  const auto set = [&](const char* salt) {
    VerifierSet user = User("a");
    user.verifier.salt = salt;
    EXPECT_FALSE(Change(user));
    return *world_.image->FindVerifier("a", ScramMechanism::kSha256);
  };
  const ScramVerifier first = set("1"), second = set("2");
  EXPECT_FALSE(second.KeepsSessionsOf(first));
  EXPECT_FALSE(SetSwitch(kKeepSessionsConfig, "true"));
  const ScramVerifier third = set("3"), fourth = set("4");
  EXPECT_TRUE(fourth.KeepsSessionsOf(second) && fourth.KeepsSessionsOf(third));
  EXPECT_FALSE(fourth.KeepsSessionsOf(first));
  EXPECT_EQ(set("4"), fourth);
  EXPECT_EQ(DecodeVerifier(AsBytes(EncodeVerifier({"a", fourth})))->verifier, fourth);
  EXPECT_FALSE(Change(VerifierRemoved{"a"}));
  EXPECT_FALSE(set("5").KeepsSessionsOf(fourth));
}

TEST_F(AccessTest, ACheckpointHoldsRemovalsToo) {
  world_.Must({User("a"), User("a/b"), OnCluster(Operation::kAlter), OnCluster(Operation::kAll),
               AclAdded{Membership("ops", "User:a")}});
  const ImagePtr before = world_.image;
  world_.Must({VerifierRemoved{"a"}, AclRemoved{OnCluster(Operation::kAll).acl}, User("c")});
  SetMode("report");
  KvBatch batch;
  AddChanges(Image{}, *before, batch);
  AddChanges(*before, *world_.image, batch);
  std::map<std::string, std::string> store;
  for (const auto& op : batch.ops) {
    store.erase(op.key);
    if (op.value) store[op.key] = *op.value;
  }
  EXPECT_TRUE(LoadImage({store.begin(), store.end()}).value()->SameContent(*world_.image));
}

FoundingText TextWithAdministrator() {
  return {.cluster = TestUuid(200),
          .voters = World(1).voters,
          .access = {{User("admin")}, RightsMode::kEnforce}};
}

TEST_F(AccessTest, OnlyFoundersGetTheFirstAdministrator) {
  const FoundingText text = TextWithAdministrator();
  const FoundingAccess mode_alone{.rights = RightsMode::kEnforce};
  EXPECT_EQ(IdentityFrom(text, {1})->access, text.access);
  EXPECT_EQ(JoinerIdentity(text, {2}, TestUuid(2)).access, mode_alone);
  world_.Must(RecordsOf(text.access));
  EXPECT_EQ(FoundingTextOf(*world_.image)->access, mode_alone);
  for (const char* line :
       {"rights on", "rights", "administrator a SCRAM-SHA-256 4096 YQ== YQ== YQ=="})
    EXPECT_FALSE(ParseFoundingText(PrintFoundingText(text) + line)) << line;
}

// The sample's lines, in Base64: an entry, the image after it, a founding text, an identity file.
TEST(Version3, TheStoredSampleIsRead) {
  const FoundingText text = TextWithAdministrator();
  const Acl deny{ResourceType::kGroup, PatternType::kPrefixed, "g", "User:*", "::1",
                 Operation::kRead,     Permission::kDeny};
  const Records records{AskedBy{"User:admin", "10.0.0.1"},
                        User("a"),
                        User("a", ScramMechanism::kSha512),
                        VerifierRemoved{"a"},
                        AclAdded{deny},
                        OnCluster(Operation::kAll),
                        AclRemoved{OnCluster(Operation::kAll).acl},
                        ConfigSet{ConfigScope::kBroker, "", "kronika.rights", "enforce"}};
  World world(1, 3);
  world.Must(records);
  std::ifstream sample("tests/released/metadata-3.txt");
  std::vector<std::string> parts;
  for (std::string line; std::getline(sample, line);) parts.push_back(FromBase64(line).value());
  ASSERT_EQ(parts.size(), 4u);
  EXPECT_EQ(DecodeRecords(AsBytes(parts[0])).value(), records);
  const Pairs pairs = DecodePairs(AsBytes(parts[1])).value();
  EXPECT_TRUE(LoadImage(pairs).value()->SameContent(*world.image));
  EXPECT_TRUE(std::ranges::equal(pairs, Dump(*world.image), {}, &Pairs::value_type::first,
                                 &Pairs::value_type::first))
      << "a removal has to find the stored key";
  EXPECT_EQ(ParseFoundingText(parts[2]).value(), text);
  EXPECT_EQ(DecodeIdentity(parts[3]).value(), IdentityFrom(text, {1}).value());
}

}  // namespace
}  // namespace kronika::metadata
