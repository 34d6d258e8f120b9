#include "base/runtime/spdlog_log.h"

#include <fmt/format.h>
#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>

#include <atomic>
#include <bit>
#include <future>
#include <optional>
#include <utility>

#include "base/runtime/worker_pool.h"
#include "base/text/utf8.h"

namespace kronika {
namespace {

constexpr const char* kTime = "%Y-%m-%dT%H:%M:%S.%eZ";
constexpr std::size_t kLineBytesMax = 16 << 10;

// The middle goes: a line begins with its subject, and ends with the way out.
std::string Shortened(std::string_view text) {
  constexpr std::size_t kKept = kLineBytesMax / 2;
  return fmt::format("{}[{} bytes omitted]{}", text.substr(0, kKept), text.size() - 2 * kKept,
                     text.substr(text.size() - kKept));
}

struct Character {
  std::uint32_t code = 0;
  std::size_t bytes = 1;
};

// None: `text` does not begin with a character of UTF-8.
std::optional<Character> FirstCharacter(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text.front());
  if (lead < 0x80) return Character{.code = lead};
  const auto bytes = static_cast<std::size_t>(std::countl_one(lead));
  if (bytes > text.size() || !IsUtf8(text.substr(0, bytes))) return std::nullopt;
  std::uint32_t code = lead & (0x7FU >> bytes);
  for (const char next : text.substr(1, bytes - 1))
    code = code << 6 | (static_cast<unsigned char>(next) & 0x3FU);
  return Character{.code = code, .bytes = bytes};
}

// Whether a terminal or an editor acts on it: C0, DEL and C1, Unicode's line and paragraph
// separators, and the characters that change the direction of text.
bool IsControlCharacter(std::uint32_t code) {
  return code < 0x20 || (code >= 0x7F && code < 0xA0) || (code >= 0x2028 && code <= 0x202E) ||
         (code >= 0x2066 && code <= 0x2069);
}

// JSON's escapes; a text line keeps its tabs, quotes and backslashes.
std::string Escape(std::string_view text, bool json) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const auto character = FirstCharacter(text);
    const std::string_view bytes = text.substr(0, character ? character->bytes : 1);
    text.remove_prefix(bytes.size());
    if (!character) {
      out += fmt::format("{}\\x{:02x}", json ? "\\" : "", static_cast<unsigned char>(bytes[0]));
    } else if (bytes == "\n") {
      out += "\\n";
    } else if (IsControlCharacter(character->code) && (json || bytes != "\t")) {
      out += fmt::format("\\u{:04x}", character->code);
    } else {
      if (json && (bytes == "\"" || bytes == "\\")) out += '\\';
      out += bytes;
    }
  }
  return out;
}

Result<spdlog::sink_ptr> MakeSink(const std::string& path) {
  try {
    if (path.empty()) return std::make_shared<spdlog::sinks::stderr_sink_st>();
    return std::make_shared<spdlog::sinks::basic_file_sink_st>(path);
  } catch (const spdlog::spdlog_ex& failed) {
    return Fail(ErrorCode::kIo, failed.what(), path);
  }
}

}  // namespace

std::string_view Name(LogLevel level) {
  switch (level) {
    case LogLevel::kTrace:
      return "trace";
    case LogLevel::kDebug:
      return "debug";
    case LogLevel::kInfo:
      return "info";
    case LogLevel::kWarn:
      return "warn";
    case LogLevel::kError:
      return "error";
    case LogLevel::kOff:
      return "off";
  }
  std::unreachable();
}

struct SpdlogLog::Impl {
  Impl(spdlog::sink_ptr sink, const SpdlogOptions& options_in)
      : options(options_in), logger("kronika", std::move(sink)), level(options_in.level) {
    SetFormat();
    logger.set_level(spdlog::level::trace);
    writer.emplace("log", 1);
  }

  void SetFormat() {
    const bool json = options.format == LogFormat::kJson;
    const std::string pattern =
        json ? fmt::format("{{\"ts\":\"{}\",%v}}", kTime) : fmt::format("{} %v", kTime);
    logger.set_formatter(
        std::make_unique<spdlog::pattern_formatter>(pattern, spdlog::pattern_time_type::utc));
  }

  // The writer thread.
  void Reopen() {
    auto sink = MakeSink(options.path);
    if (!sink) {
      return Tell(LogLevel::kError, "cannot reopen the log file; still writing to the old one: " +
                                        sink.error().Describe());
    }
    logger.flush();
    logger.sinks() = {std::move(*sink)};
    SetFormat();
    Tell(LogLevel::kInfo, "reopened the log file");
  }

  void Tell(LogLevel at, std::string_view text) {
    if (at < level.load()) return;
    ++queued;
    Output(spdlog::log_clock::now(), at, text);
  }

  std::string Line(LogLevel at, std::string_view text) const {
    const bool json = options.format == LogFormat::kJson;
    const std::string escaped = Escape(text, json);
    if (!json) return fmt::format("{} {}", Name(at), escaped);
    return fmt::format("\"level\":\"{}\",\"msg\":\"{}\"", Name(at), escaped);
  }

  // The writer thread.
  void Output(spdlog::log_clock::time_point when, LogLevel at, std::string_view text) {
    logger.log(when, spdlog::source_loc{}, spdlog::level::info, Line(at, text));
    const std::uint64_t lost = dropped.load();
    if (lost > dropped_told) {
      logger.log(when, spdlog::source_loc{}, spdlog::level::info,
                 Line(LogLevel::kWarn, fmt::format("the log queue was full; log lines dropped: {}",
                                                   lost - dropped_told)));
      dropped_told = lost;
    }
    if (--queued == 0) logger.flush();
  }

  const SpdlogOptions options;
  spdlog::logger logger;           // the writer thread's
  std::uint64_t dropped_told = 0;  // the writer thread's
  std::atomic<LogLevel> level;
  std::atomic<std::size_t> queued = 0;
  std::atomic<std::uint64_t> dropped = 0;
  std::optional<WorkerPool> writer;
};

Result<std::unique_ptr<SpdlogLog>> SpdlogLog::Make(const SpdlogOptions& options) {
  KRONIKA_ASSIGN(auto sink, MakeSink(options.path));
  return std::unique_ptr<SpdlogLog>(
      new SpdlogLog(std::make_unique<Impl>(std::move(sink), options)));
}

SpdlogLog::SpdlogLog(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

SpdlogLog::~SpdlogLog() {
  impl_->writer.reset();
  impl_->logger.flush();
}

bool SpdlogLog::Enabled(LogLevel level) const {
  return level != LogLevel::kOff && level >= impl_->level.load(std::memory_order_relaxed);
}

void SpdlogLog::Write(LogLevel level, std::string text) {
  if (!Enabled(level)) return;
  auto& impl = *impl_;
  if (impl.queued.fetch_add(1) >= impl.options.queue_lines_max) {
    --impl.queued;
    ++impl.dropped;
    return;
  }
  if (text.size() > kLineBytesMax) text = Shortened(text);
  impl.writer->Submit([&impl, when = spdlog::log_clock::now(), level, text = std::move(text)] {
    impl.Output(when, level, text);
  });
}

void SpdlogLog::SetLevel(LogLevel level) {
  impl_->level = level;
}

void SpdlogLog::Reopen() {
  if (impl_->options.path.empty()) return;
  impl_->writer->Submit([&impl = *impl_] { impl.Reopen(); });
}

void SpdlogLog::Flush() {
  std::promise<void> written;
  impl_->writer->Submit([this, &written] {
    impl_->logger.flush();
    written.set_value();
  });
  written.get_future().wait();
}

std::uint64_t SpdlogLog::dropped() const {
  return impl_->dropped;
}

}  // namespace kronika
