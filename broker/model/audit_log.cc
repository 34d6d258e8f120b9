// Lines and their allowance; see audit_log.h.
#include "broker/model/audit_log.h"

#include <string>
#include <utility>

namespace kronika::broker {
namespace {

constexpr Duration kSecond = std::chrono::seconds(1);

std::string Quoted(std::string_view value) {
  std::string text = "\"";
  for (const char c : value.substr(0, AuditLog::kValueBytesMax)) {
    if (c < ' ' || c > '~' || c == '"' || c == '\\') {
      text += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    } else {
      text += c;
    }
  }
  return text + (value.size() > AuditLog::kValueBytesMax ? "...\"" : "\"");
}

std::size_t HashOf(AuditEvent event, std::initializer_list<AuditField> fields) {
  auto hash = static_cast<std::size_t>(event);
  for (const AuditField& field : fields)
    hash = hash * 1'000'003 + std::hash<std::string_view>()(field.value);
  return hash;
}

}  // namespace

std::string_view Name(AuditEvent event) {
  switch (event) {
    case AuditEvent::kLogin:
      return "login";
    case AuditEvent::kLoginFailed:
      return "login_failed";
    case AuditEvent::kSessionEnded:
      return "session_ended";
    case AuditEvent::kDenied:
      return "denied";
    case AuditEvent::kWouldDeny:
      return "would_deny";
    case AuditEvent::kChange:
      return "change";
    case AuditEvent::kPolicyViolation:
      return "policy_violation";
    case AuditEvent::kRefused:
      return "refused";
  }
  std::unreachable();
}

AuditLog::~AuditLog() {
  if (timer_.value == 0) return;
  loop_->Cancel(timer_);
  TellLeftOut();
}

void AuditLog::Write(AuditEvent event, std::initializer_list<AuditField> fields) {
  if (!shared_->With([&](Shared& shared) { return TakeLine(shared, event, fields); })) return;
  std::string line = fmt::format("audit event={}", Name(event));
  for (const AuditField& field : fields) {
    if (!field.value.empty()) line += fmt::format(" {}={}", field.name, Quoted(field.value));
  }
  log_->Write(LogLevel::kInfo, std::move(line));
}

AuditCounts AuditLog::counts(AuditEvent event) const {
  return shared_->With(
      [&](const Shared& shared) { return shared.kinds[static_cast<std::size_t>(event)].counts; });
}

// Counts the event, and says whether it gets a line.
bool AuditLog::TakeLine(Shared& shared, AuditEvent event,
                        std::initializer_list<AuditField> fields) {
  Kind& kind = shared.kinds[static_cast<std::size_t>(event)];
  ++kind.counts.events;
  if (!log_->Enabled(LogLevel::kInfo)) return false;
  const bool deduplicates = event == AuditEvent::kDenied || event == AuditEvent::kWouldDeny ||
                            event == AuditEvent::kRefused;
  const std::size_t hash = deduplicates ? HashOf(event, fields) : 0;
  if (deduplicates && loop_->Now() - shared.written_since >= std::chrono::minutes(1)) {
    shared.written.clear();
    shared.written_since = loop_->Now();
  }
  if (deduplicates && shared.written.contains(hash)) return false;
  if (kind.lines.TryTake(loop_->Now())) {
    if (deduplicates) shared.written.insert(hash);
    return true;
  }
  ++kind.counts.left_out;
  ++kind.untold;
  if (timer_.value == 0) timer_ = loop_->RunAfter(kSecond, [this] { TellLeftOut(); });
  return false;
}

void AuditLog::TellLeftOut() {
  timer_ = {};
  for (const AuditEvent event : kAuditEvents) {
    const std::uint64_t untold = shared_->With([&](Shared& shared) {
      return std::exchange(shared.kinds[static_cast<std::size_t>(event)].untold, 0);
    });
    if (untold > 0) log_->Warn("audit event=left_out kind=\"{}\" lines={}", Name(event), untold);
  }
}

}  // namespace kronika::broker
