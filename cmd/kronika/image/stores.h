// The key stores and trust stores of a vendor's container, as the PEM that the broker reads. Pure.
#pragma once

#include "cmd/kronika/image/settings.h"

namespace kronika::cmd::container {

// Replaces the settings of the stores with paths in run_dir, and returns the files to write there.
config::Properties ConvertStores(Settings& settings, const Surroundings& surroundings);

}  // namespace kronika::cmd::container
