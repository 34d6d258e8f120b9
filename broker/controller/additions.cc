#include "broker/controller/additions.h"

#include <memory>
#include <utility>

#include "broker/controller/addition_check.h"
#include "broker/controller/controller_calls.h"
#include "metadata/identity/additions.h"

namespace kronika::broker {

// What the metadata alone refuses is told without a look at the other brokers.
void Additions::Handle(const Requester& who, const AdditionRequest& request, Done<Slice> done) {
  auto look = [request](const metadata::ControllerView& view) -> Result<metadata::Records> {
    if (request.directory.IsZero()) {
      KRONIKA_TRY(metadata::CheckAddition(view, request.broker));
      return metadata::Records{};
    }
    const auto records = metadata::AddBroker(view, request.broker, request.directory);
    if (!records) return std::unexpected(records.error());
    return metadata::Records{};
  };
  environment_.service.Submit(
      who.Authorize(op::AddBroker::kSpec.rights, look),
      [this, who, request, done = std::move(done)](Result<Index> may) mutable {
        if (!may) return done(std::unexpected(may.error()));
        auto found = std::make_shared<AdditionRequest>(request);
        environment_.inquiry.Ask(
            request.broker,
            [this, found, request](const std::vector<Witness>& witnesses) {
              *found = request;
              return ObjectionTo(*found, *environment_.image(), witnesses);
            },
            [this, who, found, done = std::move(done)](Status checked) mutable {
              if (!checked) return done(std::unexpected(checked.error()));
              SubmitOperation<op::AddBroker>(environment_.service, who, *found, std::move(done));
            });
      });
}

}  // namespace kronika::broker
