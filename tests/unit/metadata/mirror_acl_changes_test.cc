// The controller's decisions about a link's scope, and about the ACLs that it has copied (safety
// rules M6 and M15).
#include "metadata/controller/access_changes.h"
#include "metadata/controller/mirrors/mirror_changes.h"
#include "metadata/image/format_version.h"
#include "metadata/store/codec.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::mirror_acl_changes_test {
namespace {

MirrorLinkCreated LinkWith(AclScope scope) {
  return {.link = {.name = "l",
                   .id = TestUuid(1),
                   .bootstrap = {"source:9092"},
                   .source_cluster = "c",
                   .acls = scope}};
}

TEST(MirrorAcls, ANarrowedScopeIsStoredFromItsVersionOn) {
  const Records created = {LinkWith(AclScope::kMirroredBack)};
  World earlier = World::Registered(1, kVersionOfAclScopes - 1);
  EXPECT_EQ(ChangeMirrors(earlier.View(), created).error().code, ErrorCode::kUnsupported);
  EXPECT_TRUE(
      ChangeMirrors(earlier.View(), created).error().text.starts_with("upgrade the old source"));
  EXPECT_FALSE(earlier.Apply(created));
  EXPECT_TRUE(ChangeMirrors(earlier.View(), {LinkWith(AclScope::kAll)}));
  World later = World::Registered(1, kVersionOfAclScopes);
  const Records decided = ChangeMirrors(later.View(), created).value();
  EXPECT_EQ(DecodeRecords(AsBytes(EncodeRecords(decided))).value(), created);
}

TEST(MirrorAcls, ACopyCanBeRemovedOnlyOnceItsLinkHasEnded) {
  const Acl copy{.name = "a", .principal = "User:u"};
  World world = World::Registered(1, kVersionOfAclScopes);
  world.Must({LinkWith(AclScope::kAll), MirrorAclSet{TestUuid(1), copy}});
  const std::vector<AccessChange> removal = {AclFilter{}};
  const AccessPlan refused = ChangeAccess(world.View(), removal).value();
  EXPECT_TRUE(refused.records.empty());
  EXPECT_EQ(refused.results.at(0).refusal.value().code, RefusalCode::kPolicyViolation);
  world.Must({MirrorEnded{TestUuid(1)}});
  EXPECT_EQ(ChangeAccess(world.View(), removal).value().records, Records{AclRemoved{copy}});
}

TEST(MirrorAcls, AnEndedLinkTakesBackOnlyItsOwnGrants) {
  const Uuid link = TestUuid(1);
  const Acl grant{.name = "a", .principal = "User:u"};
  const Acl local{.name = "b", .principal = "User:u"};
  const Acl deny{.name = "c", .principal = "User:u", .permission = Permission::kDeny};
  World world = World::Registered(1, kVersionOfAclScopes);
  world.Must({LinkWith(AclScope::kAll), MirrorAclSet{link, grant}, AclAdded{local},
              MirrorAclSet{link, deny}, MirrorEnded{link}});
  const auto take_back = [&](const Acl& acl) {
    return ChangeMirrors(world.View(), {MirrorAclSet{link, acl, false}});
  };
  EXPECT_FALSE(take_back(local));
  EXPECT_FALSE(take_back(deny));
  EXPECT_EQ(take_back(grant).value(), Records{AclRemoved{grant}});
}

}  // namespace
}  // namespace kronika::metadata::mirror_acl_changes_test
