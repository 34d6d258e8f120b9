// Compressing as a stream: one small class per codec. See compression.h.
#include <lz4frame.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "wal/compression.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kSnappyBlockBytes = 32 * 1024;
constexpr int kGzipWindowBits = 15 + 16;  // zlib's way to say "with a gzip header"
constexpr int kZstdLevel = 3;             // the default of compression.zstd.level
constexpr int kLz4FastLevel = 9;          // the default of compression.lz4.level

// Appends what `fill` writes into `bytes_max` bytes. It returns how many it has used.
void AppendUpTo(std::string& out, std::size_t bytes_max, const auto& fill) {
  const std::size_t size = out.size();
  out.resize(size + bytes_max);
  out.resize(size + fill(out.data() + size, bytes_max));
}

class PlainWriter final : public Compressor {
 public:
  void Write(Bytes piece, bool /*is_last*/, std::string& out) override { out += AsText(piece); }
};

class GzipWriter final : public Compressor {
 public:
  explicit GzipWriter(int level) {
    KRONIKA_CHECK(
        deflateInit2(&stream_, level, Z_DEFLATED, kGzipWindowBits, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  }
  ~GzipWriter() override { deflateEnd(&stream_); }

  void Write(Bytes piece, bool is_last, std::string& out) override {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<std::byte*>(piece.data()));
    stream_.avail_in = static_cast<uInt>(piece.size());
    do {
      AppendUpTo(out, deflateBound(&stream_, stream_.avail_in), [&](char* to, std::size_t room) {
        stream_.next_out = reinterpret_cast<Bytef*>(to);
        stream_.avail_out = static_cast<uInt>(room);
        KRONIKA_CHECK(deflate(&stream_, is_last ? Z_FINISH : Z_NO_FLUSH) != Z_STREAM_ERROR);
        return room - stream_.avail_out;
      });
    } while (stream_.avail_out == 0);
  }

 private:
  z_stream stream_{};
};

void AppendBe32(std::string& out, std::uint32_t value) {
  std::byte raw[4];
  StoreBe(raw, value);
  out.append(reinterpret_cast<const char*>(raw), sizeof raw);
}

class SnappyWriter final : public Compressor {
 public:
  void Write(Bytes piece, bool /*is_last*/, std::string& out) override {
    if (!std::exchange(begun_, true)) {
      out.append("\x82SNAPPY\0", 8);
      AppendBe32(out, 1);
      AppendBe32(out, 1);
    }
    std::string block;
    for (std::size_t at = 0; at < piece.size(); at += kSnappyBlockBytes) {
      const auto part = piece.subspan(at, std::min(kSnappyBlockBytes, piece.size() - at));
      snappy::Compress(AsText(part).data(), part.size(), &block);
      AppendBe32(out, static_cast<std::uint32_t>(block.size()));
      out += block;
    }
  }

 private:
  bool begun_ = false;
};

class Lz4Writer final : public Compressor {
 public:
  explicit Lz4Writer(int level) {
    preferences_.compressionLevel = level == kLz4FastLevel ? 0 : level;
    // What Kafka's Java clients can read.
    preferences_.frameInfo.blockMode = LZ4F_blockIndependent;
    preferences_.autoFlush = 1;  // so it needs no buffer of its own
    Checked(LZ4F_createCompressionContext(&context_, LZ4F_VERSION));
  }
  ~Lz4Writer() override { LZ4F_freeCompressionContext(context_); }

  void Write(Bytes piece, bool is_last, std::string& out) override {
    const std::size_t bound =
        LZ4F_HEADER_SIZE_MAX + LZ4F_compressBound(piece.size(), &preferences_);
    AppendUpTo(out, bound, [&](char* to, std::size_t room) {
      std::size_t used = 0;
      if (!std::exchange(begun_, true))
        used = Checked(LZ4F_compressBegin(context_, to, room, &preferences_));
      if (!piece.empty()) {
        used += Checked(LZ4F_compressUpdate(context_, to + used, room - used, piece.data(),
                                            piece.size(), nullptr));
      }
      if (is_last) used += Checked(LZ4F_compressEnd(context_, to + used, room - used, nullptr));
      return used;
    });
  }

 private:
  static std::size_t Checked(std::size_t result) {
    KRONIKA_CHECK(!LZ4F_isError(result));
    return result;
  }

  LZ4F_preferences_t preferences_{};
  LZ4F_cctx* context_ = nullptr;
  bool begun_ = false;
};

// A frame of one piece states its decompressed size, which spares consumers a guess.
class ZstdWriter final : public Compressor {
 public:
  explicit ZstdWriter(int level) : context_(ZSTD_createCCtx()) {
    KRONIKA_CHECK(context_ != nullptr);
    KRONIKA_CHECK(!ZSTD_isError(ZSTD_CCtx_setParameter(context_, ZSTD_c_compressionLevel, level)));
  }
  ~ZstdWriter() override { ZSTD_freeCCtx(context_); }

  void Write(Bytes piece, bool is_last, std::string& out) override {
    ZSTD_inBuffer input{piece.data(), piece.size(), 0};
    std::size_t unflushed = 0;
    do {
      const std::size_t bound = unflushed + ZSTD_compressBound(input.size - input.pos);
      AppendUpTo(out, bound, [&](char* to, std::size_t room) {
        ZSTD_outBuffer output{to, room, 0};
        unflushed =
            ZSTD_compressStream2(context_, &output, &input, is_last ? ZSTD_e_end : ZSTD_e_continue);
        KRONIKA_CHECK(!ZSTD_isError(unflushed));
        return output.pos;
      });
    } while (input.pos < input.size || (is_last && unflushed > 0));
  }

 private:
  ZSTD_CCtx* context_;
};

}  // namespace

std::unique_ptr<Compressor> MakeCompressor(Codec codec, std::optional<int> level) {
  switch (codec) {
    case Codec::kNone:
      return std::make_unique<PlainWriter>();
    case Codec::kGzip:
      return std::make_unique<GzipWriter>(level.value_or(Z_DEFAULT_COMPRESSION));
    case Codec::kSnappy:
      return std::make_unique<SnappyWriter>();
    case Codec::kLz4:
      return std::make_unique<Lz4Writer>(level.value_or(kLz4FastLevel));
    case Codec::kZstd:
      return std::make_unique<ZstdWriter>(level.value_or(kZstdLevel));
  }
  std::unreachable();
}

std::string Compress(Codec codec, Bytes bytes, std::optional<int> level) {
  std::string out;
  MakeCompressor(codec, level)->Write(bytes, /*is_last=*/true, out);
  return out;
}

}  // namespace kronika::wal
