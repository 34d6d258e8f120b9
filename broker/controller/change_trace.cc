// The fields of a line; see change_trace.h.
#include "broker/controller/change_trace.h"

#include <span>

#include "metadata/image/migration.h"

namespace kronika::broker {
namespace {

// Of the records that know their topic only by an id; else null.
metadata::TopicPtr TopicOf(const metadata::Image& image, const metadata::Record& record) {
  if (const auto* deleted = std::get_if<metadata::TopicDeleted>(&record))
    return image.FindStoredTopic(deleted->topic);
  if (const auto* hidden = std::get_if<metadata::TopicHidden>(&record))
    return image.FindStoredTopic(hidden->topic);
  if (const auto* undeleted = std::get_if<metadata::TopicUndeleted>(&record))
    return image.FindStoredTopic(undeleted->topic);
  if (const auto* added = std::get_if<metadata::PartitionsAdded>(&record))
    return image.FindTopic(added->topic);
  if (const auto* pin = std::get_if<metadata::PinSet>(&record)) return image.FindTopic(pin->topic);
  if (const auto* moved = std::get_if<metadata::MembershipWished>(&record))
    return image.FindGroup(moved->group).topic;
  if (const auto* begun = std::get_if<metadata::MirrorBegun>(&record))
    return image.FindTopic(begun->topic);
  return nullptr;
}

}  // namespace

void TraceChange(const metadata::Image& before, const metadata::Records& records, AuditLog& audit) {
  const auto* author = records.empty() ? nullptr : std::get_if<metadata::AskedBy>(&records.front());
  if (!author) return;
  const std::string entry = std::to_string(before.applied.value + 1);
  for (const metadata::Record& record : std::span(records).subspan(1)) {
    const metadata::TopicPtr topic = TopicOf(before, record);
    audit.Write(AuditEvent::kChange, {{"principal", author->principal},
                                      {"address", author->address},
                                      {"entry", entry},
                                      {"topic", topic ? topic->name : ""},
                                      {"change", metadata::Describe(record)}});
  }
}

void TraceMigration(const metadata::Image& before, const metadata::Records& records, Log& log,
                    AuditLog& audit) {
  if (!metadata::Migrates(before, records)) return;
  const std::string entry = std::to_string(before.applied.value + 1);
  log.Warn("migration: entry {} raised the cluster's metadata version from {} to {}", entry,
           before.format_version, metadata::kOldestServedVersion);
  for (const std::string& change : metadata::DescribeMigration(before))
    log.Warn("migration: {}", change);
  for (const metadata::Acl& acl : metadata::GroupAclsOf(before)) {
    audit.Write(AuditEvent::kChange,
                {{"entry", entry},
                 {"change", "ACL now applies to the group's members: " + metadata::Describe(acl)}});
  }
}

}  // namespace kronika::broker
