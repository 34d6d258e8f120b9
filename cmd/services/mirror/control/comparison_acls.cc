// The part of the comparison that concerns ACLs; see comparison.h.
#include "cmd/services/mirror/control/comparison.h"
#include "metadata/controller/mirrors/mirror_changes.h"

namespace kronika::mirror::control {

namespace {

// Whether this cluster had the topic before a reversal: it goes on, or was copied anew.
bool HasReturned(const Sides& sides, const std::string& name) {
  const metadata::TopicPtr topic = sides.image.FindTopic(name);
  if (!topic || sides.reverses) return topic != nullptr;
  return IsMirroring(*topic) &&
         (!topic->mirror->begins_at.empty() || topic->id != topic->mirror->source_topic);
}

// No link can remove them: the rules that grant them also concern other topics or users.
void AddReturningRights(const Sides& sides, Differences& out) {
  for (const metadata::Acl& acl : sides.settings->granted_only_here) {
    if (acl.type == metadata::ResourceType::kTopic && !sides.image.acls.Contains(acl) &&
        HasReturned(sides, acl.name))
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

}  // namespace kronika::mirror::control
