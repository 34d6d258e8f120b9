// Connection; see connection.h.
#include "client/net/connection.h"

#include <algorithm>

#include "base/bytes.h"

namespace kronika::client {
namespace {

std::string Describe(kafka::VersionRange range) {
  return std::to_string(range.first) + " to " + std::to_string(range.last);
}

}  // namespace

Result<Connection> Connection::Through(Relay relay, const HostPort& address, Moment deadline) {
  Connection made(address, Socket(), {});
  made.relay_ = std::move(relay);
  KRONIKA_TRY(made.AgreeOnVersions(deadline));
  return made;
}

Status Connection::AgreeOnVersions(Moment deadline) {
  kafka::ApiVersionsRequest request;
  request.client_software_name = kClientId;
  request.client_software_version = "1";
  // Version 3 is known to every broker that this client can work with; an older one answers in
  // version 0 (KIP-511), which does not decode as 3.
  KRONIKA_TRY(Send(request, 3, deadline));
  KRONIKA_ASSIGN(auto answer, Receive<kafka::ApiVersionsResponse>(deadline));
  if (answer.error_code != kafka::KafkaError::kNone) {
    return std::unexpected(
        At({ErrorCode::kUnsupported,
            "this broker is older than Kafka 2.4, or does not speak Kafka's protocol"}));
  }
  for (const auto& api : answer.api_keys) {
    versions_[api.api_key] = {.first = api.min_version, .last = api.max_version};
  }
  return {};
}

Result<std::int16_t> Connection::VersionOf(kafka::ApiKey key, kafka::VersionRange wanted) const {
  const kafka::ApiInfo& api = kafka::GetApi(key);
  const auto found = versions_.find(static_cast<std::int16_t>(key));
  if (found == versions_.end()) {
    return std::unexpected(
        At({ErrorCode::kUnsupported, "this broker does not offer " + std::string(api.name)}));
  }
  const auto first = std::max({api.serve.first, wanted.first, found->second.first});
  const auto last = std::min({api.serve.last, wanted.last, found->second.last});
  if (first > last) {
    return std::unexpected(
        At({ErrorCode::kUnsupported, "this broker offers " + std::string(api.name) + " " +
                                         Describe(found->second) + ", but this client supports " +
                                         Describe(api.serve)}));
  }
  return last;
}

bool Connection::IsStale(Milliseconds idle_max) const {
  return !relay_ && outstanding_.empty() && (Now() - last_used_ >= idle_max || socket_.IsClosed());
}

bool Connection::IsClosedAfterUnansweredRequest() const {
  return last_unanswered_ && socket_.IsClosed();
}

Status Connection::SendFrame(Slices frame, Sent sent, Moment deadline, bool expects_answer) {
  if (relay_) {
    auto answer = relay_(address_, std::move(frame), deadline);
    if (!answer) return std::unexpected(At(std::move(answer).error()));
    sent.relayed_answer = std::move(*answer);
    if (expects_answer) outstanding_.push_back(sent);
    return {};
  }
  if (login_is_due() && outstanding_.empty()) KRONIKA_TRY(RenewSession(deadline));
  Slice size = Slice::Allocate(4);
  StoreBe(size.mutable_bytes().data(), static_cast<std::int32_t>(TotalSize(frame)));
  frame.insert(frame.begin(), std::move(size));
  if (auto status = socket_.Write(frame, deadline); !status) {
    return std::unexpected(At(std::move(status).error()));
  }
  last_used_ = Now();
  last_unanswered_ = !expects_answer;
  if (expects_answer) outstanding_.push_back(sent);
  return {};
}

Result<Slice> Connection::ReadFrame(kafka::ApiKey api, Moment deadline) {
  Slice head = Slice::Allocate(4);
  if (auto status = socket_.Read(head.mutable_bytes(), deadline); !status) {
    return std::unexpected(WhyBroken(std::move(status).error(), api, deadline));
  }
  const auto size = LoadBe<std::int32_t>(head.data());
  if (size < 4 || size > kResponseBytesMax) {
    return std::unexpected(At({ErrorCode::kCorruption, "a response of " + std::to_string(size) +
                                                           " bytes: this is not a Kafka broker"}));
  }
  Slice frame = Slice::Allocate(static_cast<std::size_t>(size));
  if (auto status = socket_.Read(frame.mutable_bytes(), deadline); !status) {
    return std::unexpected(At(std::move(status).error()));
  }
  return frame;
}

Result<Slice> Connection::ReceiveBody(Moment deadline) {
  if (outstanding_.empty()) {
    return std::unexpected(At({ErrorCode::kInvalidArgument, "no request is awaiting a response"}));
  }
  const Sent sent = outstanding_.front();
  KRONIKA_ASSIGN(auto frame,
                 relay_ ? Result<Slice>(sent.relayed_answer) : ReadFrame(sent.api, deadline));
  auto split = kafka::SplitResponse(std::move(frame), kafka::GetApi(sent.api), sent.version);
  if (!split) return std::unexpected(At(std::move(split).error()));
  if (split->header.correlation_id != sent.correlation_id) {
    return std::unexpected(
        At({ErrorCode::kCorruption, "received a response to a different request"}));
  }
  outstanding_.pop_front();
  last_used_ = Now();
  if (sent.api != kafka::ApiKey::kApiVersions) admitted_ = true;
  return std::move(split->body);
}

Error Connection::At(Error error) const {
  if (error.where.empty()) error.where = address_.Describe();
  return error;
}

}  // namespace kronika::client
