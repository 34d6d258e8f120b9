// RecordDecoder: turns the keys and values of records into JSON, by the schemas that they name.
//
// A thread of the console; blocking. A slow or failing registry costs a view a bounded time, and
// its records are then shown as bytes.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "client/registry/schema_cache.h"
#include "services/console/excerpt.h"
#include "services/console/inquiry.h"

namespace kronika::web {

class RecordDecoder {
 public:
  static constexpr std::size_t kJsonBytesMax = 1 << 20;

  // For records of `topic`. Nothing is decoded after `deadline`.
  RecordDecoder(Inquiry& inquiry, const std::string& topic, client::Moment deadline);

  // Completes each `by_schema`, with the first kJsonBytesMax of its JSON or with a problem.
  void Decode(RecordExcerpt& record);

 private:
  // Keys and values have their own limits, since integer keys can resemble many ids.
  struct Subject {
    std::string name;
    std::set<schema::SchemaId> known = {};
    std::set<schema::SchemaId> unknown = {};
  };
  void DecodePart(SchemaData& data, Subject& subject);
  Result<std::string> ToJson(SchemaData& data, Subject& subject);
  std::unexpected<Error> GiveUp(const Error& why);

  Inquiry& inquiry_;
  const client::Moment deadline_;
  Subject keys_;
  Subject values_;
  Status registry_;  // fails once the registry is not asked any more
  std::optional<client::SchemaCache> cache_;
};

}  // namespace kronika::web
