// SaslAuthenticate (key 36), versions 0-2, where it is out of place: ILLEGAL_SASL_STATE.
//
// The steps of a login do not come here: broker/kafka/login answers them.
#include "proto/kafka/sasl_authenticate.h"

#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

void Answer(const Services&, const RequestContext&, Allowed<kafka::SaslAuthenticateRequest> request,
            Reply<kafka::SaslAuthenticateResponse> reply) {
  reply(MakeErrorResponse(*request, KafkaError::kIllegalSaslState,
                          "no SASL authentication is in progress on this connection"));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(SaslAuthenticate, &broker::Answer)
