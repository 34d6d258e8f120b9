// See controller_parts.h.
#include "broker/node/controller_parts.h"

namespace kronika::broker {

ControllerParts::ControllerParts(const Environment& environment)
    : replacements({environment.loop, environment.groups, environment.shards, environment.joins,
                    environment.image, environment.self.broker}),
      additions({environment.service, replacements, environment.image}),
      absences({environment.loop, environment.groups, environment.shards, environment.image,
                environment.self.broker}),
      applied(environment.loop, environment.groups,
              [image = environment.image] { return image()->applied; }),
      calls(environment.service, environment.rng,
            [this](const ReplacementRequest& request, Done<void> done) {
              replacements.Ask(request, std::move(done));
            }) {
  replacements.Serve();
  absences.Serve();
  calls.SetStateCheck(std::bind_front(&AbsenceInquiry::Ask, &absences));
  calls.SetAdditions(std::bind_front(&Additions::Handle, &additions));
  calls.SetLives([&self = environment.self,
                  &peers = environment.peer_memory](const metadata::BrokerRegistered& hello) {
    return hello.broker == self.broker ? self.lives
                                       : peers.LivesOf(hello.broker, hello.process_nonce);
  });
  calls.Serve(environment.groups.calls());
}

}  // namespace kronika::broker
