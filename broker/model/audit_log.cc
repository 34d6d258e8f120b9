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
  }
  std::unreachable();
}

AuditLog::~AuditLog() {
  if (timer_.value == 0) return;
  loop_->Cancel(timer_);
  TellLeftOut();
}

void AuditLog::Write(AuditEvent event, std::initializer_list<AuditField> fields) {
  Kind& kind = kinds_[static_cast<std::size_t>(event)];
  ++kind.counts.events;
  if (!log_->Enabled(LogLevel::kInfo)) return;
  if (event == AuditEvent::kDenied || event == AuditEvent::kWouldDeny) {
    if (loop_->Now() - denials_since_ >= std::chrono::minutes(1)) {
      denials_.clear();
      denials_since_ = loop_->Now();
    }
    const std::size_t hash = HashOf(event, fields);
    if (denials_.contains(hash) || !TakeLine(kind)) return;
    denials_.insert(hash);
  } else if (!TakeLine(kind)) {
    return;
  }
  std::string line = fmt::format("audit event={}", Name(event));
  for (const AuditField& field : fields) {
    if (!field.value.empty()) line += fmt::format(" {}={}", field.name, Quoted(field.value));
  }
  log_->Write(LogLevel::kInfo, std::move(line));
}

AuditCounts AuditLog::counts(AuditEvent event) const {
  return kinds_[static_cast<std::size_t>(event)].counts;
}

bool AuditLog::TakeLine(Kind& kind) {
  if (kind.lines.TryTake(loop_->Now())) return true;
  ++kind.counts.left_out;
  ++kind.untold;
  if (timer_.value == 0) timer_ = loop_->RunAfter(kSecond, [this] { TellLeftOut(); });
  return false;
}

void AuditLog::TellLeftOut() {
  timer_ = {};
  for (const AuditEvent event : kAuditEvents) {
    const std::uint64_t untold = std::exchange(kinds_[static_cast<std::size_t>(event)].untold, 0);
    if (untold > 0) log_->Warn("audit event=left_out kind=\"{}\" lines={}", Name(event), untold);
  }
}

}  // namespace kronika::broker
