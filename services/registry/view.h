// View: the registry's state up to one offset of one history of the topic _schemas. Requests are
// decided on a view, and the broker validates records by one.
//
// Immutable; any thread.
#pragma once

#include <memory>
#include <string>

#include "broker/model/schema_source.h"
#include "services/registry/state/parsed_schemas.h"

namespace kronika::registry {

// One history of the topic. Both members are empty while there is no topic.
struct History {
  Uuid topic_id = {};
  std::string lineage = {};  // metadata::SchemasLineage()
  bool operator==(const History&) const = default;
};

class View final : public broker::SchemaTable {
 public:
  View(History history, State state, std::int64_t end, std::shared_ptr<ParsedSchemas> parsed)
      : history_(std::move(history)),
        state_(std::move(state)),
        end_(end),
        parsed_(std::move(parsed)) {}

  const History& history() const { return history_; }
  const State& state() const { return state_; }
  std::int64_t end() const { return end_; }  // the offset of the first record that it lacks
  ParsedSchemas& parsed() const { return *parsed_; }

  std::string ContextOf(std::string_view subject) const override;
  std::optional<std::int32_t> IdOfGuid(std::string_view context, const Uuid& guid) const override;
  bool SubjectHas(std::string_view subject, broker::SchemaId id) const override;
  bool IsUsedByTopic(std::string_view topic, broker::SchemaId id) const override;
  Result<std::shared_ptr<const broker::RecordSchema>> Parse(broker::SchemaId id) const override;

 private:
  const History history_;
  const State state_;
  const std::int64_t end_;
  const std::shared_ptr<ParsedSchemas> parsed_;
};
using ViewPtr = std::shared_ptr<const View>;

}  // namespace kronika::registry
