// Who gets into the console, by where the request comes from and which host it names.
#include "cmd/web/access.h"

#include <gtest/gtest.h>

namespace kronika::web {
namespace {

using config::ConsoleMode;

bool Allowed(ConsoleMode mode, bool from_this_machine, std::string_view host) {
  const config::Options options{
      .advertised_listeners = {{.name = "PLAINTEXT", .address = {"broker.test", 9092}}},
      .admin_listener = {"0.0.0.0", 9644},
      .console = mode,
      .console_hosts = {"Front.test"}};
  return !WhyRefused({"GET", "/console/", from_this_machine, {{"Host", host}}}, options);
}

TEST(Access, ByDefaultOnlyThisMachine) {
  for (const auto* host :
       {"localhost", "LOCALHOST:1", "127.0.0.1:9644", "[::1]", "[::1]:9644", "front.test"}) {
    EXPECT_TRUE(Allowed(ConsoleMode::kLocal, true, host)) << host;
    EXPECT_FALSE(Allowed(ConsoleMode::kLocal, false, host)) << host;
    EXPECT_FALSE(Allowed(ConsoleMode::kOff, true, host)) << host;
  }
}

TEST(Access, OutsideNamesOfTheBrokerOnlyWhenOpen) {
  for (const auto* host : {"192.0.2.7:9644", "[2001:db8::7]:9644", "broker.test:9644"}) {
    EXPECT_TRUE(Allowed(ConsoleMode::kOpen, false, host)) << host;
    EXPECT_FALSE(Allowed(ConsoleMode::kLocal, true, host)) << host;
  }
}

TEST(Access, NeverUnderAForeignName) {
  for (const auto* host : {"other.test", "127.0.0.1.other.test:9644", "localhost.other.test",
                           "localhost:1@other.test", ""}) {
    EXPECT_FALSE(Allowed(ConsoleMode::kLocal, true, host)) << host;
    EXPECT_FALSE(Allowed(ConsoleMode::kOpen, true, host)) << host;
  }
}

}  // namespace
}  // namespace kronika::web
