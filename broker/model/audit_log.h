// AuditLog: who logged in, who was refused and who changed what, as lines of the broker's log.
//
//   audit event=denied principal="User:bob" address="10.0.0.7" operation="Write" topic="orders"
//
// Each loop that serves clients has its own object, and they share the counts and the allowances.
// 1. Every event is counted. Each kind has its own allowance of lines, so a flood of failed logins
//    hides no change. What is left out is counted, and told in one line a second later.
// 2. A value is quoted, cut at kValueBytesMax and escaped to printable ASCII: a client's text can
//    forge neither a line nor a field.
// 3. Of equal denials or refusals one a minute is written, so that a busy client hides no other.
// 4. Nothing here waits: Log drops lines while its file or pipe takes none.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <set>
#include <string_view>

#include "base/locked.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/token_bucket.h"

namespace kronika::broker {

enum class AuditEvent {
  kLogin,
  kLoginFailed,
  kSessionEnded,  // by the broker: expired or revoked
  kDenied,
  kWouldDeny,        // let through, since rights are only reported
  kChange,           // by an administrator
  kPolicyViolation,  // a change broke a topic policy, and was let through
  kRefused,          // a change was refused, by a guard rail or a limit
};
inline constexpr std::array kAuditEvents = {AuditEvent::kLogin,           AuditEvent::kLoginFailed,
                                            AuditEvent::kSessionEnded,    AuditEvent::kDenied,
                                            AuditEvent::kWouldDeny,       AuditEvent::kChange,
                                            AuditEvent::kPolicyViolation, AuditEvent::kRefused};

std::string_view Name(AuditEvent event);

struct AuditField {
  std::string_view name;   // ours
  std::string_view value;  // anybody's; the field is left out if it is empty
};

struct AuditCounts {
  std::uint64_t events = 0;
  std::uint64_t left_out = 0;  // over the allowance
};

class AuditLog {
 public:
  static constexpr std::size_t kValueBytesMax = 512;
  // The allowance of each kind.
  static constexpr std::int64_t kLinesAtOnce = 1000;
  static constexpr std::int64_t kLinesPerSecond = 20;

  // Both outlive it.
  AuditLog(Loop* loop, Log* log) : loop_(loop), log_(log) {}
  // For another loop of the same broker.
  AuditLog(Loop* loop, const AuditLog& main)
      : loop_(loop), log_(main.log_), shared_(main.shared_) {}
  ~AuditLog();
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  // By custom `principal` and `address` come first.
  void Write(AuditEvent event, std::initializer_list<AuditField> fields);
  AuditCounts counts(AuditEvent event) const;

 private:
  struct Kind {
    AuditCounts counts;
    std::uint64_t untold = 0;
    TokenBucket lines{kLinesPerSecond, std::chrono::seconds(kLinesAtOnce / kLinesPerSecond), {}};
  };

  struct Shared {
    std::array<Kind, kAuditEvents.size()> kinds;
    // Hashes of this minute's denials and refusals; the allowance bounds them.
    std::set<std::size_t> written;
    Instant written_since;
  };

  bool TakeLine(Shared& shared, AuditEvent event, std::initializer_list<AuditField> fields);
  void TellLeftOut();

  Loop* const loop_;
  Log* const log_;
  const std::shared_ptr<Locked<Shared>> shared_ = std::make_shared<Locked<Shared>>();
  TimerId timer_;
};

}  // namespace kronika::broker
