// See logger_config.h.
#include "broker/kafka/api/logger_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <expected>
#include <string>

#include "broker/model/audit_log.h"

namespace kronika::broker {
namespace {

struct NamedLevel {
  LogLevel level;
  std::string_view name;
};
constexpr NamedLevel kLog4jLevels[] = {{LogLevel::kTrace, "TRACE"}, {LogLevel::kDebug, "DEBUG"},
                                       {LogLevel::kInfo, "INFO"},   {LogLevel::kWarn, "WARN"},
                                       {LogLevel::kError, "ERROR"}, {LogLevel::kOff, "FATAL"}};

std::expected<NamedLevel, ChangeOutcome> WantedLevel(const metadata::ConfigChange& change) {
  const auto refuse = [](KafkaError error, std::string text) {
    return std::unexpected(ChangeOutcome{error, std::move(text)});
  };
  if (change.name != kRootLogger)
    return refuse(KafkaError::kInvalidConfig,
                  "unknown logger: the broker's only logger is named root");
  if (change.operation != metadata::ConfigOperation::kSet)
    return refuse(KafkaError::kInvalidRequest, "the root logger supports only the SET operation");
  const auto* found = std::ranges::find(kLog4jLevels, change.value.value_or(""), &NamedLevel::name);
  if (found != std::end(kLog4jLevels)) return *found;
  return refuse(KafkaError::kInvalidConfig,
                "the level of the logger root must be TRACE, DEBUG, INFO, WARN, ERROR or FATAL");
}

// A level above INFO hides audit lines, so the line of this change is written at INFO.
void SetRootLevel(const Services& services, const metadata::Caller& caller, NamedLevel wanted) {
  services.set_log_level(LogLevel::kInfo);
  services.audit->Write(AuditEvent::kChange,
                        {{"principal", caller.principal},
                         {"address", caller.address},
                         {"change", fmt::format("log level {}", wanted.name)}});
  services.set_log_level(wanted.level);
}

}  // namespace

std::string_view RootLevel(const Log& log) {
  for (const auto& [level, name] : kLog4jLevels) {
    if (level == LogLevel::kOff || log.Enabled(level)) return name;
  }
  std::unreachable();
}

ChangeOutcome AlterLogger(const Services& services, const metadata::Caller& caller,
                          const metadata::AlterRequest& request, bool validate_only) {
  if (request.subject != std::to_string(services.broker.value)) {
    return {KafkaError::kInvalidRequest,
            fmt::format(
                "send the request to the broker whose log level you want to set; this is broker {}",
                services.broker.value)};
  }
  if (request.changes.empty()) return {};
  for (const auto& change : request.changes) {
    if (auto wanted = WantedLevel(change); !wanted) return std::move(wanted).error();
  }
  if (request.changes.size() > 1)
    return {KafkaError::kInvalidRequest, "the root logger is in the request more than once"};
  if (!validate_only) SetRootLevel(services, caller, *WantedLevel(request.changes.front()));
  return {};
}

}  // namespace kronika::broker
