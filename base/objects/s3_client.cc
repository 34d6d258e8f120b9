// See s3_client.h.
#include "base/objects/s3_client.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <atomic>

#include "base/crypto/openssl.h"
#include "base/objects/s3_credentials.h"
#include "base/objects/s3_refusal.h"
#include "base/objects/s3_signature.h"
#include "base/rng.h"
#include "base/text/base64.h"

namespace kronika {
namespace {

constexpr int kAttemptsMax = 5;
constexpr std::chrono::milliseconds kFirstPause{100};
constexpr std::chrono::milliseconds kFirstThrottledPause{500};
constexpr std::size_t kKeyBytesMax = 1024;
constexpr std::uint32_t kListedKeysMax = 1000;
constexpr std::size_t kListingBytesMax = std::size_t{8} << 20;
constexpr std::uint64_t kObjectBytesMax = std::uint64_t{5} << 30;  // of one PUT
// Between two looks at the clock.
constexpr std::size_t kDigestStepBytes = std::size_t{128} << 10;
constexpr std::chrono::milliseconds kDigestPauseMin{2};
constexpr const char* kEmptyBodyHeader =
    "x-amz-content-sha256: e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

class BodyDigest {
 public:
  explicit BodyDigest(const EVP_MD* kind)
      : ok_(context_ && EVP_DigestInit_ex(context_.get(), kind, nullptr) == 1) {}

  void Add(std::string_view bytes) {
    ok_ = ok_ && EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1;
  }

  Result<std::string> Finish() {
    std::array<unsigned char, EVP_MAX_MD_SIZE> sum{};
    unsigned bytes = 0;
    if (ok_ && EVP_DigestFinal_ex(context_.get(), sum.data(), &bytes) == 1)
      return std::string(sum.begin(), sum.begin() + bytes);
    return Fail(ErrorCode::kInvalidArgument,
                "uploads need MD5 from OpenSSL: " + openssl::TakeError());
  }

 private:
  openssl::Owned<EVP_MD_CTX, EVP_MD_CTX_free> context_{EVP_MD_CTX_new()};
  bool ok_;
};

// It doubles with each of the first attempts. Half of it is chance, so that brokers do not return
// in step.
std::chrono::milliseconds PauseAfter(int attempt, S3Retry retry) {
  const auto whole = (retry == S3Retry::kSlowly ? kFirstThrottledPause : kFirstPause) *
                     (1 << (std::min(attempt, kAttemptsMax) - 1));
  return whole * static_cast<int>(50 + SystemEntropy() % 51) / 100;
}

Status CheckRange(const HttpAnswer& answer, ByteRange range) {
  const bool begins_right =
      answer.content_range.empty()
          ? answer.status == 200 && range.position == 0
          : answer.content_range.starts_with(fmt::format("bytes {}-", range.position));
  if (!begins_right || answer.too_long) {
    return Fail(ErrorCode::kCorruption,
                "the object store returned a different byte range than requested; it and its "
                "proxies must honour the Range header");
  }
  if (answer.filled_bytes == range.bytes) return {};
  return Fail(ErrorCode::kCorruption,
              fmt::format("the object ends after {} bytes, and at least {} were expected",
                          range.position + answer.filled_bytes, range.position + range.bytes));
}

// Sorted by name, as the signature needs it.
std::string ListQuery(const std::string& root, const ListRequest& request, std::string_view token) {
  std::string out;
  if (!token.empty()) out = fmt::format("continuation-token={}&", PercentEncoded(token));
  out += fmt::format("list-type=2&max-keys={}", request.keys_max);
  if (const auto prefix = root + request.prefix; !prefix.empty())
    out += "&prefix=" + PercentEncoded(prefix);
  if (token.empty() && !request.start_after.empty())
    out += "&start-after=" + PercentEncoded(root + request.start_after);
  return out;
}

}  // namespace

struct S3Client::Shared {
  struct Counters {
    std::atomic<std::uint64_t> requests;
    std::atomic<std::uint64_t> failures;
    std::atomic<std::uint64_t> bytes;
  };

  explicit Shared(S3Options given)
      : options(std::move(given)),
        http({.ca_file = options.ca_file, .stall_max = options.timeout / 4}) {}

  const S3Options options;
  HttpClient http;
  S3Credentials credentials{options, http};
  std::array<Counters, kObjectCallNames.size()> counters{};
  std::atomic<bool> has_answered = false;
};

// One call with its attempts.
class S3Client::Call {
 public:
  Call(Shared& shared, ObjectCall kind, std::string_view key, Clock::time_point since)
      : shared_(shared),
        options_(shared.options),
        counters_(shared.counters[std::to_underlying(kind)]),
        kind_(kind),
        key_(key),
        deadline_(since + options_.timeout) {}

  Status Put(const Slices& body, Clock::time_point paced_until) {
    KRONIKA_ASSIGN(auto request, UploadOf(body, (paced_until - Clock::now()) / 2));
    if (const auto left_ms = (paced_until - Clock::now()) / std::chrono::milliseconds(1);
        left_ms > 0)
      request.body_bytes_per_second = static_cast<std::int64_t>(TotalSize(body)) * 1000 / left_ms;
    KRONIKA_ASSIGN(const auto answer, Send(request));
    // Many a web server says 200 to anything, and the caller would then drop its own copy.
    if (answer.etag.empty()) {
      return Fail(ErrorCode::kCorruption,
                  "the response has no ETag; check that storage_endpoint is the store's S3 API");
    }
    counters_.bytes += TotalSize(body);
    return {};
  }

  Status PutDamaged() {
    const Slices summed{Slice::CopyOf("as summed")};
    const Slices sent{Slice::CopyOf("different")};
    KRONIKA_ASSIGN(auto request, UploadOf(summed));
    request.body = sent;
    expected_status_ = 400;
    KRONIKA_ASSIGN(const auto answer, Send(request));
    if (!answer.ok()) return {};
    return Fail(ErrorCode::kCorruption,
                "the object store accepted an upload with wrong checksums; use one that checks "
                "Content-MD5");
  }

  Result<Slice> Get(ByteRange range) {
    if (range.bytes == 0) return Fail(ErrorCode::kInvalidArgument, "the range is empty");
    if (range.bytes > kObjectBytesMax || range.position > kObjectBytesMax - range.bytes)
      return Fail(ErrorCode::kCorruption, "the range ends beyond the largest object");
    KRONIKA_ASSIGN(const auto url, ObjectUrl());
    Slice out = Slice::Allocate(range.bytes);
    const std::string header =
        fmt::format("Range: bytes={}-{}", range.position, range.position + range.bytes - 1);
    const HttpRequest request{
        .url = url, .headers = {header, kEmptyBodyHeader}, .into = out.mutable_bytes()};
    KRONIKA_ASSIGN(const auto answer, Send(request));
    KRONIKA_TRY(CheckRange(answer, range));
    counters_.bytes += range.bytes;
    return out;
  }

  // A page may be empty although more follow, as behind many deletions in a versioned bucket.
  Result<ObjectPage> List(ListRequest wanted) {
    wanted.keys_max = std::clamp(wanted.keys_max, 1U, kListedKeysMax);
    const std::string& root = options_.location.prefix;
    HttpRequest request{.headers = {kEmptyBodyHeader}, .text_bytes_max = kListingBytesMax};
    for (std::string token;;) {
      request.url = fmt::format("{}/?{}", options_.BucketUrl(), ListQuery(root, wanted, token));
      KRONIKA_ASSIGN(const auto answer, Send(request));
      KRONIKA_ASSIGN(auto listing, ParseS3Listing(answer.text, root, wanted));
      if (!listing.page.truncated || !listing.page.objects.empty()) return std::move(listing.page);
      if (listing.continuation_token == token)
        return Fail(ErrorCode::kCorruption, "the store's listing repeats an empty page");
      token = std::move(listing.continuation_token);
    }
  }

  Status Delete() {
    KRONIKA_ASSIGN(const auto url, ObjectUrl());
    auto answer = Send({.method = "DELETE", .url = url, .headers = {kEmptyBodyHeader}});
    if (answer || answer.error().code == ErrorCode::kNotFound) return {};
    return std::unexpected(std::move(answer).error());
  }

  template <class T>
  Result<T> Finish(Result<T> result) {
    if (result) return result;
    ++counters_.failures;
    result.error().where = fmt::format("{}/{}", options_.location.Describe(), key_);
    return result;
  }

 private:
  Result<std::string> ObjectUrl() const {
    const std::string& root = options_.location.prefix;
    if (IsS3Key(key_) && root.size() + key_.size() <= kKeyBytesMax)
      return fmt::format("{}/{}{}", options_.BucketUrl(), root, key_);
    return Fail(ErrorCode::kInvalidArgument,
                "an object key must have at most 1,024 characters: letters, digits and _.- between "
                "single slashes");
  }

  // The signature covers Content-MD5, which every store checks. Not all check a SHA-256 of the
  // body, which would take most of an upload's processor time.
  Result<HttpRequest> UploadOf(const Slices& body, Clock::duration spread = {}) const {
    KRONIKA_ASSIGN(const auto url, ObjectUrl());
    BodyDigest md5(EVP_md5());
    const auto total = static_cast<double>(TotalSize(body));
    Clock::time_point due = Clock::now();
    for (const Slice& slice : body) {
      for (std::size_t at = 0; at < slice.size(); at += kDigestStepBytes) {
        KRONIKA_TRY(shared_.http.MayGoOn(deadline_));
        const std::string_view step = slice.text().substr(at, kDigestStepBytes);
        md5.Add(step);
        due += std::chrono::floor<Clock::duration>(spread *
                                                   (static_cast<double>(step.size()) / total));
        if (due > Clock::now() + kDigestPauseMin) shared_.http.SleepUntil(due);
      }
    }
    KRONIKA_ASSIGN(const auto md5_sum, md5.Finish());
    HttpRequest out{
        .method = "PUT",
        .url = url,
        .headers = {"Content-MD5: " + ToBase64(md5_sum), "Content-Type: application/octet-stream",
                    "x-amz-content-sha256: UNSIGNED-PAYLOAD"},
        .body = body};
    if (!options_.encryption.empty())
      out.headers.push_back("x-amz-server-side-encryption: " + options_.encryption);
    if (!options_.kms_key.empty())
      out.headers.push_back("x-amz-server-side-encryption-aws-kms-key-id: " + options_.kms_key);
    return out;
  }

  Result<HttpAnswer> Send(const HttpRequest& request) {
    bool keys_renewed = false;
    const bool waits = options_.waits_out_outages && shared_.has_answered;
    for (int attempt = 1;; ++attempt) {
      KRONIKA_TRY(shared_.http.MayGoOn(deadline_));
      auto answer = Attempt(request);
      if (answer) {
        shared_.has_answered = true;
        return std::move(*answer);
      }
      const S3Retry retry = answer.error().retry;
      const auto next = Clock::now() + PauseAfter(attempt, retry);
      if (retry == S3Retry::kNever || (attempt == kAttemptsMax && !waits) || next >= deadline_ ||
          (retry == S3Retry::kWithNewKeys && std::exchange(keys_renewed, true)))
        return std::unexpected(std::move(answer.error().error));
      shared_.http.SleepUntil(next);
    }
  }

  std::expected<HttpAnswer, S3Refusal> Attempt(HttpRequest request) {
    const auto keys = shared_.credentials.Current(deadline_);
    if (!keys) return std::unexpected(RefusalOf(keys.error()));
    SignS3Request(request, *keys, options_.region, std::chrono::system_clock::now());
    ++counters_.requests;
    auto answer = shared_.http.Send(request, deadline_);
    if (!answer) return std::unexpected(RefusalOf(answer.error()));
    const bool late_error = FailedAfterStatus(*answer, kind_ == ObjectCall::kList);
    if ((answer->ok() && !late_error) || answer->status == expected_status_)
      return std::move(*answer);
    S3Refusal refusal = ExplainRefusal(*answer, kind_, options_, *keys);
    if (refusal.retry == S3Retry::kWithNewKeys) shared_.credentials.Forget(*keys);
    return std::unexpected(std::move(refusal));
  }

  Shared& shared_;
  const S3Options& options_;
  Shared::Counters& counters_;
  const ObjectCall kind_;
  const std::string_view key_;
  const HttpDeadline deadline_;
  std::optional<int> expected_status_;  // a refusal that counts as an answer
};

S3Client::S3Client(S3Options options)
    : location_(options.location.Describe()),
      shared_(std::make_unique<Shared>(std::move(options))) {}

S3Client::~S3Client() = default;

Status S3Client::Put(std::string_view key, const Slices& body, Clock::time_point since,
                     Clock::duration spread) {
  Call call(*shared_, ObjectCall::kPut, key, since);
  const Clock::duration spread_max = shared_->options.timeout / 6;
  return call.Finish(call.Put(body, since + std::min(spread, spread_max)));
}

Result<Slice> S3Client::Get(std::string_view key, ByteRange range, Clock::time_point since) {
  Call call(*shared_, ObjectCall::kGet, key, since);
  return call.Finish(call.Get(range));
}

Result<ObjectPage> S3Client::List(const ListRequest& request, Clock::time_point since) {
  Call call(*shared_, ObjectCall::kList, request.prefix, since);
  return call.Finish(call.List(request));
}

Status S3Client::Delete(std::string_view key, Clock::time_point since) {
  Call call(*shared_, ObjectCall::kDelete, key, since);
  return call.Finish(call.Delete());
}

Status S3Client::CheckThatDamageIsRefused(std::string_view key) {
  Call call(*shared_, ObjectCall::kPut, key, Clock::now());
  return call.Finish(call.PutDamaged());
}

void S3Client::Abort() {
  shared_->http.Abort();
}

ObjectCallCounts S3Client::counts(ObjectCall call) const {
  const auto& counters = shared_->counters[std::to_underlying(call)];
  return {.requests = counters.requests, .failures = counters.failures, .bytes = counters.bytes};
}

}  // namespace kronika
