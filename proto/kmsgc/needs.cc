// Reading and checking of `needs` lines; see needs.h. The C++ compiler checks the names of
// operations and resources.
#include "proto/kmsgc/needs.h"

#include <algorithm>

namespace kronika::kmsgc {
namespace {

constexpr const char* kGrammar =
    "expected 'needs nothing' or "
    "'needs OPERATION resource [or OPERATION cluster] [of field | as Name]'";

// A version that names the resource in another way would pass unchecked.
bool IsAlwaysThere(const Schema& schema, const Field& field) {
  return !field.nullable && !field.tag && field.versions.Covers(schema.serve);
}

std::string NeedFault(const Schema& schema, const Need& need) {
  if (!need.name.empty()) return "";
  if (need.field.empty())
    return need.resource == "cluster" ? "" : "say with 'of' which field names the " + need.resource;
  const Message& request = *schema.Find(Side::kRequest);
  const Field* field = FindField(&request.root, need.field);
  if (field == nullptr) return "the request has no field " + need.field;
  const Field* name = need.element_field.empty()
                          ? field
                          : FindField(request.Find(field->struct_name), need.element_field);
  if (name == nullptr || name->base != Base::kString) return "'of' does not lead to a string";
  if (!IsAlwaysThere(schema, *field) || !IsAlwaysThere(schema, *name))
    return "the field can be null or absent: use 'as' and write a rule";
  if (field->array && FindAnswers(schema, need.field) == nullptr)
    return "no list of the response echoes " + need.field;
  return "";
}

}  // namespace

std::string ParseNeed(const Line& line, Schema& schema) {
  const std::vector<std::string>& words = line.words;
  if (!schema.needs) schema.needs.emplace();
  if (words.size() == 2 && words[1] == "nothing") return "";
  if (words.size() < 3) return kGrammar;
  Need need{.line = line.number, .operation = words[1], .resource = words[2]};
  std::size_t at = 3;
  if (at + 3 <= words.size() && words[at] == "or" && words[at + 2] == "cluster") {
    need.cluster_operation = words[at + 1];
    at += 3;
  }
  if (at + 2 == words.size() && words[at] == "as") {
    need.name = words.back();
  } else if (at + 2 == words.size() && words[at] == "of") {
    const auto dot = words.back().find('.');
    need.field = words.back().substr(0, dot);
    if (dot != std::string::npos) need.element_field = words.back().substr(dot + 1);
  } else if (at != words.size()) {
    return kGrammar;
  }
  schema.needs->push_back(std::move(need));
  return "";
}

std::string ValidateNeeds(const std::string& path, const Schema& schema) {
  if (!schema.needs)
    return schema.advertise ? path + ": an advertised API must say which rights it 'needs'" : "";
  for (const Need& need : *schema.needs) {
    if (const std::string fault = NeedFault(schema, need); !fault.empty())
      return path + ":" + std::to_string(need.line) + ": " + fault;
  }
  return "";
}

const Field* FindAnswers(const Schema& schema, const std::string& name) {
  for (const Field& field : schema.Find(Side::kResponse)->root.fields) {
    if (field.array && std::ranges::count(field.echoes, name, &Echo::source) > 0) return &field;
  }
  return nullptr;
}

}  // namespace kronika::kmsgc
