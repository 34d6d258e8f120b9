// Reads the ACLs that a link is to copy, and what both clusters must say to narrow them.
// acl_scope.h has the decisions, and settings.h makes the copy.
#pragma once

#include "services/mirror/control/acl_scope.h"
#include "services/mirror/control/offsets.h"

namespace kronika::mirror::control {

// What a link's rounds keep of the source's ACLs, and of this cluster's.
struct NarrowingCaches {
  NarrowingCache theirs;
  NarrowingCache ours;
};

// What the caller has just read, and need not be read again. Borrowed; null: not read.
struct KnownState {
  const client::ClusterInfo* source = nullptr;  // with all its topics
  const ListedOffsets* source_offsets = nullptr;
  const ListedOffsets* local_offsets = nullptr;
  NarrowingCaches* caches = nullptr;
};

struct SourceAcls {
  client::Acls wanted = {};  // some may not be valid here
  // The rest is empty unless the link narrows its ACLs.
  client::Acls narrowed = {};  // the source's that are not among `wanted` as they are
  // After a reversal: what this cluster's ACLs grant on the mirrored resources, in narrowed form,
  // and the source's do not.
  client::Acls granted_only_here = {};
  Status complete = {};  // an error: `wanted` only takes rights away, as NarrowRestrictions() does
};

// Absent: the source has no authorizer. The link need not exist yet.
Result<std::optional<SourceAcls>> ReadSourceAcls(Session& session, const metadata::Image& image,
                                                 const KnownState& known = {});

// The source's DENY rules, narrowed to these topics.
Result<client::Acls> ReadDenyRulesOf(Session& session, ResourceNames topics);

}  // namespace kronika::mirror::control
