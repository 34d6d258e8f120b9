// See http_port.h.
#include "services/registry/http_port.h"

#include <algorithm>

#include "services/registry/state/records.h"

namespace kronika::registry {
namespace {

using broker::admin::HttpAnswer;
using broker::admin::HttpRequest;

constexpr broker::admin::GuardedPort kRegistryPort{
    .listener = "registry", .description = "the schema registry", .has_routes = false};

// The first is the default of responses; the last is accepted only in requests.
constexpr std::string_view kMediaTypes[] = {"application/vnd.schemaregistry.v1+json",
                                            "application/vnd.schemaregistry+json",
                                            "application/json", "application/octet-stream"};

broker::admin::GuardOptions AtRegistryPort(broker::admin::GuardOptions options) {
  options.port = kRegistryPort;
  return options;
}

std::string_view ResponseTypeFor(const HttpRequest& request) {
  const std::string_view accepted = request.Header("Accept").value_or("");
  for (const std::string_view type : std::span(kMediaTypes).first(3)) {
    if (accepted.contains(type)) return type;
  }
  return kMediaTypes[0];
}

// A web page can send other types, or none, to any site without that site's consent.
bool HasAcceptedType(const HttpRequest& request) {
  if (request.method != "POST" && request.method != "PUT") return true;
  const auto header = request.Header("Content-Type");
  if (!header) return !request.Header("Origin");
  const std::string_view type = header->substr(0, header->find_first_of("; "));
  return std::ranges::any_of(kMediaTypes,
                             [&](auto each) { return broker::admin::SameButForCase(each, type); });
}

HttpAnswer AnswerOf(Reply reply, std::string_view type) {
  return {.status = reply.status, .content_type = type, .body = std::move(reply.body)};
}

void TextToJson(HttpAnswer& answer) {
  if (!answer.content_type.starts_with("text/plain")) return;
  if (answer.body.ends_with('\n')) answer.body.pop_back();
  answer.body = ErrorReply({static_cast<Code>(answer.status), answer.body}).body;
  answer.content_type = kMediaTypes[0];
}

}  // namespace

HttpPort::HttpPort(Setup setup, broker::AuditLog& audit, Serve serve)
    : setup_(std::move(setup)),
      serve_(std::move(serve)),
      guard_({.loop = *setup_.place.loop,
              .crypto = *setup_.place.crypto,
              .audit = audit,
              .known = setup_.known,
              .admitted = [this](const HttpRequest& request) { return Answer(request); },
              .token_keys = setup_.token_keys},
             AtRegistryPort(setup_.guard)) {}

Status HttpPort::Listen() {
  broker::admin::HttpServerPlace place = setup_.place;
  place.handshake_failed = [this](const std::string& address, const Error& why) {
    guard_.TraceHandshake(address, why);
  };
  broker::admin::HttpServerOptions options = setup_.server;
  options.name = kRegistryPort.description;
  options.body_bytes_max = kMessageBytesMax;
  options.finish = &TextToJson;
  const auto answer = [this](const HttpRequest& request) { return guard_.Answer(request); };
  KRONIKA_ASSIGN(server_, broker::admin::HttpServer::Open(place, options, answer));
  return {};
}

void HttpPort::Stop() {
  if (server_) server_->Stop();
}

HttpAnswer HttpPort::Answer(const HttpRequest& request) const {
  const std::string_view type = ResponseTypeFor(request);
  if (!HasAcceptedType(request)) {
    return AnswerOf(ErrorReply({Code::kUnsupportedMediaType,
                                "The Content-Type must be application/vnd.schemaregistry.v1+json "
                                "or application/json"}),
                    type);
  }
  return {.later = [this, request, type](const broker::admin::Responder& tell) {
    serve_({std::string(request.method), std::string(request.target), std::string(request.body),
            request.caller},
           [tell, type](Reply reply) { tell(AnswerOf(std::move(reply), type)); });
  }};
}

}  // namespace kronika::registry
