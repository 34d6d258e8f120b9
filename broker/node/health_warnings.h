// What a broker reports to `kronika cluster health`, to the console and in a metric.
//
// On the broker's loop. Nothing here walks the partitions: each part keeps its own troubles.
#pragma once

#include "broker/model/health_warning.h"
#include "broker/model/metrics.h"

namespace kronika::broker {

class Broker;

// A few lines of each kind at most.
HealthWarnings FindHealthWarnings(Broker& broker);
void CollectHealthWarnings(admin::MetricsText& out, Broker& broker);
// The figures behind the warnings about the disk.
void CollectDiskAndFitness(admin::MetricsText& out, Broker& broker);

}  // namespace kronika::broker
