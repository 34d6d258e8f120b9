// Handshakes, records and streams between two ends in one process, and the pool below them.
#include <openssl/ssl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <optional>

#include "base/crypto/crypto_pool.h"
#include "base/crypto/tls_records.h"
#include "base/net/socket_stream.h"
#include "base/net/tls_handshake.h"
#include "base/runtime/asio_loop.h"
#include "base/runtime/thread_workers.h"
#include "tests/unit/base/self_signed.h"

namespace kronika::tls_stream_test {
namespace {

using Step = TlsRecords::Step;
constexpr Duration kLimit = std::chrono::seconds(30);

std::array<Descriptor, 2> SocketPair() {
  int ends[2];
  EXPECT_EQ(0, ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends));
  return {Descriptor(ends[0]), Descriptor(ends[1])};
}

int Unread(const Descriptor& socket) {
  int count = 0;
  EXPECT_EQ(0, ::ioctl(socket.get(), FIONREAD, &count));
  return count;
}

// Reads all the time.
struct End {
  End(SocketPlace place, TlsConnection connection, std::size_t room_bytes)
      : room(std::make_shared<std::vector<std::byte>>(room_bytes)),
        stream(place, std::move(connection.socket), std::move(connection.session),
               {.received =
                    [this](std::size_t count) {
                      arrived += AsText(Bytes(*room).first(count));
                      stream.Receive(*room, room);
                    },
                .sent = [this](std::size_t count) { sent += count; },
                .lost = [this] { ++lost; }}) {
    stream.Receive(*room, room);
  }

  // In pieces of every size, kept by the stream alone.
  void Send(std::size_t size) {
    const auto kept = std::make_shared<std::string>(size, '\0');
    for (std::size_t i = 0; i < size; ++i) (*kept)[i] = static_cast<char>(i * 31 + i / 251);
    said += *kept;
    owner = kept;
    std::vector<Bytes> pieces;
    for (std::size_t at = 0, next = 0; at < size; at += pieces.back().size(), next = next * 3 + 1)
      pieces.push_back(AsBytes(*kept).subspan(at, std::min(next, size - at)));
    stream.Send(pieces, kept);
  }

  std::shared_ptr<std::vector<std::byte>> room;
  std::string said;
  std::string arrived;
  std::weak_ptr<std::string> owner;
  std::size_t sent = 0;
  int lost = 0;
  SocketStream stream;
};

class TlsTest : public testing::Test {
 protected:
  void Shake(const TlsPem& of_client, ClientAuth auth = ClientAuth::kRequired,
             const std::string& host = "localhost") {
    auto sockets = SocketPair();
    int done = 0;
    const auto into = [&](Result<TlsConnection>& end) {
      return [&done, &end](Result<TlsConnection> result) {
        end = std::move(result);
        ++done;
      };
    };
    const TlsHandshake accepts(loop.context(), pool, std::move(sockets[0]),
                               {.context = context, .role = {.client_auth = auth}}, into(server));
    const TlsHandshake dials(
        loop.context(), pool, std::move(sockets[1]),
        {.context = TlsContext::Make(of_client).value(), .role = {.dials = true, .host = host}},
        into(client));
    EXPECT_TRUE(Until([&] { return done == 2; }));
  }
  bool Until(const std::function<bool()>& condition) { return loop.RunUntil(condition, kLimit); }
  SocketPlace Place(bool with_workers = false) {
    return {loop.context(), loop, with_workers ? &workers : nullptr};
  }

  AsioLoop loop;
  ThreadWorkers workers{loop, 2};
  CryptoPool pool{loop, {.threads = 1, .waiting_max = 24}};
  const TlsPem pem = SelfSigned{}.Make();
  const std::shared_ptr<const TlsContext> context = TlsContext::Make(pem).value();
  Result<TlsConnection> server;
  Result<TlsConnection> client;
};

TEST_F(TlsTest, TheDiallingEndChecksAuthorityAndHost) {
  Shake(pem);
  EXPECT_EQ(client.value().certificate.value().subject, "CN=localhost");
  for (const char* host : {"elsewhere", "127.0.0.1", ""}) {
    Shake(pem, ClientAuth::kNone, host);
    EXPECT_FALSE(client) << host;
  }
  Shake({}, ClientAuth::kNone);
  ASSERT_FALSE(client || server);
  EXPECT_TRUE(server.error().text.contains("does not trust our certificate"))
      << server.error().text;
}

TEST_F(TlsTest, TheAcceptingEndChecksWhatItAsksFor) {
  Shake({.authority = pem.authority}, ClientAuth::kRequested);
  EXPECT_FALSE(server.value().certificate);
  Shake(pem, ClientAuth::kNone);
  EXPECT_FALSE(server.value().certificate);
  Shake(pem, ClientAuth::kRequested);
  EXPECT_TRUE(server.value().certificate);
  TlsPem stranger = SelfSigned{}.Make();
  stranger.authority = pem.authority;
  Shake(stranger, ClientAuth::kRequested);
  EXPECT_FALSE(server);
  Shake({.authority = pem.authority});
  EXPECT_FALSE(server);
  End refused(Place(), std::move(client.value()), 100);
  ASSERT_TRUE(Until([&] { return refused.lost == 1; }));
  EXPECT_EQ(refused.stream.TlsFailure(), "the peer requires a client certificate (mTLS)");
}

TEST_F(TlsTest, NoTicketForResumingIsSent) {
  Shake(pem, ClientAuth::kNone);
  EXPECT_EQ(Unread(client.value().socket), 0);
}

TEST_F(TlsTest, AStalledHandshakeHoldsNoThreadAndEndsWithItsOwner) {
  auto sockets = SocketPair();
  ASSERT_EQ(2, ::write(sockets[1].get(), "\x16\x03", 2));
  {
    const TlsHandshake stalled(loop.context(), pool, std::move(sockets[0]), {.context = context},
                               [](auto) { ADD_FAILURE(); });
    Shake(pem);
    EXPECT_TRUE(server && client);
  }
  char byte = 0;
  EXPECT_EQ(0, ::read(sockets[1].get(), &byte, 1));
}

TEST_F(TlsTest, AHugeHelloIsRefusedByItsDeclaredLength) {
  const std::string whole{22, 3, 1, 0, 4, 1, 2, 0, 0};
  const std::string in_two_records{22, 3, 1, 0, 2, 1, 2, 22, 3, 1, 0, 2, 0, 0};
  for (const std::string& header : {whole, in_two_records}) {
    auto sockets = SocketPair();
    ASSERT_EQ(std::ssize(header), ::write(sockets[1].get(), header.data(), header.size()));
    server = {};
    const TlsHandshake accepts(loop.context(), pool, std::move(sockets[0]), {.context = context},
                               [&](auto result) { server = std::move(result); });
    ASSERT_TRUE(Until([&] { return !server; }));
    EXPECT_TRUE(server.error().text.contains("16 KiB")) << server.error().text;
  }
}

TEST_F(TlsTest, BothDirectionsArriveWholeAndInOrder) {
  for (const bool with_workers : {false, true}) {
    Shake(pem);
    End one(Place(with_workers), std::move(server.value()), 1'000);
    End other(Place(with_workers), std::move(client.value()), 3'000'000);
    for (const std::size_t size :
         {1UL, 3'000'000UL, 16UL << 10, (16UL << 10) + 1, 256UL << 10, 9UL}) {
      one.Send(size);
      other.Send(size);
      const std::size_t all = one.said.size();
      ASSERT_TRUE(Until([&] {
        return std::min({one.sent, other.sent, one.arrived.size(), other.arrived.size()}) == all;
      }));
    }
    EXPECT_TRUE(one.arrived == other.said && other.arrived == one.said);
  }
}

TEST_F(TlsTest, ACloseWhileBothSendIsToldToTheOtherEndAlone) {
  for (const bool with_workers : {false, true}) {
    Shake(pem);
    End one(Place(with_workers), std::move(server.value()), 1'000);
    End other(Place(with_workers), std::move(client.value()), 1'000);
    one.Send(3'000'000);
    other.Send(3'000'000);
    one.stream.Close();
    EXPECT_TRUE(
        Until([&] { return other.lost > 0 && one.owner.expired() && other.owner.expired(); }));
    EXPECT_EQ(other.lost, 1);
    EXPECT_EQ(one.lost, 0);
    EXPECT_EQ(one.sent + one.arrived.size(), 0U);
  }
}

TEST_F(TlsTest, ADamagedRecordEndsTheStream) {
  Shake(pem);
  const std::string record = std::string{23, 3, 3, 0, 32} + std::string(32, 'x');
  ASSERT_EQ(std::ssize(record), ::write(client.value().socket.get(), record.data(), record.size()));
  End end(Place(), std::move(server.value()), 100);
  ASSERT_TRUE(Until([&] { return end.lost == 1; }));
  EXPECT_EQ(end.arrived, "");
  EXPECT_NE(end.stream.TlsFailure(), "");
}

TEST_F(TlsTest, PiecesShareRecordsAndKeysAreRenewed) {
  constexpr int kPerRecord = 22;
  constexpr int kKeyUpdate = kPerRecord + 5;
  Shake(pem);
  TlsRecords writer(server.value().socket.get(), std::move(server->session), 2);
  TlsRecords reader(client.value().socket.get(), std::move(client->session));
  std::vector<std::byte> room(30'000);
  for (const int more : {0, kKeyUpdate}) {
    writer.BeginWrite(std::vector(2'000, AsBytes("ten bytes.")));
    ASSERT_EQ(writer.Write(), Step::kDone);
    EXPECT_EQ(Unread(client->socket), 20'000 + 2 * kPerRecord + more);
    std::size_t count = 0;
    EXPECT_EQ(reader.Read(room, count), Step::kDone);
    EXPECT_EQ(count, 20'000U);
  }
}

TEST_F(TlsTest, RecordsWithoutDataDoNotHoldTheLoop) {
  Shake(pem);
  SSL* const ssl = client.value().session.get();
  for (int i = 0; i < 100; ++i) {
    SSL_key_update(ssl, SSL_KEY_UPDATE_NOT_REQUESTED);
    ASSERT_EQ(1, SSL_do_handshake(ssl));
  }
  ASSERT_EQ(1, SSL_write(ssl, "x", 1));
  TlsRecords reader(server.value().socket.get(), std::move(server->session));
  std::byte room[10];
  std::size_t count = 0;
  EXPECT_EQ(reader.Read(room, count), Step::kAgain);
  EXPECT_EQ(reader.Read(room, count), Step::kDone);
}

TEST_F(TlsTest, SourcesTakeTurnsInABoundedPool) {
  std::string order;
  const auto run = [&](char source) {
    return pool.Run(
        {source},
        [loop_thread = std::this_thread::get_id()] {
          EXPECT_NE(std::this_thread::get_id(), loop_thread);
        },
        [&order, source] { order += source; });
  };
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(run('a'));
  EXPECT_FALSE(run('a'));
  for (char source = 'b'; source <= 'v'; ++source) EXPECT_TRUE(run(source));
  EXPECT_FALSE(run('w'));
  EXPECT_TRUE(Until([&] { return order.size() == 25; }));
  EXPECT_EQ(order, "aabcdefghijklmnopqrstuvaa");
}

}  // namespace
}  // namespace kronika::tls_stream_test
