// Checks the default values of fields as Apache Avro's Java library 1.12 does: the default of a
// union may match any branch, and any string passes for an enum or a fixed.
//
// Pure.
#pragma once

#include "schema/avro/types.h"

namespace kronika::schema::avro {

// kInvalidArgument names the first field whose default does not have the field's type.
Status CheckDefaults(const TypeGraph& graph);

}  // namespace kronika::schema::avro
