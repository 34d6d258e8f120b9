// HttpServer over a real socket: requests, keep-alive, limits, the end.
#include "broker/admin/http.h"

#include <gtest/gtest.h>
#include <ifaddrs.h>

#include <string>
#include <utility>
#include <vector>

#include "base/runtime/asio_loop.h"
#include "tests/unit/broker/net/socket_client.h"

namespace kronika::broker::admin {
namespace {

constexpr Duration kLimit = std::chrono::seconds(5);

class HttpTest : public testing::Test {
 protected:
  void Open(HttpServerOptions options = {}) {
    options.port = 0;
    auto opened = HttpServer::Open(
        {.io = &loop.context(), .loop = &loop}, options, [this](const HttpRequest& request) {
          last = std::string(request.method) + " " + std::string(request.target);
          from_this_machine = request.from_this_machine;
          if (request.target == "/echo") {
            return HttpAnswer{
                .body = std::string(request.Header("Host").value_or("")).append(request.body),
                .headers = {{"Location", "there"}}};
          }
          return HttpAnswer{.status = 503, .body = "not yet\n"};
        });
    ASSERT_TRUE(opened.has_value()) << opened.error().Describe();
    server = std::move(*opened);
  }
  bool Until(const std::function<bool()>& condition) { return loop.RunUntil(condition, kLimit); }

  AsioLoop loop;
  std::unique_ptr<HttpServer> server;
  std::string last;
  bool from_this_machine = false;
};

// An address of this machine beside the loopback ones; none: it has no network.
std::string OwnAddress() {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return "";
  std::string out;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    char text[INET_ADDRSTRLEN] = {};
    const auto* address = reinterpret_cast<const sockaddr_in*>(one->ifa_addr);
    ::inet_ntop(AF_INET, &address->sin_addr, text, sizeof text);
    if (!std::string_view(text).starts_with("127.")) out = text;
  }
  ::freeifaddrs(all);
  return out;
}

TEST_F(HttpTest, KnowsWhoIsOnThisMachine) {
  const std::string own = OwnAddress();
  // By way of IPv6 an IPv4 client is ::ffff:127.0.0.1.
  std::vector<std::pair<std::string, std::string>> cases = {{"127.0.0.1", "127.0.0.1"},
                                                            {"::", "127.0.0.1"}};
  if (!own.empty()) cases.insert(cases.end(), {{"0.0.0.0", own}, {"::", own}, {own, own}});
  for (const auto& [listens, connects] : cases) {
    Open({.host = listens});
    net::SocketClient client(server->port(), connects);
    client.Send("GET / HTTP/1.1\r\n\r\n");
    ASSERT_TRUE(Until([&] { return !client.Receive().empty(); })) << listens << " " << connects;
    EXPECT_TRUE(from_this_machine) << listens << " " << connects;
    from_this_machine = false;
  }
}

TEST_F(HttpTest, AnswersAndKeepsTheConnection) {
  Open();
  net::SocketClient client(server->port());
  client.Send("GET /readyz?verbose HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(Until([&] { return client.Receive().ends_with("not yet\n"); }));
  EXPECT_EQ(last, "GET /readyz?verbose");
  EXPECT_TRUE(client.Receive().starts_with("HTTP/1.1 503 ")) << client.Receive();
  EXPECT_NE(client.Receive().find("Content-Length: 8\r\n"), std::string::npos);
  const std::size_t first = client.Receive().size();
  client.Send("HEAD /livez HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(Until([&] { return client.Receive().size() > first; }));
  EXPECT_TRUE(client.Receive().ends_with("\r\n\r\n")) << "a head has no body";
  EXPECT_FALSE(client.Closed());
}

TEST_F(HttpTest, PassesOnHeadersAndBodiesOfRequestsThatComeTogether) {
  Open();
  net::SocketClient client(server->port());
  const std::string large(40'000, 'x');
  client.Send("POST /echo HTTP/1.1\r\nhOST: name\r\nContent-Length: 40000\r\n\r\n" + large +
              "POST /echo HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3\r\na=b\r\n0\r\n\r\n");
  ASSERT_TRUE(Until([&] { return client.Receive().ends_with("\r\n\r\na=b"); }));
  EXPECT_TRUE(client.Receive().contains("name" + large + "HTTP/1.1 200"));
  EXPECT_TRUE(client.Receive().contains("Location: there\r\n"));
}

TEST_F(HttpTest, TakesAWholeUrlAsTheTarget) {
  Open();
  net::SocketClient client(server->port());
  client.Send("GET http://x:9644/readyz?verbose HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(Until([&] { return !client.Receive().empty(); }));
  EXPECT_EQ(last, "GET /readyz?verbose");
}

TEST_F(HttpTest, EndsWhatIsNotHttpOrTooLong) {
  Open();
  net::SocketClient noise(server->port());
  noise.Send(std::string("\x00\x00\x00\x05hello\r\n\r\n", 13));
  EXPECT_TRUE(Until([&] { return noise.Closed(); }));
  EXPECT_EQ(noise.Receive(), "");
  net::SocketClient malformed(server->port());
  malformed.Send("GET / HTTP/1.1\r\nno colon\r\n\r\n");
  EXPECT_TRUE(Until([&] { return malformed.Receive().starts_with("HTTP/1.1 400 "); }));
  net::SocketClient chunk(server->port());
  chunk.Send("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1;" + std::string(40'000, 'x'));
  EXPECT_TRUE(Until([&] { return chunk.Closed(); }));
  EXPECT_EQ(last, "");
}

TEST_F(HttpTest, TakesLargeCookiesAndTellsWhatIsTooLarge) {
  Open();
  const auto status_of = [&](const std::string& request) {
    net::SocketClient client(server->port());
    std::string_view left = request;
    EXPECT_TRUE(Until([&] {
      left.remove_prefix(client.Send(left));
      return left.empty() && client.Closed();
    })) << "all of the request is taken, and then the connection ends";
    return client.Receive().substr(0, 12);
  };
  const std::string get = "GET / HTTP/1.1\r\nConnection: close\r\nCookie: ";
  EXPECT_EQ(status_of(get + std::string(30'000, 'x') + "\r\n\r\n"), "HTTP/1.1 503");
  last.clear();
  EXPECT_EQ(status_of(get + std::string(100'000, 'x') + "\r\n\r\n"), "HTTP/1.1 431");
  EXPECT_EQ(
      status_of("POST / HTTP/1.1\r\nContent-Length: 8000000\r\n\r\n" + std::string(8'000'000, 'x')),
      "HTTP/1.1 413");
  EXPECT_EQ(last, "");
}

TEST_F(HttpTest, EndsWhoIsTooSlow) {
  Open({.request_time_max = std::chrono::milliseconds(50)});
  net::SocketClient slow(server->port());
  slow.Send("GET /livez HT");
  EXPECT_TRUE(Until([&] { return slow.Closed(); }));
}

TEST_F(HttpTest, RefusesConnectionsAboveTheCap) {
  Open({.connections_max = 1});
  net::SocketClient first(server->port());
  first.Send("GET / HTTP/1.1\r\n\r\n");
  ASSERT_TRUE(Until([&] { return !first.Receive().empty(); }));
  net::SocketClient second(server->port());
  EXPECT_TRUE(Until([&] { return second.Closed(); }));
  EXPECT_FALSE(first.Closed());
}

TEST_F(HttpTest, StopEndsEverything) {
  Open();
  net::SocketClient client(server->port());
  client.Send("GET / HTTP/1.1\r\n\r\n");
  ASSERT_TRUE(Until([&] { return !client.Receive().empty(); }));
  server->Stop();
  EXPECT_TRUE(Until([&] { return client.Closed(); }));
  server.reset();
  loop.RunUntil([] { return false; }, std::chrono::milliseconds(20));
}

}  // namespace
}  // namespace kronika::broker::admin
