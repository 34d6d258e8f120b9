// See key_download.h. The cache has a line with the URL, a line with the time of the fetch in
// milliseconds since 1970, and then the provider's response.
#include "broker/kafka/login/key_download.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <cerrno>
#include <charconv>
#include <cstdio>
#include <system_error>

#include "base/crypto/oauth_provider.h"
#include "base/descriptor.h"
#include "base/disk/read_file.h"
#include "base/objects/http_client.h"
#include "base/runtime/worker_pool.h"
#include "broker/kafka/login/remote_keys.h"

namespace kronika::broker {
namespace {

class KeyDownload {
 public:
  KeyDownload(Loop& loop, Log& log, const KeyDownloadOptions& options)
      : loop_(loop),
        log_(log),
        options_(options),
        cache_(options.data_dir + "/oauth_keys.cache"),
        http_({.ca_file = options.ca_file,
               .stall_max = kFetchTimeout,
               .ca_setting = "oauth_keys_ca_file",
               .address_setting = "oauth_keys",
               .timeout_advice = ""}) {}
  ~KeyDownload() { http_.Abort(); }

  Status ReadCache(RemoteKeys::Options& out) const {
    KRONIKA_ASSIGN(const auto text, ReadFileBytes(cache_, {.bytes_max = 2 * kKeySetBytesMax,
                                                           .regular_file_only = true}));
    if (!text.starts_with(options_.url + "\n"))
      return Fail(ErrorCode::kInvalidArgument, "it belongs to another URL");
    const char* const end = text.data() + text.size();
    const auto time = std::from_chars(text.data() + options_.url.size() + 1, end, out.stored_ms);
    if (time.ec != std::errc() || out.stored_ms < 0)
      return Fail(ErrorCode::kCorruption, "it is corrupt");
    KRONIKA_ASSIGN(auto set, ParseSigningKeys(std::string_view(time.ptr, end), options_.rules));
    out.stored_keys = std::move(set.keys);
    return {};
  }

  void Fetch(Done<KeySet> done) {
    thread_.Submit([this, now_ms = loop_.WallNowMs(), done = std::move(done)]() mutable {
      std::string text;
      auto set = Download(text);
      const Status cached =
          set ? WriteCache(fmt::format("{}\n{}\n{}", options_.url, now_ms, text)) : Status();
      loop_.Post(
          lifetime_.Guard([this, cached, set = std::move(set), done = std::move(done)]() mutable {
            if (!cached)
              log_.Warn(
                  "oauth_keys: cannot write {}: {}; after a restart, tokens are accepted only once "
                  "the provider responds",
                  cache_, cached.error().text);
            done(std::move(set));
          }));
    });
  }

 private:
  static constexpr std::size_t kKeySetBytesMax = std::size_t{1} << 20;
  static constexpr std::chrono::seconds kFetchTimeout{10};

  Result<KeySet> Download(std::string& text) {
    KRONIKA_ASSIGN(auto answer, http_.Send({.url = options_.url,
                                            .text_bytes_max = kKeySetBytesMax,
                                            .without_proxy = IsLoopbackProvider(options_.url)},
                                           HttpClock::now() + kFetchTimeout));
    const auto unusable = [](std::string why) {
      return Fail(ErrorCode::kUnavailable,
                  why.append("; check the provider, and that oauth_keys is its jwks_uri"));
    };
    if (answer.status / 100 == 3) return unusable("redirects are not followed");
    if (!answer.ok()) return unusable(fmt::format("HTTP status {}", answer.status));
    if (answer.too_long) return unusable("the response is larger than 1 MiB");
    text = std::move(answer.text);
    auto set = ParseSigningKeys(text, options_.rules);
    if (!set) return unusable(set.error().text);
    if (set->keys.empty()) return unusable("the key set is empty");
    return set;
  }

  Status WriteCache(std::string_view text) const {
    const std::string draft = cache_ + ".new";
    const Descriptor folder(::open(options_.data_dir.c_str(), O_RDONLY | O_CLOEXEC));
    const Descriptor file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    while (file.valid() && !text.empty()) {
      const ssize_t written = ::write(file.get(), text.data(), text.size());
      if (written <= 0) break;
      text.remove_prefix(static_cast<std::size_t>(written));
    }
    if (text.empty() && ::fsync(file.get()) == 0 &&
        std::rename(draft.c_str(), cache_.c_str()) == 0 && ::fsync(folder.get()) == 0)
      return {};
    const int number = errno;
    ::unlink(draft.c_str());
    ::unlink(cache_.c_str());  // An outdated cache could bring back a revoked key.
    return Fail(ErrorCode::kIo, std::generic_category().message(number));
  }

  Loop& loop_;
  Log& log_;
  const KeyDownloadOptions options_;
  const std::string cache_;
  HttpClient http_;
  Lifetime lifetime_;
  WorkerPool thread_{"oauth-keys", 1};  // last, so that it is joined first
};

}  // namespace

std::shared_ptr<KeySource> OpenRemoteKeys(Loop& loop, Log& log, const KeyDownloadOptions& options) {
  auto download = std::make_unique<KeyDownload>(loop, log, options);
  RemoteKeys::Options start{.rules = options.rules, .refresh_interval = options.refresh_interval};
  if (const Status read = download->ReadCache(start); read) {
    log.Info("oauth_keys: cached signing keys: {}", start.stored_keys.size());
  } else if (read.error().code != ErrorCode::kNotFound) {
    log.Warn("oauth_keys: ignoring the cache in data_dir: {}", read.error().text);
  }
  return std::make_shared<RemoteKeys>(
      loop, log, std::move(start),
      [download = std::move(download)](Done<KeySet> done) { download->Fetch(std::move(done)); });
}

}  // namespace kronika::broker
