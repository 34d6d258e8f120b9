// Makes the rows of a command's table from reports of the admin API (broker/api/members.h).
//
// Pure; any thread.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "broker/api/text_line.h"
#include "cmd/cli/terminal/output.h"

namespace kronika::cmd {

template <class T>
concept HoldsReports = broker::api::Report<T> || broker::api::Report<typename T::value_type>;

// Each column shows the member that its key names. An empty optional is an empty cell.
template <broker::api::Report T>
Table TableOf(const std::vector<T>& reports, const std::vector<Column>& columns) {
  Table table(columns);
  for (const T& report : reports) {
    std::vector<std::string> row(columns.size());
    auto member = [&]<class M>(std::string_view name, const M& value, std::string_view) {
      const auto column = std::ranges::find(columns, name, &Column::key);
      if (column == columns.end()) return;
      std::string& cell = row[static_cast<std::size_t>(column - columns.begin())];
      if constexpr (broker::api::Optional<M>) {
        if (value) cell = broker::api::ToWord(*value);
      } else if constexpr (!HoldsReports<M>) {
        cell = broker::api::ToWord(value);
      }
    };
    T::Members(member, report);
    table.Add(std::move(row));
  }
  return table;
}

}  // namespace kronika::cmd
