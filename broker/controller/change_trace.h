// The trace of a change: each broker writes it to its audit log when it applies a batch that names
// who asked.
//
// On the main loop. A broker that starts again repeats the lines since its last checkpoint; the
// field `entry` is the same then, and on every broker.
#pragma once

#include "broker/model/audit_log.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// One line for each record. `before` is the image that the records were applied to.
void TraceChange(const metadata::Image& before, const metadata::Records& records, AuditLog& audit);

// If the records are the migration, which nobody asked for: says what it has changed.
void TraceMigration(const metadata::Image& before, const metadata::Records& records, Log& log,
                    AuditLog& audit);

}  // namespace kronika::broker
