// RecordFields: the fields of one record by their names, for the filter and for columns.
//
//   key, value          as a whole
//   key.a.b, value.a.b  inside JSON, which may come from a schema; "value." can be left out
//   header.NAME         each header of that name
//
// In an array, a number chooses an item, and any other name continues in all items. The name of an
// Avro union's branch can be left out.
//
// Pure; one thread at a time.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/json_document.h"
#include "services/console/excerpt.h"

namespace kronika::web {

inline constexpr std::string_view kHeaderFieldPrefix = "header.";

// A big-endian key as the list shows it in the format "Integer" or "Float"; none: it is neither.
std::optional<std::string> KeyAsNumber(std::string_view key, std::string_view format);
// A string without its quotes, and anything else as JSON.
std::string FieldText(const schema::Json& value);

class RecordFields {
 public:
  // Both outlive it. `record` is decoded.
  RecordFields(const RecordExcerpt& record, std::string_view key_format)
      : record_(record), key_format_(key_format) {}

  // Empty: the record lacks the field. They are valid as long as this object.
  std::vector<const schema::Json*> Find(std::string_view name);
  // For a column: several values become an array.
  std::optional<std::string> TextOf(std::string_view name);
  // Appends the names of the value's fields that `names` lacks, until it has `names_max`.
  void AddNames(std::vector<std::string>& names, std::size_t names_max);
  // Whether Find() was asked for a key or value of which the excerpt has only the beginning.
  bool met_cut_data() const { return met_cut_data_; }

 private:
  // Null if the part is cut.
  const schema::Json* Document(const Excerpt& part);

  const RecordExcerpt& record_;
  const std::string_view key_format_;
  std::optional<schema::Json> key_;
  std::optional<schema::Json> value_;
  std::list<schema::Json> headers_;
  bool met_cut_data_ = false;
};

}  // namespace kronika::web
