// The audit log's lines and their allowance.
#include "broker/model/audit_log.h"

#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"
#include "tests/support/cpp/log_lines.h"

namespace kronika::broker {
namespace {

using namespace std::chrono_literals;

struct AuditLogTest : testing::Test {
  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  LogLines log{LogLevel::kInfo};
  AuditLog audit{&loop, &log};
};

TEST_F(AuditLogTest, AClientsTextStaysOneShortField) {
  audit.Write(AuditEvent::kLogin, {{"principal", "a\" b=\"\n\x1b\\\xff{}"}, {"reason", ""}});
  audit.Write(AuditEvent::kLogin, {{"principal", std::string(9000, 'x')}});
  EXPECT_EQ(log.lines.at(0), R"(audit event=login principal="a\x22 b=\x22\x0a\x1b\x5c\xff{}")");
  EXPECT_EQ(log.lines.at(1), "audit event=login principal=\"" + std::string(512, 'x') + "...\"");
}

TEST_F(AuditLogTest, AFloodIsCountedAndHidesNoOtherKind) {
  for (int i = 0; i < 5000; ++i) audit.Write(AuditEvent::kLoginFailed, {});
  audit.Write(AuditEvent::kChange, {});
  EXPECT_EQ(log.lines.size(), 1001U);
  EXPECT_EQ(log.lines.back(), "audit event=change");
  EXPECT_EQ(audit.counts(AuditEvent::kLoginFailed).events, 5000U);
  EXPECT_EQ(audit.counts(AuditEvent::kLoginFailed).left_out, 4000U);
  scheduler.RunFor(1s);
  EXPECT_EQ(log.lines.back(), R"(audit event=left_out kind="login_failed" lines=4000)");
  log.lines.clear();
  for (int i = 0; i < 5000; ++i) audit.Write(AuditEvent::kLoginFailed, {});
  EXPECT_EQ(log.lines.size(), 20U);
}

TEST_F(AuditLogTest, EqualDenialsAreWrittenOnceAMinute) {
  for (int i = 0; i < 5000; ++i) audit.Write(AuditEvent::kDenied, {{"principal", "busy"}});
  audit.Write(AuditEvent::kDenied, {{"principal", "quiet"}});
  EXPECT_EQ(log.lines.size(), 2U);
  scheduler.RunFor(1min);
  audit.Write(AuditEvent::kDenied, {{"principal", "busy"}});
  EXPECT_EQ(log.lines.size(), 3U);
  EXPECT_EQ(audit.counts(AuditEvent::kDenied).events, 5002U);
}

}  // namespace
}  // namespace kronika::broker
