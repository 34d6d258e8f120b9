// Text as Kafka's tools read and print it: blanks, padded tables, errors as Java's exceptions.
//
// Main thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "base/error.h"
#include "proto/kafka/errors.h"

namespace kronika::cmd {

std::string_view JavaTrim(std::string_view text);
std::string JavaLowerCase(std::string_view text);
// Of a number above 0: "1024.0", "1.048576E7".
std::string JavaDouble(double value);

struct PaddedColumn {
  std::string_view title;
  std::size_t width = 0;
  bool grows = false;  // to the width of its longest cell
  bool shown = true;
};
using PaddedRows = std::vector<std::vector<std::string>>;  // a cell for each column, shown or not
// The titles and the rows, on the standard output. `gap` stands between two cells, `line_end`
// behind each line.
void PrintPadded(std::vector<PaddedColumn> columns, PaddedRows rows, std::string_view gap = " ",
                 std::string_view line_end = "\n");

struct JavaException {
  kafka::KafkaError error;
  std::string message;
  // "org.apache.kafka.common.errors.GroupNotEmptyException: The group is not empty."
  std::string Describe() const;
};
JavaException ExceptionOf(kafka::KafkaError error);
// Of an error that client::FromKafka() made; none for all others, such as a broken connection.
std::optional<JavaException> ExceptionOf(const Error& error);
// Java's sentence with the exception's name where there is one, otherwise ours.
std::string DescribeAsJava(const Error& error);

}  // namespace kronika::cmd
