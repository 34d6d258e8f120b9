// The part of the comparison that concerns ACLs; see comparison.h.
#include "metadata/controller/mirrors/mirror_changes.h"
#include "services/mirror/control/comparison.h"
#include "services/mirror/control/topic_relation.h"

namespace kronika::mirror::control {

namespace {

bool HadTopicBefore(const Sides& sides, const std::string& name) {
  const metadata::TopicPtr topic = sides.image.FindTopic(name);
  return topic && (sides.reverses || HasReturned(*topic));
}

// No link can remove them: the rules that grant them also concern other topics or users.
void AddReturningRights(const Sides& sides, Differences& out) {
  for (const metadata::Acl& acl : sides.settings->granted_only_here) {
    if (acl.type == metadata::ResourceType::kTopic && !sides.image.acls.Contains(acl) &&
        HadTopicBefore(sides, acl.name))
      out.push_back({DifferenceKind::kRightReturns, AclText(acl)});
  }
}

}  // namespace

void CompareAcls(const Sides& sides, const client::Acls& wanted, Differences& out) {
  for (const metadata::Acl& acl : wanted) {
    if (!sides.image.acls.Contains(acl))
      out.push_back({DifferenceKind::kSettingPending, AclText(acl)});
  }
  const client::Acls kept = FindKeptDenyRules(sides.image, sides.link.id, wanted);
  const client::Acls& narrowed = sides.settings->narrowed_acls;
  const client::Acls revoked = sides.reverses
                                   ? FindGrantsOnlyHere(sides.image, sides.link, *sides.settings)
                                   : client::Acls();
  for (const metadata::Acl& acl : sides.image.acls.Find(metadata::kAclsAndMemberships)) {
    if (wanted.contains(acl)) continue;
    if (revoked.contains(acl)) {
      out.push_back({DifferenceKind::kRevokedAtSource, AclText(acl)});
    } else if (kept.contains(acl)) {
      out.push_back({DifferenceKind::kDenyKept, AclText(acl)});
    } else if (LinkOwns(sides.image, sides.link.id, acl)) {
      out.push_back({DifferenceKind::kSettingPending, AclText(acl)});
    } else if (!narrowed.contains(acl) &&
               !IsOwnedByARunningLink(sides.image, sides.image.mirrored_acls.Find(acl))) {
      out.push_back({DifferenceKind::kAclOnlyHere, AclText(acl)});
    }
  }
  for (const metadata::Acl& acl : narrowed) {
    if (!sides.image.acls.Contains(acl))
      out.push_back({DifferenceKind::kAclNarrowed, AclText(acl)});
  }
  AddReturningRights(sides, out);
}

void AddMissingDenyRules(const Sides& sides, const client::Acls& uncopied, Differences& out) {
  for (const metadata::Acl& acl : uncopied) {
    if ((sides.only.empty() || sides.only.contains(acl.name)) && !IsInForce(sides.image.acls, acl))
      out.push_back({DifferenceKind::kDenyMissing, AclText(acl)});
  }
}

}  // namespace kronika::mirror::control
