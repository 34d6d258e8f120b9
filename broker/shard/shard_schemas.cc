// See shard_schemas.h.
#include "broker/shard/shard_schemas.h"

#include <utility>

namespace kronika::broker {

SchemaView ViewOf(const FindSchemaSource& find) {
  const SchemaSource* registry = find ? find() : nullptr;
  if (registry == nullptr) return {};
  return {
      .has_registry = true, .enforces_acls = registry->enforces_acls(), .table = registry->table()};
}

void ShardSchemas::Confirm(Callback<void> done) {
  registry_.Ask<SchemaView>(
      [](const FindSchemaSource& find, Callback<SchemaView> answer) {
        SchemaSource* registry = find ? find() : nullptr;
        if (registry == nullptr)
          return answer(Fail(ErrorCode::kUnavailable, "the schema registry has stopped"));
        registry->Confirm([&find, answer = std::move(answer)](const Status& confirmed) mutable {
          if (!confirmed) return answer(std::unexpected(confirmed.error()));
          answer(ViewOf(find));
        });
      },
      lifetime_.Guard([this, done = std::move(done)](Result<SchemaView> view) mutable {
        if (!view) return done(std::unexpected(view.error()));
        view_ = *std::move(view);
        done({});
      }));
}

}  // namespace kronika::broker
