// The emitters: each turns the model into one kind of generated text. proto/kafka/README.md shows
// what comes out.
#pragma once

#include <string>
#include <vector>

#include "proto/kmsgc/cpp.h"
#include "proto/kmsgc/errors_list.h"
#include "proto/kmsgc/schema.h"

namespace kronika::kmsgc {

// <file>.h, <file>.cc and <file>_json.cc of one schema.
std::string EmitHeader(const Schema& schema);
std::string EmitSource(const Schema& schema);
std::string EmitJsonSource(const Schema& schema);

// Parts of the source: reading, writing, dumping one struct; the error response of an API.
void EmitGet(Code& out, const Schema& schema, const Message& message, const Struct& fields);
void EmitPut(Code& out, const Schema& schema, const Message& message, const Struct& fields);
void EmitIsDefault(Code& out, const Message& message, const Struct& fields);
void EmitDump(Code& out, const Schema& schema, const Message& message, const Struct& fields);
void EmitErrorResponse(Code& out, const Message& request, const Message& response);

// api_table.h, api_table.cc, advertised.h: what holds for all APIs together.
std::string EmitTableHeader(const std::vector<Schema>& schemas);
std::string EmitTableSource(const std::vector<Schema>& schemas);
std::string EmitAdvertised(const std::vector<Schema>& schemas);

// response_errors.h and response_errors.cc.
std::string EmitResponseErrorsHeader(const std::vector<Schema>& schemas);
std::string EmitResponseErrorsSource(const std::vector<Schema>& schemas);

// admit.h, needs.h and needs.cc of broker/kafka/rights: the gate's check of each API.
std::string EmitAdmitHeader(const std::vector<Schema>& schemas);
std::string EmitNeedsHeader(const std::vector<Schema>& schemas);
std::string EmitNeedsSource(const std::vector<Schema>& schemas);

// errors.h and errors.cc.
std::string EmitErrorsHeader(const std::vector<ErrorEntry>& errors);
std::string EmitErrorsSource(const std::vector<ErrorEntry>& errors);

// layouts.cc: every message's layout as data, for tests and fuzzing.
std::string EmitLayouts(const std::vector<Schema>& schemas);

// What was understood, one line a field, for comparison with other sources.
std::string EmitDescription(const std::vector<Schema>& schemas);

}  // namespace kronika::kmsgc
