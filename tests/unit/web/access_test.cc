// Who gets into the console, by where the request comes from and which host it names.
#include "services/console/access.h"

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

struct Change {
  bool dev = true;
  std::string listener = "127.0.0.1";
  metadata::Caller caller = {.address = "127.0.0.1"};
  std::string_view host = "localhost:9644";
  broker::admin::HttpHeader header = {};
};

bool MayMake(const Change& change) {
  return !WhyNoChanges({.from_this_machine = true,
                        .headers = {{"Host", change.host}, change.header},
                        .caller = change.caller},
                       {.admin_listener = {change.listener, 9644}}, change.dev);
}

TEST(Access, ChangesWithoutALoginOnlyInDevOnLoopback) {
  EXPECT_TRUE(MayMake({}));
  EXPECT_TRUE(MayMake({.listener = "::1", .caller = {.address = "::1"}, .host = "[::1]:1"}));
  EXPECT_FALSE(MayMake({.dev = false}));
  EXPECT_FALSE(MayMake({.listener = "0.0.0.0"}));
  EXPECT_FALSE(MayMake({.caller = {.address = "192.0.2.7"}}));
  EXPECT_FALSE(MayMake({.host = "front.test"}));
  EXPECT_FALSE(MayMake({.host = "127.0.0.1.front.test"}));
  EXPECT_FALSE(MayMake({.header = {"Via", "1.1 front"}}));
  EXPECT_TRUE(MayMake({.dev = false, .listener = "0.0.0.0", .caller = {"User:a", "192.0.2.7"}}));
}

TEST(Access, AnonymousChangesNeedAPortThatIsAsOpen) {
  const broker::admin::HttpRequest remote{.headers = {{"Host", "localhost:9644"}},
                                          .caller = {.address = "192.0.2.7"}};
  config::Options options{.listeners = {{.name = "PLAINTEXT", .address = {"0.0.0.0", 9092}}},
                          .schema_registry_listener = HostPort{"0.0.0.0", 8081}};
  EXPECT_TRUE(WhyNoChanges(remote, options, false));
  options.console_changes = config::ConsoleChanges::kAnonymous;
  EXPECT_FALSE(WhyNoSchemaChanges(remote, options, false));
  options.schema_registry_listener = HostPort{"127.0.0.1", 8081};
  EXPECT_TRUE(WhyNoSchemaChanges(remote, options, false));
  EXPECT_FALSE(WhyNoChanges(remote, options, false));
  options.listeners.front().address.host = "kafka";
  EXPECT_FALSE(WhyNoChanges(remote, options, false));
  options.listeners.front().address.host = "198.51.100.1";
  options.admin_listener.host = "198.51.100.1";
  EXPECT_FALSE(WhyNoChanges(remote, options, false));
  options.admin_listener.host = "0.0.0.0";
  EXPECT_TRUE(WhyNoChanges(remote, options, false));
  options.listeners.front().address.host = "127.0.0.1";
  EXPECT_TRUE(WhyNoChanges(remote, options, false));
  options.listeners.push_back({.name = "SASL_SSL", .address = {"0.0.0.0", 9093}});
  EXPECT_TRUE(WhyNoChanges(remote, options, false));
}

TEST(Access, NoChangeFromAnotherSite) {
  EXPECT_TRUE(MayMake({.header = {"Origin", "http://localhost:9644"}}));
  EXPECT_TRUE(MayMake({.header = {"Sec-Fetch-Site", "same-origin"}}));
  for (const auto* origin : {"null", "http://localhost:9645", "http://notlocalhost:9644"})
    EXPECT_FALSE(MayMake({.caller = {"User:a"}, .header = {"Origin", origin}})) << origin;
  for (const auto* site : {"same-site", "cross-site"})
    EXPECT_FALSE(MayMake({.caller = {"User:a"}, .header = {"Sec-Fetch-Site", site}})) << site;
}

}  // namespace
}  // namespace kronika::web
