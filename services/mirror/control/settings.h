// Copies a source's ACLs, quotas, group configs and topic policies, and names the users that have
// to be created.
//
// Safety rule M6: DENY rules and the members of their groups are added first and removed last, so
// that no step allows what the source denies. A link removes only what it owns, and nothing after a
// failed listing. It owns what it has added, and what it has adopted in a reversal. That includes
// the grants that the new source lacks, which its first round then removes.
#pragma once

#include <optional>
#include <set>

#include "client/admin/access.h"
#include "client/admin/quotas.h"
#include "services/mirror/control/source_acls.h"

namespace kronika::mirror::control {

// Of the selected groups that have any. Absent: that group's cannot be read, or are left out.
using SourceGroupConfigs = std::map<std::string, std::optional<metadata::ConfigMap>>;

// Without what is not valid here. Absent: the link leaves it out, or it cannot be read.
struct SourceSettings {
  std::optional<client::Acls> acls = {};
  std::optional<client::Quotas> quotas = {};
  std::optional<SourceGroupConfigs> group_configs = {};
  std::optional<metadata::ConfigMap> topic_policies = {};
  std::set<metadata::QuotaKey> skipped_quotas = {};   // the source has them, with invalid values
  std::vector<std::string> unconfigured_groups = {};  // whose differing configs are left out
  // These two are as in SourceAcls.
  client::Acls narrowed_acls = {};
  client::Acls granted_only_here = {};
  // Of a link back that copies no ACLs: the source's DENY rules on its topics.
  std::optional<client::Acls> uncopied_denials = {};
};
// Failures are problems of the session.
SourceSettings ReadSettings(Session& session, const KnownState& known = {});

// For a link that is about to reverse another, and has read `settings.acls`: the grants in its
// scope that only this cluster has, and those that only its source has. Each side has copied all of
// the other's, so these were revoked in one of them, or added since. Pure.
client::Acls FindGrantsOnlyHere(const metadata::Image& image, const metadata::MirrorLink& link,
                                const SourceSettings& settings);
client::Acls FindGrantsOnlyAtSource(const metadata::Image& image, const client::Acls& wanted);

// Call before a link creates these topics, so that none is ever without its DENY rules.
Status CopyDenyRulesAhead(Session& session, ResourceNames topics);

// The link's DENY rules that the source lacks, but that overlap an ALLOW rule which exists only
// here and is not the link's. Without them, it would allow what neither cluster did. Pure.
client::Acls FindKeptDenyRules(const metadata::Image& image, const Uuid& link,
                               const client::Acls& wanted);

// The metadata does not say which configs a link has set, so one that the source removes during a
// change of controller stays here. The comparison names it.
struct CopiedConfigs {
  std::map<std::string, metadata::ConfigMap> groups;
  metadata::ConfigMap topic_policies;
};

// Failures are problems of the session.
void CopySettings(Session& session, const SourceSettings& settings, CopiedConfigs& copied_configs);

// Makes the link the owner of the ACLs and quotas that both clusters have, and with
// `removes_revoked` of the grants of FindGrantsOnlyHere(). It changes nobody's rights.
Status AdoptSettings(Session& session, const metadata::Caller& caller, bool removes_revoked);

// Commits a promotion. If that ends a link back, it then removes the copies that this cluster's own
// wider rules or user groups include, since they would outlive a revocation of those. A note names
// them, and a failure to remove them is a problem of the session.
Status EndMirrorsAndTidyAcls(Session& session, const metadata::Caller& caller,
                             const metadata::MirrorEnded& ended);

}  // namespace kronika::mirror::control
