// The logger `root`, by which Kafka's admin clients read and set a broker's log level. A level that
// is set so holds until the broker ends.
//
// The broker's loop. Source: KIP-412.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/kafka/request/services.h"
#include "metadata/controller/alter_configs.h"

namespace kronika::broker {

// In Kafka's numbers: the type of resource, and the source of its values.
inline constexpr std::int8_t kLoggerResource = 8;
inline constexpr std::int8_t kLoggerSource = 6;
inline constexpr std::string_view kRootLogger = "root";

// In log4j's words; FATAL stands for `log_level: off`.
std::string_view RootLevel(const Log& log);

// `request.subject` is the id of the broker, which has to be this one. All of it, or nothing.
ChangeOutcome AlterLogger(const Services& services, const metadata::Caller& caller,
                          const metadata::AlterRequest& request, bool validate_only);

}  // namespace kronika::broker
