// S3Credentials: the keys for the next request, from the one source that the options name.
//
// Any thread, several at once; blocks.
// 1. Nothing is read or asked before the first request.
// 2. A file is read for each request. While it is missing or incomplete, its last keys serve.
// 3. One thread renews temporary keys before they expire. The others go on with the old ones.
#pragma once

#include <condition_variable>
#include <mutex>

#include "base/objects/http_client.h"
#include "base/objects/s3_documents.h"

namespace kronika {

class S3Credentials {
 public:
  // Both outlive it.
  S3Credentials(const S3Options& options, HttpClient& http) : options_(options), http_(http) {}

  // kDenied, kCorruption, and the errors of HttpClient.
  Result<S3Keys> Current(HttpDeadline deadline);
  // The store does not know these keys, or not any more.
  void Forget(const S3Keys& refused);

 private:
  Result<S3Keys> FromFile();
  Result<S3Keys> FromService(HttpDeadline deadline);
  Result<TemporaryKeys> AskService(HttpDeadline deadline);
  Result<TemporaryKeys> AskContainerAgent(HttpDeadline deadline);
  Result<TemporaryKeys> AskSts(HttpDeadline deadline);
  Result<TemporaryKeys> AskInstance(HttpDeadline deadline);
  // The text of a successful answer. `token` is the secret in the request.
  Result<std::string> Ask(const HttpRequest& request, const Secret& token, HttpDeadline deadline);

  const S3Options& options_;
  HttpClient& http_;
  std::mutex mutex_;
  std::condition_variable renewed_;
  S3Keys keys_;
  HttpDeadline renew_at_;
  HttpDeadline valid_until_;
  bool renewing_ = false;
};

}  // namespace kronika
