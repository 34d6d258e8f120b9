// Routes of the admin port about the brokers of the cluster: what the `kronika broker` commands
// ask. Knows no HTTP library.
//
// Called on the broker's loop. routes.cc says who may ask.
//   GET  /v1/brokers               one line a broker, by id, with a word for each, "-" for none:
//                                  id, address, state, alive (yes, no), votes (yes, no), replicas,
//                                  leads, directory; the rack is the rest of the line
//   GET  /v1/brokers/N/state       what is left to do, one word and its value a line: state, leads,
//                                  replicas, bytes, stuck, alone; then the reasons of what is stuck
//   POST /v1/brokers/N/add[?uuid=U]   the directory that asks to join as broker N is let in, or U;
//                                  "added U" or "known U"
//   POST /v1/brokers/N/replace?uuid=U[&accept_loss=P]   broker N lost its disk and is now directory
//                                  U; P partitions may end with the old one
//   POST /v1/brokers/N/drain[?accept_offline=P]   P partitions may be offline meanwhile
//   POST /v1/brokers/N/undrain
//   POST /v1/brokers/N/decommission
#pragma once

#include "broker/admin/routes.h"

namespace kronika::broker::admin {

HttpAnswer AnswerBrokers(const HttpRequest& request, const Source& source);
HttpAnswer AnswerState(const HttpRequest& request, const Source& source);
HttpAnswer AnswerAdd(const HttpRequest& request, const Source& source);
HttpAnswer AnswerReplace(const HttpRequest& request, const Source& source);
HttpAnswer AnswerDrain(const HttpRequest& request, const Source& source);
HttpAnswer AnswerUndrain(const HttpRequest& request, const Source& source);
HttpAnswer AnswerDecommission(const HttpRequest& request, const Source& source);

}  // namespace kronika::broker::admin
