// Copies a source's ACLs, quotas and group configs, and names the users that have to be created.
//
// Safety rule M6: DENY rules are added first and removed last, so that no step allows what the
// source denies. A link removes only what it has added, and nothing after a failed listing.
#pragma once

#include "cmd/services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

// By group. The metadata does not say which of them a link has set, so a config that the source
// removes during a change of controller stays here.
using CopiedGroupConfigs = std::map<std::string, metadata::ConfigMap>;

// As far as the link asks for them. Failures are problems of the session.
void CopySettings(Session& session, CopiedGroupConfigs& group_configs);

}  // namespace kronika::mirror::control
