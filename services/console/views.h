// The views of the console: each answers one route below /console/api/ with JSON.
//
// A thread of the console; blocking. No view changes the cluster. kInvalidArgument and kNotFound
// are about the form; other errors say why the cluster cannot tell.
#pragma once

#include <vector>

#include "services/console/admin_calls.h"
#include "services/console/form.h"
#include "services/console/inquiry.h"
#include "services/console/json.h"

namespace kronika::web {

// What this broker knows by itself, also while no broker serves clients.
struct LocalFacts {
  BrokerId self = kNoBroker;
  std::string_view version;
  bool ready = false;
  std::string reason;       // as /readyz tells it
  std::string_view rights;  // the mode; empty while the broker starts
};

struct Question {
  Form form;
  LocalFacts local;
  AdminCalls admin;
};

using View = Status (*)(const Question& question, Inquiry& inquiry, Json& out);

Status ShowCluster(const Question& question, Inquiry& inquiry, Json& out);
Status ShowConfigs(const Question& question, Inquiry& inquiry, Json& out);
Status ShowTopics(const Question& question, Inquiry& inquiry, Json& out);
Status ShowPartitions(const Question& question, Inquiry& inquiry, Json& out);
Status ShowRecords(const Question& question, Inquiry& inquiry, Json& out);
Status ShowRecord(const Question& question, Inquiry& inquiry, Json& out);
// As ShowRecords(), but with whole records, and as many as fit into a few MiB.
Status DownloadRecords(const Question& question, Inquiry& inquiry, Json& out);
Status ShowGroups(const Question& question, Inquiry& inquiry, Json& out);
Status ShowGroup(const Question& question, Inquiry& inquiry, Json& out);
Status ShowMembers(const Question& question, Inquiry& inquiry, Json& out);
Status ShowTraffic(const Question& question, Inquiry& inquiry, Json& out);
Status ShowLag(const Question& question, Inquiry& inquiry, Json& out);
Status ShowMoves(const Question& question, Inquiry& inquiry, Json& out);
Status ShowBalance(const Question& question, Inquiry& inquiry, Json& out);
Status ShowMirrors(const Question& question, Inquiry& inquiry, Json& out);
Status ShowDeletedTopics(const Question& question, Inquiry& inquiry, Json& out);
Status ShowTransactions(const Question& question, Inquiry& inquiry, Json& out);
Status ShowUsers(const Question& question, Inquiry& inquiry, Json& out);
Status ShowUserGroups(const Question& question, Inquiry& inquiry, Json& out);
Status ShowAcls(const Question& question, Inquiry& inquiry, Json& out);
Status ShowQuotas(const Question& question, Inquiry& inquiry, Json& out);
Status ShowClients(const Question& question, Inquiry& inquiry, Json& out);
Status ShowSubjects(const Question& question, Inquiry& inquiry, Json& out);
// One version of `subject`; with `base`, as its differences from that version.
Status ShowSchema(const Question& question, Inquiry& inquiry, Json& out);
// The latest versions of the subjects `topic`-key and `topic`-value.
Status ShowTopicSchemas(const Question& question, Inquiry& inquiry, Json& out);
// Whether `text` could be registered. Its references are as for RegisterSchema().
Status CheckSchema(const Question& question, Inquiry& inquiry, Json& out);
// The Avro data in `key`, given in hex, by the schema in `text`.
Status DecodeAvro(const Question& question, Inquiry& inquiry, Json& out);
Status ShowVisitor(const Question& question, Inquiry& inquiry, Json& out);

}  // namespace kronika::web
