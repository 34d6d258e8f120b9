// The changes of ACLs and quotas; see changes.h.
#include <fmt/format.h>

#include <cmath>

#include "base/text/parse_number.h"
#include "client/admin/access.h"
#include "client/admin/lockout.h"
#include "client/admin/quotas.h"
#include "metadata/acl/acl_store.h"
#include "services/console/changes.h"

namespace kronika::web {
namespace {

std::optional<std::string> PairValue(const Form& form, std::string_view name) {
  const auto found = std::ranges::find(form.pairs, name, &Form::Pair::name);
  return found == form.pairs.end() ? std::nullopt : found->value;
}

// Kafka's strings have a 16-bit length.
Status RequireShortValues(const Form& form) {
  for (const auto& pair : form.pairs) {
    if (pair.value && pair.value->size() > INT16_MAX)
      return Fail(ErrorCode::kInvalidArgument, "a field may have at most 32767 bytes");
  }
  return {};
}

template <class Enum>
Result<Enum> ReadAclEnum(const Form& form, std::string_view name, Enum first, Enum last) {
  for (auto number = std::to_underlying(first); Enum{number} <= last; ++number) {
    if (PairValue(form, name) == NameOf(Enum{number})) return Enum{number};
  }
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("the ACL needs a valid {}, such as {}", name, NameOf(first)));
}

// Never ANY or MATCH, so a removal matches one ACL only.
Result<metadata::Acl> ReadFormAcl(const Form& form) {
  using metadata::Operation, metadata::PatternType, metadata::Permission, metadata::ResourceType;
  KRONIKA_TRY(RequireShortValues(form));
  metadata::Acl acl{.name = PairValue(form, "name").value_or(""),
                    .principal = PairValue(form, "principal").value_or(""),
                    .host = PairValue(form, "host").value_or("*")};
  if (PairValue(form, "type") == NameOf(ResourceType::kUserGroup))
    return metadata::Membership(acl.name, acl.principal);
  KRONIKA_ASSIGN(acl.type, ReadAclEnum(form, "type", ResourceType::kTopic, ResourceType::kUser));
  KRONIKA_ASSIGN(acl.pattern,
                 ReadAclEnum(form, "pattern", PatternType::kLiteral, PatternType::kPrefixed));
  KRONIKA_ASSIGN(acl.operation,
                 ReadAclEnum(form, "operation", Operation::kAll, Operation::kTwoPhaseCommit));
  KRONIKA_ASSIGN(acl.permission,
                 ReadAclEnum(form, "permission", Permission::kDeny, Permission::kAllow));
  return acl;
}

// Unlike the command line, the console knows its caller, so it can refuse instead of warning.
Status RefuseLockout(const Question& question, Inquiry& inquiry, const metadata::Acl& acl,
                     bool adds) {
  const metadata::Caller& caller = inquiry.visitor().caller;
  if ((acl.type != metadata::ResourceType::kCluster && !IsMembership(acl)) || caller.super_user ||
      question.local.rights != NameOf(metadata::RightsMode::kEnforce))
    return {};
  KRONIKA_ASSIGN(auto store, client::DescribeAclStore(inquiry.cluster()));
  const auto may_edit = [&] {
    return store.Allows(caller, metadata::Operation::kAlter, metadata::kClusterResource) &&
           store.Allows(caller, metadata::Operation::kDescribe, metadata::kClusterResource);
  };
  if (!may_edit()) return {};  // the broker denies the change
  adds ? store.Add(acl) : store.Remove(acl);
  if (may_edit()) return {};
  return Fail(
      ErrorCode::kInvalidArgument,
      "this would lock you out of listing and changing ACLs; use `kronika acl` if you intend that");
}

}  // namespace

Status AddAcl(const Question& question, Inquiry& inquiry, Json&) {
  KRONIKA_ASSIGN(const auto acl, ReadFormAcl(question.form));
  KRONIKA_TRY(client::CheckNewAcls(inquiry.cluster(), {acl}));
  KRONIKA_TRY(RefuseLockout(question, inquiry, acl, /*adds=*/true));
  return client::CreateAcls(inquiry.cluster(), {acl});
}

Status RemoveAcl(const Question& question, Inquiry& inquiry, Json&) {
  KRONIKA_ASSIGN(const auto acl, ReadFormAcl(question.form));
  KRONIKA_TRY(RefuseLockout(question, inquiry, acl, /*adds=*/false));
  return client::DeleteAcls(inquiry.cluster(), {client::FilterFor(acl)});
}

Status SetQuota(const Question& question, Inquiry& inquiry, Json&) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireShortValues(form));
  const auto type = metadata::ParseQuotaType(PairValue(form, "quota").value_or(""));
  if (!type)
    return Fail(ErrorCode::kInvalidArgument, "a quota such as producer_byte_rate is required");
  metadata::QuotaSet change{.key = {.entity = {}, .type = *type}};
  for (const auto& [name, member] : metadata::kEntityTypes)
    change.key.entity.*member = PairValue(form, name);
  if (change.key.entity == metadata::QuotaEntity{})
    return Fail(ErrorCode::kInvalidArgument, "specify a user, a client id or an IP address");
  if (const auto text = PairValue(form, "value")) {
    KRONIKA_TRY(client::CheckNewQuota(change.key.entity));
    change.value = ParseWhole<double>(*text);
    if (!change.value || !std::isfinite(*change.value) || *change.value <= 0)
      return Fail(ErrorCode::kInvalidArgument, "the limit must be a number above 0");
  }
  return client::AlterQuotas(inquiry.cluster(), {&change, 1}, /*dry_run=*/false);
}

}  // namespace kronika::web
