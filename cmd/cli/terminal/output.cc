// Tables and JSON; see output.h.
#include "cmd/cli/terminal/output.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "base/check.h"
#include "base/text/parse_number.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/terminal/yaml_text.h"

namespace kronika::cmd {
namespace {

void AddCell(kafka::JsonText& json, CellKind kind, const std::string& cell) {
  if (kind == CellKind::kText) return json.Value(cell);
  if (kind == CellKind::kDecimal && !ParseWhole<std::int64_t>(cell))
    return json.Value(ParseWhole<double>(cell).value_or(0));
  if (kind == CellKind::kYesOrNo) return json.Value(cell == "yes");
  if (kind != CellKind::kNumbers) {
    if (cell.empty()) return json.Null();
    return json.Value(std::strtoll(cell.c_str(), nullptr, 10));
  }
  json.BeginArray();
  const char* at = cell.c_str();
  while (*at != '\0') {
    char* end = nullptr;
    json.Value(std::strtoll(at, &end, 10));
    if (end == at) break;
    at = *end == ',' ? end + 1 : end;
  }
  json.EndArray();
}

std::string TextOf(const std::string& cell, CellKind kind, Format format) {
  if (cell.empty()) return "-";
  return kind == CellKind::kBytes && format == Format::kTable ? WithUnit(cell) : Printable(cell);
}

std::size_t CountCharacters(std::string_view utf8) {
  return std::ranges::count_if(utf8, [](unsigned char byte) { return (byte & 0xC0) != 0x80; });
}

void WriteOutput(std::string_view bytes) {
  std::fwrite(bytes.data(), 1, bytes.size(), stdout);
}

}  // namespace

Result<Format> ParseFormat(std::string_view text) {
  if (text == "table") return Format::kTable;
  if (text == "wide") return Format::kWide;
  if (text == "json") return Format::kJson;
  if (text == "yaml") return Format::kYaml;
  return Fail(
      ErrorCode::kInvalidArgument,
      "'" + std::string(text) + "' is not an output format; expected table, wide, json or yaml",
      "--format");
}

std::string Table::ToText(Format format) const {
  for (const auto& row : rows_)
    KRONIKA_CHECK(row.size() == columns_.size(), "a cell for each column");
  std::vector<std::string> lines(rows_.size() + 1);
  std::size_t start = 0;  // of the next column
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    const Column& column = columns_[i];
    if (column.shown == ShownIn::kWide && format != Format::kWide) continue;
    for (auto& line : lines) line.append(start - CountCharacters(line), ' ');
    lines.front() += column.title;
    for (std::size_t row = 0; row < rows_.size(); ++row)
      lines[row + 1] += TextOf(rows_[row][i], column.kind, format);
    for (const auto& line : lines) start = std::max(start, CountCharacters(line) + 2);
  }
  std::string out;
  for (const auto& line : lines) out += line + "\n";
  return out;
}

void Table::AddFields(kafka::JsonText& json, std::size_t row) const {
  for (std::size_t i = 0; i < rows_[row].size(); ++i) {
    json.Key(columns_[i].key);
    AddCell(json, columns_[i].kind, rows_[row][i]);
  }
}

void Table::ToJson(kafka::JsonText& json) const {
  json.BeginArray();
  for (std::size_t row = 0; row < rows_.size(); ++row) {
    json.BeginObject();
    AddFields(json, row);
    json.EndObject();
  }
  json.EndArray();
}

void AddField(kafka::JsonText& json, std::string_view key, const Table& table) {
  json.Key(key);
  table.ToJson(json);
}

void Print(Format format, const Table& table) {
  if (ForPeople(format)) {
    std::fputs(table.ToText(format).c_str(), stdout);
    return;
  }
  kafka::JsonText json;
  table.ToJson(json);
  PrintDocument(format, json.Take());
}

void PrintDocument(Format format, std::string_view json) {
  WriteOutput(format == Format::kYaml ? "---\n" + JsonToYaml(json) : PrintableJson(json));
  WriteOutput("\n");
}

void PrintOutcome(Format format, std::string_view sentence, const Table& table) {
  if (ForPeople(format)) return PrintLine(Printable(sentence));
  Print(format, table);
}

void PrintLine(std::string_view text) {
  WriteOutput(PrintableLines(text) + "\n");
}

void PrintData(std::string_view bytes) {
  static const bool kToTerminal = isatty(STDOUT_FILENO) == 1;
  if (kToTerminal) return WriteOutput(PrintableLines(bytes));
  WriteOutput(bytes);
}

void PrintMessage(std::string_view text) {
  std::fprintf(stderr, "kronika: %s\n", Printable(text).c_str());
}

}  // namespace kronika::cmd
