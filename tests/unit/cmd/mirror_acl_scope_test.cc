// A link carries only the rights of what it copies (safety rule M15).
#include "services/mirror/control/acl_scope.h"
#include "services/mirror/control/local_groups.h"
#include "services/mirror/control/topic_relation.h"
#include "tests/unit/cmd/mirror_link_rig.h"

namespace kronika::mirror::control::link_test {
namespace {

using metadata::Acl;
using metadata::Operation;
using metadata::ResourceType;

// A name that ends in '~' is a prefix.
Acl RuleOn(ResourceType type, std::string name, const std::string& user = "u",
           Operation operation = Operation::kAll) {
  Acl out{.type = type, .principal = "User:" + user, .operation = operation};
  if (name.ends_with('~')) {
    name.pop_back();
    out.pattern = metadata::PatternType::kPrefixed;
  }
  out.name = std::move(name);
  return out;
}

Acl Denying(Acl acl) {
  acl.permission = Permission::kDeny;
  return acl;
}

Acl OnTopic(const std::string& name, const std::string& user = "u",
            Operation operation = Operation::kAll) {
  return RuleOn(ResourceType::kTopic, name, user, operation);
}

Acl OnTransactionalId(const std::string& name, const std::string& user = "u") {
  return RuleOn(ResourceType::kTransactionalId, name, user);
}

TEST(MirrorAclScope, WideRulesBecomeOneForEachMirroredTopic) {
  const client::Acls source = {OnTopic("*"), Denying(OnTopic("a~", "v")), OnTopic("other", "w")};
  const client::Acls expected = {OnTopic("a"), OnTopic("ab"), OnTopic("b"),
                                 Denying(OnTopic("a", "v")), Denying(OnTopic("ab", "v"))};
  EXPECT_EQ(NarrowAcls(source, {.topics = {"a", "ab", "b"}}).value(), expected);
}

TEST(MirrorAclScope, MembersGetTheRulesOfTheirGroupAndNoMembership) {
  const Acl of_group{.name = "a", .principal = "Group:ops", .permission = Permission::kDeny};
  const client::Acls source = {of_group, metadata::Membership("ops", "User:u")};
  EXPECT_EQ(NarrowAcls(source, {.topics = {"a"}}).value(),
            (client::Acls{of_group, Denying(OnTopic("a"))}));
}

TEST(MirrorAclScope, AGroupNamedLikeTheWildcardWidensNothing) {
  const client::Acls source = {RuleOn(ResourceType::kGroup, "*")};
  EXPECT_EQ(NarrowAcls(source, {.groups = {"*", "g"}}).value(),
            client::Acls{RuleOn(ResourceType::kGroup, "g")});
}

TEST(MirrorAclScope, OnlyAReaderGetsAGroupThatHasNoOffsetsYet) {
  const client::Acls source = {OnTopic("a"), RuleOn(ResourceType::kGroup, "new"),
                               RuleOn(ResourceType::kGroup, "used"),
                               RuleOn(ResourceType::kGroup, "foreign", "v")};
  const MirroredResources resources{
      .topics = {"a"}, .is_unused_group = [](std::string_view name) { return name != "used"; }};
  EXPECT_EQ(NarrowAcls(source, resources).value(),
            (client::Acls{OnTopic("a"), RuleOn(ResourceType::kGroup, "new")}));
}

TEST(MirrorAclScope, OnlyWritersGetTransactionalIdsAndIdempotentWrite) {
  const auto on_cluster = [](const std::string& user, Operation operation) {
    return RuleOn(ResourceType::kCluster, "kafka-cluster", user, operation);
  };
  client::Acls source = {OnTopic("a", "u", Operation::kWrite), OnTopic("a", "v", Operation::kRead)};
  client::Acls expected = source;
  for (const char* user : {"u", "v"}) {
    source.insert({OnTransactionalId("x", user), on_cluster(user, Operation::kAll),
                   on_cluster(user, Operation::kCreate)});
  }
  expected.insert({OnTransactionalId("x"), on_cluster("u", Operation::kIdempotentWrite)});
  EXPECT_EQ(NarrowAcls(source, {.topics = {"a"}}).value(), expected);
}

TEST(MirrorAclScope, APrefixOfIdsStaysWithItsDenyRulesUnlessItCoversALocalOne) {
  const client::Acls source = {OnTopic("a"), OnTransactionalId("app-~"), OnTransactionalId("p-~"),
                               Denying(OnTransactionalId("app-old~")),
                               Denying(OnTransactionalId("*", "v"))};
  const client::Acls expected = {OnTopic("a"),
                                 OnTransactionalId("app-~"),
                                 OnTransactionalId("p-1"),
                                 Denying(OnTransactionalId("app-old~")),
                                 Denying(OnTransactionalId("app-~", "v")),
                                 Denying(OnTransactionalId("p-1", "v"))};
  const MirroredResources resources{
      .topics = {"a"}, .transactional_ids = {"p-1"}, .local_transactional_ids = {"p-2"}};
  EXPECT_EQ(NarrowAcls(source, resources).value(), expected);
}

TEST(MirrorAclScope, TooManyRulesAreAnErrorAndNoPartialCopy) {
  MirroredResources resources;
  client::Acls source;
  for (std::size_t i = 0; i * i <= kNarrowedAclsMax + 1000; ++i) {
    resources.topics.insert(std::to_string(i));
    source.insert(OnTopic("*", std::to_string(i)));
  }
  EXPECT_FALSE(NarrowAcls(source, resources));
  source.insert(Denying(OnTopic("2", "banned")));
  const client::Acls copies = {OnTopic("1", "1"), OnTopic("1", "revoked"), Denying(OnTopic("3"))};
  EXPECT_EQ(
      NarrowRestrictions(source, resources, copies),
      (client::Acls{OnTopic("1", "1"), Denying(OnTopic("2", "banned")), Denying(OnTopic("3"))}));
}

TEST(MirrorAclScope, IdsUnderAPrefixThatStaysNeedNoCopyOfAWideRule) {
  const client::Acls source = {OnTopic("a"), OnTopic("a", "admin"), OnTransactionalId("job-~"),
                               OnTransactionalId("*", "admin")};
  const client::Acls expected = {OnTopic("a"), OnTopic("a", "admin"), OnTransactionalId("job-~"),
                                 OnTransactionalId("job-~", "admin"),
                                 OnTransactionalId("x", "admin")};
  EXPECT_EQ(NarrowAcls(source, {.topics = {"a"}, .transactional_ids = {"job-1", "x"}}).value(),
            expected);
}

TEST(MirrorAclScope, TheCacheFollowsEachInput) {
  NarrowingCache cache;
  client::Acls source = {OnTopic("*"), RuleOn(ResourceType::kGroup, "g")};
  MirroredResources resources{.topics = {"a"}};
  EXPECT_EQ(cache.Narrow(source, resources).value(), client::Acls{OnTopic("a")});
  resources.topics = {"b"};
  EXPECT_EQ(cache.Narrow(source, resources).value(), client::Acls{OnTopic("b")});
  resources.is_unused_group = [](std::string_view) { return true; };
  EXPECT_EQ(cache.Narrow(source, resources).value().size(), 2U);
  source.erase(OnTopic("*"));
  EXPECT_EQ(cache.Narrow(source, resources).value(), client::Acls{});
}

TEST(MirrorAclScope, AMembershipThatOnlyRestrictsIsNoGrant) {
  const Acl banned = metadata::Membership("banned", "User:u");
  const Acl ops = metadata::Membership("ops", "User:u");
  const client::Acls all = {banned, ops, Denying({.name = "a", .principal = "Group:banned"})};
  EXPECT_EQ(KeepGrants(all, all), client::Acls{ops});
}

TEST_F(MirrorLinkWork, ANewTopicGetsItsDenyRulesBeforeItIsCreated) {
  link_.acls = metadata::AclScope::kMirrored;
  source_.topics = {"new", "t"};
  source_.acls = {{"*", Permission::kDeny}};
  const Lines writes = Round();
  ASSERT_GE(writes.size(), 2U);
  EXPECT_EQ(Lines(writes.begin(), writes.begin() + 2), (Lines{"add new", "follow new"}));
  source_.acl_error = KafkaError::kClusterAuthorizationFailed;
  EXPECT_EQ(Round(), Lines{"follow new"}) << "this link has never copied an ACL";
  image_.mirrored_acls.Set(Denying(OnTopic("t")), link_.id);
  EXPECT_EQ(Round(), Lines{});
}

TEST_F(MirrorLinkWork, TheFirstAdministratorsRulesWaitUntilThisClusterUsesAcls) {
  link_.acls = metadata::AclScope::kMirrored;
  link_.copies_offsets = false;
  source_.Serve<kafka::DescribeAclsRequest>([](const auto&, auto& out) {
    for (std::int8_t type = 2; type <= 5; ++type) {
      out.resources.push_back({.resource_type = type,
                               .resource_name = type == 4 ? "kafka-cluster" : "*",
                               .pattern_type = 3,
                               .acls = {{"User:admin", "*", 2, 3}}});
    }
  });
  EXPECT_FALSE(Mentions(Round(), "add t"));
  image_.rights = metadata::RightsMode::kReport;
  EXPECT_TRUE(Mentions(Round(), "add t"));
}

TEST_F(MirrorLinkWork, CopiesThatReachALocalTopicOrHaveNoEffectAreAProblem) {
  const auto problems_with = [&](const Acl& copy) {
    image_.mirrored_acls = {};
    image_.mirrored_acls.Set(copy, link_.id);
    return FindAclProblems(image_, link_);
  };
  image_.mirror_links.Set(link_.id, std::make_shared<const metadata::MirrorLink>(link_));
  AddTopic("payroll", Uuid{{2}});
  EXPECT_TRUE(Mentions(problems_with(OnTopic("t")), "rights mode is off"));
  image_.rights = metadata::RightsMode::kEnforce;
  EXPECT_EQ(problems_with(OnTopic("t")), Lines{});
  EXPECT_TRUE(Mentions(problems_with(OnTopic("*")), "own topics payroll;"));
  EXPECT_TRUE(Mentions(problems_with(Denying(OnTopic("pay~"))), "own topics payroll;"));
  const Acl membership = metadata::Membership("ops", "User:u");
  EXPECT_EQ(problems_with(membership), Lines{});
  image_.acls.Add({.name = "payroll", .principal = "Group:ops"});
  EXPECT_TRUE(Mentions(problems_with(membership), "own topics payroll;"));
  image_.acls.Add(Denying(OnTopic("pay~")));
  EXPECT_EQ(problems_with(OnTopic("*")), Lines{});
}

TEST_F(MirrorLinkWork, OnlyATailThatAReversalHasKeptIsNoLocalTopic) {
  const std::string kept = KeptTailName("orders", Uuid{{2}});
  AddTopic(kept, Uuid{{2}});
  AddTopic("cars.tail-lights", Uuid{{3}});
  AddTopic("logs.tail-shipping", Uuid{{4}});  // its suffix is as long as a tail's
  image_.mirror_links.Set(link_.id, std::make_shared<const metadata::MirrorLink>(link_));
  EXPECT_EQ(FindLocalTopicsReached(image_, link_, {OnTopic("*")}),
            (Lines{"cars.tail-lights", "logs.tail-shipping"}));
  ListedOffsets local;
  local.groups[{"moved", client::GroupKind::kConsumer}][{kept, 0}].offset = 1;
  local.groups[{"shipper", client::GroupKind::kConsumer}][{"logs.tail-shipping", 0}].offset = 1;
  EXPECT_EQ(FindGroupsInUse(image_, local), GroupNames{"shipper"});
}

}  // namespace
}  // namespace kronika::mirror::control::link_test
