// What the generated sources share.
#pragma once

#include <string>

#include "proto/kafka/wire.h"

namespace kronika::kafka {

Error UnservedVersion(std::string_view message, std::int16_t version);

template <class Message>
concept IsRequest = requires { typename Message::Response; };

template <class Message>
Result<Message> DecodeMessage(Slice bytes, std::int16_t version) {
  if (version < Message::kVersionFirst || version > Message::kVersionLast) {
    return std::unexpected(UnservedVersion(Message::kName, version));
  }
  Reader in(std::move(bytes));
  Message message;
  message.Read(in, version);
  // Kafka ignores bytes behind a request, and kafka-go and librdkafka send some.
  if constexpr (!IsRequest<Message>) in.ExpectEnd();
  if (!in.ok()) return std::unexpected(DecodeError(in, Message::kName, version));
  return message;
}

}  // namespace kronika::kafka
