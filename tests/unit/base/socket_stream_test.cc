// SocketStream over a pair of sockets, with and without workers.
//
// Seen to fail: where a path lets go of the owner too early, the text arrives damaged or never.
#include "base/net/socket_stream.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <deque>
#include <string>
#include <thread>
#include <vector>

#include "base/runtime/asio_loop.h"
#include "base/runtime/thread_workers.h"

namespace kronika {
namespace {

constexpr Duration kLimit = std::chrono::seconds(10);

// The parameter: how many workers.
class SocketStreamTest : public testing::TestWithParam<std::size_t> {
 protected:
  SocketStreamTest() {
    int ends[2];
    EXPECT_EQ(0, ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends));
    other = Descriptor(ends[1]);
    if (GetParam() > 0) workers = std::make_unique<ThreadWorkers>(loop, GetParam());
    stream = std::make_unique<SocketStream>(
        SocketPlace{loop.context(), loop, workers.get()}, Descriptor(ends[0]),
        SocketStream::Events{.received = [this](std::size_t count) { received += count; },
                             .sent = [this](std::size_t count) { sent.push_back(count); },
                             .lost = [this] { ++lost; },
                             .inspect =
                                 [this](Bytes bytes) {
                                   inspected += AsText(bytes);
                                   reader = std::this_thread::get_id();
                                 }});
  }
  ~SocketStreamTest() override {
    stream.reset();
    workers.reset();
  }

  // In pieces of every size, kept by the stream alone.
  void Send(const std::string& text) {
    const auto kept = std::make_shared<std::string>(text);
    owner = kept;
    std::vector<Bytes> pieces;
    const Bytes all = AsBytes(*kept);
    for (std::size_t at = 0, size = 1; at < all.size(); at += pieces.back().size(), size *= 3)
      pieces.push_back(all.subspan(at, std::min(size, all.size() - at)));
    stream->Send(pieces, kept);
  }
  // Takes what is there.
  bool Read() {
    char buffer[100'000];
    const ssize_t count = ::read(other.get(), buffer, sizeof buffer);
    if (count > 0) arrived.append(buffer, static_cast<std::size_t>(count));
    return count != 0;  // else the stream has ended
  }
  // Asks again also while the loop has nothing to do: the test itself is the other side.
  bool Until(const std::function<bool()>& condition) {
    const Instant end = loop.Now() + kLimit;
    while (!condition()) {
      if (loop.Now() > end) return false;
      loop.RunUntil(condition, std::chrono::milliseconds(1));
    }
    return true;
  }

  AsioLoop loop;
  std::unique_ptr<Workers> workers;
  Descriptor other;
  std::unique_ptr<SocketStream> stream;
  std::weak_ptr<std::string> owner;
  std::string arrived;
  std::string inspected;
  std::thread::id reader;  // of the last read
  std::size_t received = 0;
  std::vector<std::size_t> sent;
  int lost = 0;
};
INSTANTIATE_TEST_SUITE_P(Workers, SocketStreamTest, testing::Values(0, 1, 3));

std::string Text(std::size_t size) {
  std::string out(size, '\0');
  for (std::size_t i = 0; i < size; ++i) out[i] = static_cast<char>(i * 31 + i / 251);
  return out;
}

TEST_P(SocketStreamTest, WhatIsSentArrivesWholeAndInOrder) {
  std::string all;
  for (const std::size_t size : {10UL, 5'000'000UL, 100UL, 64UL << 10, 300'000UL}) {
    const std::string text = Text(size);
    all += text;
    const std::size_t before = sent.size();
    Send(text);
    ASSERT_TRUE(Until([&] { return Read() && sent.size() == before + 1; }));
    EXPECT_EQ(sent.back(), size);
  }
  EXPECT_TRUE(Until([&] { return Read() && arrived.size() >= all.size(); }));
  ASSERT_EQ(arrived.size(), all.size());
  EXPECT_TRUE(arrived == all);
  EXPECT_TRUE(Until([&] { return owner.expired(); }));
}

// Reads a text and then the end of its stream, ten bytes at a time, and notes each read in `order`.
class BusyReader {
 public:
  BusyReader(AsioLoop& loop, const std::string& text, std::vector<const BusyReader*>& order) {
    std::array<int, 2> ends{};
    EXPECT_EQ(0, ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()));
    const Descriptor sender(ends[1]);
    EXPECT_EQ(std::ssize(text), ::write(sender.get(), text.data(), text.size()));
    const auto take = [this, &order](std::size_t count) {
      order.push_back(this);
      arrived += AsText(std::span(buffer_).first(count));
      stream_->Receive(buffer_);
    };
    stream_ = std::make_unique<SocketStream>(
        SocketPlace{loop.context(), loop, nullptr}, Descriptor(ends[0]),
        SocketStream::Events{.received = take, .sent = {}, .lost = [this] { ended = true; }});
    stream_->Receive(buffer_);
  }
  std::string arrived;
  bool ended = false;

 private:
  std::array<std::byte, 10> buffer_{};
  std::unique_ptr<SocketStream> stream_;
};

TEST(BusyStreams, TheMoreThereAreTheLessEachReadsInATurn) {
  for (const auto& [count, reads] : {std::pair(2, 256), std::pair(64, 16)}) {
    AsioLoop loop;
    const std::string text = Text(20'000);
    std::vector<const BusyReader*> order;
    std::deque<BusyReader> readers;
    for (int i = 0; i < count; ++i) readers.emplace_back(loop, text, order);
    loop.RunUntil([&] { return std::ranges::all_of(readers, &BusyReader::ended); }, kLimit);
    for (const BusyReader& reader : readers) ASSERT_TRUE(reader.ended && reader.arrived == text);
    const auto turn = std::adjacent_find(order.begin() + (std::ssize(order) / 2), order.end(),
                                         std::not_equal_to());
    EXPECT_EQ(std::adjacent_find(turn + 1, order.end(), std::not_equal_to()) - turn, reads);
  }
}

TEST_P(SocketStreamTest, BothDirectionsGoOnBesideEachOther) {
  std::string into(100, '\0');
  stream->Receive(std::as_writable_bytes(std::span(into)));
  Send(Text(1'000'000));
  ASSERT_EQ(5, ::write(other.get(), "hello", 5));
  EXPECT_TRUE(Until([&] { return received == 5; }));
  EXPECT_EQ(into.substr(0, 5), "hello");
  EXPECT_TRUE(Until([&] { return Read() && sent.size() == 1; }));
}

TEST_P(SocketStreamTest, WorkersReadOnlyWhatIsLarge) {
  const auto into = std::make_shared<std::vector<std::byte>>(1 << 20);
  std::string all;
  for (const std::size_t size : {100UL, 100'000UL, 5'000UL, 60'000UL}) {
    const std::string text = Text(size);
    all += text;
    const bool waits = size < 10'000;
    if (waits) stream->Receive(*into, into);
    ASSERT_EQ(std::ssize(text), ::write(other.get(), text.data(), size));
    EXPECT_EQ(stream->Arrived(), size);
    if (!waits) stream->Receive(*into, into);
    ASSERT_TRUE(Until([&] { return received == all.size(); }));
    EXPECT_TRUE(AsText(Bytes(*into).first(size)) == text);
    EXPECT_EQ(reader != std::this_thread::get_id(), IsForWorkers(workers.get(), size)) << size;
  }
  EXPECT_TRUE(inspected == all);
  stream->Receive(*into, into);
  other = Descriptor();
  EXPECT_TRUE(Until([&] { return lost == 1; }));
}

TEST_P(SocketStreamTest, WhatAWorkerReadsIntoOutlivesAClose) {
  const std::string text = Text(100'000);
  ASSERT_EQ(std::ssize(text), ::write(other.get(), text.data(), text.size()));
  auto into = std::make_shared<std::string>(text.size(), '\0');
  owner = into;
  stream->Receive(std::as_writable_bytes(std::span(*into)), into);
  stream->Close();
  into.reset();
  EXPECT_EQ(owner.expired(), workers == nullptr);
  EXPECT_TRUE(Until([&] { return owner.expired(); }));
  EXPECT_EQ(received + lost, 0U);
}

TEST_P(SocketStreamTest, MorePiecesThanOneCallTakesAreSent) {
  const auto text = std::make_shared<std::string>(Text(3'000));
  std::vector<Bytes> pieces;
  for (const std::byte& byte : AsBytes(*text)) pieces.emplace_back(&byte, 1);
  stream->Send(pieces, text);
  ASSERT_TRUE(Until([&] { return sent.size() == 1; }));
  Read();
  EXPECT_TRUE(arrived == *text);
}

TEST_P(SocketStreamTest, NobodyIsToldAfterAClose) {
  std::string into(100, '\0');
  stream->Receive(std::as_writable_bytes(std::span(into)));
  Send(Text(5'000'000));
  stream->Close();
  EXPECT_TRUE(Until([&] { return !Read(); }));
  EXPECT_TRUE(Until([&] { return owner.expired(); }));
  EXPECT_TRUE(sent.empty());
  EXPECT_EQ(received, 0U);
  EXPECT_EQ(lost, 0);
}

TEST_P(SocketStreamTest, AnEndOfTheOtherSideIsToldOnce) {
  std::string into(100, '\0');
  stream->Receive(std::as_writable_bytes(std::span(into)));
  Send(Text(5'000'000));
  other = Descriptor();
  EXPECT_TRUE(Until([&] { return lost > 0 && owner.expired(); }));
  EXPECT_EQ(lost, 1);
  EXPECT_TRUE(sent.empty());
}

}  // namespace
}  // namespace kronika
