// See view.h.
#include "services/registry/view.h"

#include <fmt/format.h>

#include "services/registry/api/rights.h"

namespace kronika::registry {
namespace {

class ParsedRecordSchema final : public broker::RecordSchema {
 public:
  explicit ParsedRecordSchema(SchemaPtr parsed) : parsed_(std::move(parsed)) {}

  Status Validate(Bytes payload) const override { return parsed_->Validate(payload); }
  Result<std::string> RecordName(Bytes payload) const override {
    return parsed_->RecordName(payload);
  }

 private:
  const SchemaPtr parsed_;
};

ContextId KeyOf(broker::SchemaId id) {
  return {std::string(id.context), id.id};
}

}  // namespace

std::string View::ContextOf(std::string_view subject) const {
  return std::string(schema::ContextOf(state_.ResolveAlias(subject)));
}

std::optional<std::int32_t> View::IdOfGuid(std::string_view context, const Uuid& guid) const {
  const IdSet* ids = state_.FindGuid(guid.bytes);
  const auto* last = ids != nullptr ? ids->Floor(KeyOf({context, INT32_MAX})) : nullptr;
  if (last == nullptr || last->first.context != context) return std::nullopt;
  return last->first.id;
}

bool View::SubjectHas(std::string_view subject, broker::SchemaId id) const {
  const StoredSchema* stored = state_.FindId(KeyOf(id));
  return stored != nullptr && stored->UseBy(state_.ResolveAlias(subject)) != nullptr;
}

bool View::IsUsedByTopic(std::string_view topic, broker::SchemaId id) const {
  const auto is_own = [&](std::string_view subject) { return TopicOfSubject(subject) == topic; };
  return state_.FindId(KeyOf(id)) != nullptr && IsReadableThroughUses(state_, KeyOf(id), is_own);
}

Result<std::shared_ptr<const broker::RecordSchema>> View::Parse(broker::SchemaId id) const {
  if (state_.FindId(KeyOf(id)) == nullptr)
    return Fail(ErrorCode::kNotFound, fmt::format("no schema has the id {}", id.id));
  KRONIKA_ASSIGN(SchemaPtr parsed, parsed_->ForValidation(state_, KeyOf(id)));
  return std::make_shared<const ParsedRecordSchema>(std::move(parsed));
}

}  // namespace kronika::registry
