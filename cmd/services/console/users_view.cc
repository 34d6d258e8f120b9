// The views of users, of ACLs, of quotas, and of the visitor; see views.h.
#include "cmd/client/admin/access.h"
#include "cmd/client/admin/quotas.h"
#include "cmd/services/console/views.h"

namespace kronika::web {

Status ShowUsers(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_ASSIGN(const auto users, client::DescribeUsers(inquiry.cluster(), {}));
  const Filter filter(question.form.filter);
  std::vector<std::string> names;
  for (const auto& [name, credentials] : users) {
    if (filter.Matches(name)) names.push_back(name);
  }
  out.Objects("users", out.Page(names, question.form.page), [&](const std::string& name) {
    out.Set("name", name);
    out.Objects("credentials", users.at(name), [&](const auto& each) {
      out.Set("mechanism", Name(each.first));
      out.Set("iterations", each.second);
    });
  });
  return {};
}

Status ShowAcls(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_ASSIGN(const auto acls, client::DescribeAcls(inquiry.cluster(), {}));
  const Filter filter(question.form.filter);
  std::vector<const metadata::Acl*> found;
  for (const auto& each : acls) {
    if (filter.Matches(each.principal) || filter.Matches(each.name)) found.push_back(&each);
  }
  out.Set("mode", question.local.rights);
  out.Objects("acls", out.Page(found, question.form.page), [&](const metadata::Acl* each) {
    out.Set("principal", each->principal);
    out.Set("permission", NameOf(each->permission));
    out.Set("operation", NameOf(each->operation));
    out.Set("type", NameOf(each->type));
    out.Set("pattern", NameOf(each->pattern));
    out.Set("name", each->name);
    out.Set("host", each->host);
  });
  return {};
}

Status ShowQuotas(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_ASSIGN(const auto quotas, client::DescribeQuotas(inquiry.cluster(), {}));
  const Filter filter(question.form.filter);
  std::vector<const metadata::QuotaKey*> found;
  for (const auto& [key, value] : quotas) {
    if (filter.Matches(metadata::Describe(key.entity))) found.push_back(&key);
  }
  out.Objects("quotas", out.Page(found, question.form.page), [&](const metadata::QuotaKey* key) {
    out.Set("entity", metadata::Describe(key->entity));
    out.Object("names", [&] {
      for (const auto& [type, member] : metadata::kEntityTypes) out.Set(type, key->entity.*member);
    });
    out.Set("quota", NameOf(key->type));
    out.Set("value", quotas.at(*key));
  });
  return {};
}

Status ShowVisitor(const Question&, Inquiry& inquiry, Json& out) {
  out.Set("principal", inquiry.visitor().caller.principal);
  out.Set("why_no_changes", inquiry.visitor().why_no_changes);
  return {};
}

}  // namespace kronika::web
