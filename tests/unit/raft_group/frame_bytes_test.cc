// A frame's bytes on a stream: the example of docs/internals/formats.md, and that no altered byte
// gets by.
#include "raft/wire/frame_bytes.h"

#include <gtest/gtest.h>

#include "base/crc32c.h"

namespace kronika::raft {
namespace {

// As a transport puts it on the wire.
Slice OnTheWire(const Frame& frame) {
  Slices parts{Slice::CopyOf(FrameHead(frame))};
  parts.insert(parts.end(), frame.payload.begin(), frame.payload.end());
  return Flatten(parts);
}

Result<Frame> Receive(const Slice& message) {
  const Bytes bytes = message.bytes();
  const std::size_t skipped = std::min(bytes.size(), kFrameChecksumBytes);
  return OpenFrame(message, crc32c::Value(bytes.subspan(skipped)));
}

const Frame kFrame{"the header", {Slice::CopyOf("first batch"), Slice(), Slice::CopyOf("second")}};

TEST(FrameBytes, ComeBackAsTheyWere) {
  const auto frame = Receive(OnTheWire(kFrame));
  ASSERT_TRUE(frame);
  EXPECT_EQ(frame->header, kFrame.header);
  EXPECT_EQ(Flatten(frame->payload).text(), "first batchsecond");
  const auto empty = Receive(OnTheWire({}));
  ASSERT_TRUE(empty);
  EXPECT_EQ(empty->size(), 0U);
}

TEST(FrameBytes, OfTheFormatPage) {
  const Slice message = OnTheWire({"\x08\x05", {Slice::CopyOf("hello")}});
  EXPECT_EQ(message.text().substr(4), std::string_view("\x02\0\0\0\x08\x05hello", 11));
  EXPECT_EQ(message.text().substr(0, 4), std::string_view("\xcf\x43\x35\x4d", 4));
}

TEST(FrameBytes, EveryAlteredByteIsFound) {
  const Slice sent = OnTheWire(kFrame);
  for (std::size_t at = 0; at < sent.size(); ++at) {
    for (int bit = 0; bit < 8; ++bit) {
      Slice altered = Slice::CopyOf(sent.bytes());
      altered.mutable_bytes()[at] ^= static_cast<std::byte>(1 << bit);
      const auto frame = Receive(altered);
      ASSERT_FALSE(frame) << "byte " << at << ", bit " << bit;
      EXPECT_EQ(frame.error().code, ErrorCode::kCorruption);
    }
  }
}

TEST(FrameBytes, AKnownChecksumStandsForThePayload) {
  Frame frame = kFrame;
  frame.payload_crc = crc32c::Value(AsBytes("first batchsecond"));
  EXPECT_EQ(FrameChecksum(frame), FrameChecksum(kFrame));
  frame.payload.back() = Slice::CopyOf("secund");  // as a flipped bit in the sender's memory would
  EXPECT_FALSE(Receive(OnTheWire(frame)));
}

TEST(FrameSums, AreTheSameHoweverTheBytesArrive) {
  const std::vector<std::string> messages = {"", "ab", "1234", "12345", std::string(700, 'x'), ""};
  std::string stream;
  for (const std::string& message : messages) {
    const std::size_t size = message.size();
    stream += std::string{0, 0, static_cast<char>(size >> 8), static_cast<char>(size)} + message;
  }
  for (const std::size_t step : {1, 3, 7, 500, 5000}) {
    FrameSums sums;
    for (std::size_t at = 0; at < stream.size(); at += step)
      sums.Feed(AsBytes(stream.substr(at, step)));
    for (const std::string& message : messages) {
      const std::string guarded = message.substr(std::min(message.size(), kFrameChecksumBytes));
      EXPECT_EQ(sums.Take(), crc32c::Value(AsBytes(guarded))) << step;
    }
  }
}

TEST(FrameBytes, EveryShorterOneIsFound) {
  const Slice sent = OnTheWire(kFrame);
  for (std::size_t size = 0; size < sent.size(); ++size) {
    EXPECT_FALSE(Receive(sent.Sub(0, size))) << size;
  }
}

}  // namespace
}  // namespace kronika::raft
