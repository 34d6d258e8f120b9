// ScriptedServer: an HTTP server on 127.0.0.1 that gives prepared answers, in their order. The last
// one is given again and again.
#pragma once

#include <gtest/gtest.h>

#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/descriptor.h"
#include "base/objects/s3_options.h"

namespace kronika {

struct ScriptedAnswer {
  int status = 200;  // 0: silence
  std::string body = {};
  std::string header = "ETag: \"1\"";
  std::size_t missing_bytes = 0;  // announced and never sent
  bool closes = false;
  std::chrono::milliseconds pause_per_byte = {};
};

ScriptedAnswer Refusing(int status, const std::string& code, const std::string& message = "no");
// Objects of one byte; truncated if there is a token.
std::string ListingOf(const std::vector<std::string>& keys, const std::string& token = "");

class ScriptedServer {
 public:
  ScriptedServer(std::initializer_list<ScriptedAnswer> answers);
  ~ScriptedServer();

  std::string endpoint() const { return "http://127.0.0.1:" + std::to_string(port_); }
  // For s3://bucket/root on this server.
  S3Options Options(std::chrono::milliseconds timeout = std::chrono::minutes(1)) const;
  // Each with head and body.
  std::vector<std::string> Requests();
  std::size_t Connections();

 private:
  void Accept();
  void Serve(int socket);
  ScriptedAnswer AnswerTo(std::string request);

  const std::vector<ScriptedAnswer> answers_;
  Descriptor listener_;
  int port_ = 0;
  std::mutex mutex_;
  std::vector<std::string> requests_;
  std::vector<Descriptor> sockets_;
  std::vector<std::jthread> threads_;
  std::jthread acceptor_;
};

template <class T>
testing::AssertionResult FailsWith(const Result<T>& result, ErrorCode code, std::string_view part) {
  if (result) return testing::AssertionFailure() << "it succeeded";
  if (result.error().code == code && result.error().text.contains(part))
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << result.error().Describe();
}

}  // namespace kronika
