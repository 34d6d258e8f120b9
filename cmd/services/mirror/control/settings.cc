// See settings.h.
#include "cmd/services/mirror/control/settings.h"

#include "base/text/name_list.h"
#include "cmd/client/admin/access.h"
#include "cmd/client/admin/configs.h"
#include "cmd/client/admin/quotas.h"
#include "metadata/configs/group_configs.h"
#include "metadata/controller/access_changes.h"
#include "metadata/controller/alter_quotas.h"
#include "proto/kafka/constants.h"

namespace kronika::mirror::control {

namespace {

using metadata::Acl;
using metadata::Permission;

constexpr std::size_t kSettingsPerRequest = 200;

bool IsUnsupported(const auto& result) {
  return !result && result.error().code == ErrorCode::kUnsupported;
}

Status CommitInOrder(Session& session, const metadata::Records& records) {
  if (records.empty()) return {};
  // The listing may have come over a new connection, and so from another cluster.
  KRONIKA_TRY(DescribeSource(session, std::vector<std::string>{}));
  return InChunks(records, kSettingsPerRequest, [&](const auto& chunk) {
    return session.target.Change(metadata::TheCluster(), chunk);
  });
}

// An ALLOW rule that Kronika would refuse is skipped. Such a DENY rule stops the copy.
Result<client::Acls> KeepValidAcls(Session& session, const client::Acls& listed) {
  client::Acls out;
  for (Acl acl : listed) {
    if (auto host = metadata::NormalAddress(acl.host); !host.empty()) acl.host = std::move(host);
    const auto refusal = metadata::CheckAccessChange(metadata::AclAdded{acl});
    if (!refusal) {
      out.insert(std::move(acl));
      continue;
    }
    const std::string text =
        fmt::format("rule for {:?} on {:?} is not valid here; correct it at the source: {}",
                    acl.principal, acl.name, refusal->text);
    if (acl.permission != Permission::kAllow)
      return Fail(ErrorCode::kInvalidArgument, "a DENY " + text);
    session.notes.push_back("an ALLOW " + text);
  }
  return out;
}

Status CopyAcls(Session& session, const metadata::Image& image) {
  const auto listed = client::DescribeAcls(session.source, {});
  if (!listed && client::KafkaErrorOf(listed.error()) == kafka::KafkaError::kSecurityDisabled) {
    session.notes.emplace_back("the source has no authorizer, so no ACLs are copied");
    return {};
  }
  if (!listed) return std::unexpected(listed.error());
  KRONIKA_ASSIGN(const auto wanted, KeepValidAcls(session, *listed));
  if (!wanted.empty() && image.rights != metadata::RightsMode::kEnforce)
    session.notes.emplace_back(
        "the copied ACLs have no effect until you run `kronika rights enforce`");
  const Uuid link = session.link.id;
  metadata::Records records;
  for (const Permission permission : {Permission::kDeny, Permission::kAllow}) {
    for (const Acl& acl : wanted) {
      if (acl.permission == permission && !image.acls.Contains(acl))
        records.emplace_back(metadata::MirrorAclSet{link, acl, true});
    }
  }
  for (const Permission permission : {Permission::kAllow, Permission::kDeny}) {
    image.mirrored_acls.ForEach([&](const Acl& acl, const Uuid& owner) {
      if (acl.permission == permission && owner == link && !wanted.contains(acl))
        records.emplace_back(metadata::MirrorAclSet{link, acl, false});
    });
  }
  return CommitInOrder(session, records);
}

Status CopyQuotas(Session& session, const metadata::Image& image) {
  const auto wanted = client::DescribeQuotas(session.source, {});
  if (!wanted) return IsUnsupported(wanted) ? Status() : std::unexpected(wanted.error());
  const Uuid link = session.link.id;
  metadata::Records records;
  for (const auto& [key, value] : *wanted) {
    const double* present = image.quotas.Find(key);
    const Uuid* owner = image.mirrored_quotas.Find(key);
    if (present != nullptr && (*present == value || owner == nullptr || *owner != link)) continue;
    if (const Status valid = metadata::CheckQuota({key, value}); !valid) {
      session.notes.push_back(
          fmt::format("a quota of {} is skipped: {}", Describe(key.entity), valid.error().text));
    } else {
      records.emplace_back(metadata::MirrorQuotaSet{link, {key, value}});
    }
  }
  image.mirrored_quotas.ForEach([&](const metadata::QuotaKey& key, const Uuid& owner) {
    if (owner == link && !wanted->contains(key))
      records.emplace_back(metadata::MirrorQuotaSet{link, {key}});
  });
  return CommitInOrder(session, records);
}

void NoteMissingUsers(Session& session, const metadata::Image& image) {
  const auto users = client::DescribeUsers(session.source, {});
  if (!users) return;  // only advice depends on it
  std::vector<std::string> missing;
  for (const auto& user : *users) {
    const auto exists = [&](const auto& each) {
      return image.FindVerifier(user.first, each.first) != nullptr;
    };
    if (!std::ranges::all_of(user.second, exists)) missing.push_back(user.first);
  }
  if (!missing.empty())
    session.notes.push_back("passwords are not copied; create these users with `kronika user`: " +
                            FirstNames(missing));
}

// Only what the source has changed since `copied` is written.
void CopyConfigsOfGroup(Session& session, const std::string& group, metadata::ConfigMap wanted,
                        metadata::ConfigMap& copied) {
  std::erase_if(wanted, [](const auto& each) {
    return FindConfig(metadata::GroupConfigs(), each.first) == nullptr;
  });
  if (wanted == copied) return;
  std::vector<client::ConfigEdit> edits;
  for (const auto& [name, value] : wanted) edits.push_back({name, value});
  for (const auto& [name, value] : copied) {
    if (!wanted.contains(name)) edits.push_back({name, std::nullopt});
  }
  const Status set =
      AlterConfigs(session.local, client::ConfigOwner::Group(group), edits, /*dry_run=*/false);
  session.NoteFailure("copy group configs", set);
  if (set) copied = std::move(wanted);
}

Status CopyGroupConfigs(Session& session, CopiedGroupConfigs& copied) {
  const auto listed = client::ListGroupsWithConfigs(session.source);
  if (!listed) return IsUnsupported(listed) ? Status() : std::unexpected(listed.error());
  KRONIKA_ASSIGN(const auto selects, CompileMirrorFilter(session.link.groups));
  std::erase_if(copied, [](const auto& each) { return each.second.empty(); });
  for (const std::string& group : *listed) {
    if (selects(group)) copied.try_emplace(group);
  }
  std::vector<std::string> groups;
  for (const auto& [group, configs] : copied) groups.push_back(group);
  return InChunks(
      groups, kSettingsPerRequest, [&](const std::vector<std::string>& chunk) -> Status {
        KRONIKA_ASSIGN(const auto read, ReadConfigs(session, kafka::kGroupResource, chunk));
        for (const auto& [group, configs] : read)
          CopyConfigsOfGroup(session, group, configs.own, copied[group]);
        return {};
      });
}

}  // namespace

void CopySettings(Session& session, CopiedGroupConfigs& group_configs) {
  const auto image = session.target.Image();
  if (!image) return session.NoteFailure("copy settings", std::unexpected(image.error()));
  if (session.link.copies_acls) session.NoteFailure("copy ACLs", CopyAcls(session, **image));
  if (session.link.copies_quotas) session.NoteFailure("copy quotas", CopyQuotas(session, **image));
  if (session.link.copies_offsets)
    session.NoteFailure("copy group configs", CopyGroupConfigs(session, group_configs));
  NoteMissingUsers(session, **image);
}

}  // namespace kronika::mirror::control
