// What a command prints: a table for people, or JSON or YAML for programs, from the same rows.
//
// Main thread. JSON numbers are written as they stand in the row, so a row's cell of such a column
// is a number or empty (null). Control characters are escaped here (printable.h), but for the line
// feeds and tabs of PrintLine(): its caller passes a name that others chose through Printable().
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/text/amounts.h"
#include "proto/kafka/json.h"

namespace kronika::cmd {

enum class Format { kTable, kWide, kJson, kYaml };
Result<Format> ParseFormat(std::string_view text);
inline bool ForPeople(Format format) {
  return format == Format::kTable || format == Format::kWide;
}

// kDecimal: "0.5"; kNumbers: "1,2,3", in JSON an array; kYesOrNo: "yes" or "no", in JSON true or
// false; kBytes: a number, which Format::kTable rounds to a unit.
enum class CellKind { kText, kNumber, kDecimal, kNumbers, kYesOrNo, kBytes };
// kWide: every format has the column but Format::kTable.
enum class ShownIn { kAll, kWide };

struct Column {
  std::string_view title;  // "LEADER"
  std::string_view key;    // "leader"
  CellKind kind = CellKind::kText;
  ShownIn shown = ShownIn::kAll;
};

class Table {
 public:
  explicit Table(std::vector<Column> columns) : columns_(std::move(columns)) {}
  // As many cells as there are columns.
  void Add(std::vector<std::string> row) { rows_.push_back(std::move(row)); }
  bool empty() const { return rows_.empty(); }
  // Aligned, one line a row, titles first; cells are Printable().
  std::string ToText(Format format = Format::kTable) const;
  // An array of objects.
  void ToJson(kafka::JsonText& json) const;
  // The keys and values of one row, into an object that is open.
  void AddFields(kafka::JsonText& json, std::size_t row) const;

 private:
  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;
};

// A key and its value, into an object that is open.
void AddField(kafka::JsonText& json, std::string_view key, const auto& value) {
  json.Key(key);
  json.Value(value);
}
void AddField(kafka::JsonText& json, std::string_view key, const Table& table);
// The same with an array of the values.
void AddList(kafka::JsonText& json, std::string_view key, const auto& values) {
  json.Key(key);
  json.BeginArray();
  for (const auto& value : values) json.Value(value);
  json.EndArray();
}

// `table` on the standard output in `format`.
void Print(Format format, const Table& table);
// A JSON text as a line, or with Format::kYaml as a YAML document.
void PrintDocument(Format format, std::string_view json);
// What a command did: `sentence` for people, `table` for programs.
void PrintOutcome(Format format, std::string_view sentence, const Table& table);
// `text` and a line end on the standard output.
void PrintLine(std::string_view text);
// Records or an export, on the standard output: a pipe or a file gets the bytes as they are.
void PrintData(std::string_view bytes);
// "kronika: " and `text` as one line on the standard error.
void PrintMessage(std::string_view text);

}  // namespace kronika::cmd
