// The views of users, their groups, ACLs, quotas, connected clients, and the visitor; see views.h.
#include "client/admin/access.h"
#include "client/admin/clients.h"
#include "client/admin/quotas.h"
#include "services/console/views.h"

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

Status ShowUserGroups(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_ASSIGN(const auto acls,
                 client::DescribeAcls(inquiry.cluster(), metadata::kAclsAndMemberships));
  const Filter filter(question.form.filter);
  std::vector<const metadata::Acl*> found;
  for (const auto& each : acls) {
    if (IsMembership(each) && (filter.Matches(each.principal) || filter.Matches(each.name)))
      found.push_back(&each);
  }
  out.Objects("members", out.Page(found, question.form.page), [&](const metadata::Acl* each) {
    out.Set("name", each->name);
    out.Set("principal", each->principal);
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

Status ShowClients(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_TRY(inquiry.DescribeBrokers());
  client::ClientQuery query{.brokers = {}, .connections_per_broker_max = 20'000};
  for (const auto& broker : inquiry.info().brokers) query.brokers.push_back(broker.id);
  KRONIKA_ASSIGN(auto listed, client::ListClients(inquiry.cluster(), query));
  for (const Error& gap : listed.gaps) inquiry.Note(Sentence(gap));
  const Filter filter(question.form.filter);
  std::erase_if(listed.clients, [&](const client::ConnectedClient& each) {
    return !filter.Matches(each.user) && !filter.Matches(each.client_id) &&
           !filter.Matches(each.library + " " + each.version) && !filter.Matches(each.address);
  });
  if (!question.form.sort.empty() && !client::SortClients(listed.clients, question.form.sort))
    return Fail(ErrorCode::kInvalidArgument, "clients cannot be sorted by this column", "sort");
  out.Objects("clients", out.Page(listed.clients, question.form.page), [&](const auto& each) {
    out.Set("user", each.user);
    out.Set("client_id", each.client_id);
    out.Set("library", each.library);
    out.Set("version", each.version);
    out.Set("address", each.address);
    out.Set("connections", each.connections);
    out.Set("request_rate", each.request_rate);
    out.Set("bytes_in_rate", each.bytes_in_rate);
    out.Set("bytes_out_rate", each.bytes_out_rate);
    out.Set("errors", each.errors);
    out.Set("last_error", each.last_error);
  });
  return {};
}

Status ShowVisitor(const Question&, Inquiry& inquiry, Json& out) {
  out.Set("principal", inquiry.visitor().caller.principal);
  out.Set("why_no_changes", inquiry.visitor().why_no_changes);
  out.Set("why_no_schema_changes", inquiry.visitor().why_no_schema_changes);
  return {};
}

}  // namespace kronika::web
