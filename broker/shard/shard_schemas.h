// ShardSchemas: the schema registry as a shard validates records by it. The registry runs on the
// main loop, which sends the shards each of its immutable tables.
//
// On the shard's loop. A confirmation brings the table that it confirms (safety rule R4).
#pragma once

#include <functional>
#include <memory>

#include "base/lifetime.h"
#include "base/mailbox.h"
#include "broker/model/schema_source.h"

namespace kronika::broker {

// On the main loop. It is empty, or returns null, while no registry runs.
using FindSchemaSource = std::function<SchemaSource*()>;

struct SchemaView {
  bool has_registry = false;
  bool enforces_acls = true;
  std::shared_ptr<const SchemaTable> table = nullptr;
};

SchemaView ViewOf(const FindSchemaSource& find);

class ShardSchemas final : public SchemaSource {
 public:
  // `view` outlives this object, which replaces it after a confirmation.
  ShardSchemas(Remote<const FindSchemaSource> registry, SchemaView& view)
      : registry_(std::move(registry)), view_(view) {}

  std::shared_ptr<const SchemaTable> table() const override { return view_.table; }
  void Confirm(Callback<void> done) override;
  bool enforces_acls() const override { return view_.enforces_acls; }

 private:
  const Remote<const FindSchemaSource> registry_;
  SchemaView& view_;
  Lifetime lifetime_;
};

}  // namespace kronika::broker
