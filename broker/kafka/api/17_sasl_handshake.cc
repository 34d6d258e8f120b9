// SaslHandshake (key 17), versions 0-1, where it is out of place: ILLEGAL_SASL_STATE.
//
// The steps of a login do not come here: broker/kafka/login answers them.
#include "proto/kafka/sasl_handshake.h"

#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

void Answer(const Services&, const RequestContext&, Allowed<kafka::SaslHandshakeRequest> request,
            Reply<kafka::SaslHandshakeResponse> reply) {
  reply(MakeErrorResponse(*request, KafkaError::kIllegalSaslState));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(SaslHandshake, &broker::Answer)
