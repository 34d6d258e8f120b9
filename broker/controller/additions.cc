#include "broker/controller/additions.h"

#include <memory>
#include <utility>

#include "broker/controller/addition_check.h"
#include "broker/rpc/calls.h"
#include "metadata/identity/additions.h"

namespace kronika::broker {

// What the metadata alone refuses is told without a look at the other brokers.
void Additions::Handle(const Requester& who, const Slice& payload, Done<Slice> done) {
  const auto asked = DecodeAddition(payload.bytes());
  if (!asked) return done(std::unexpected(asked.error()));
  auto look = [request =
                   *asked](const metadata::ControllerView& view) -> Result<metadata::Records> {
    if (request.directory.IsZero()) {
      KRONIKA_TRY(metadata::CheckAddition(view, request.broker));
      return metadata::Records{};
    }
    const auto records = metadata::AddBroker(view, request.broker, request.directory);
    if (!records) return std::unexpected(records.error());
    return metadata::Records{};
  };
  environment_.service.Submit(
      who.Needs(metadata::Operation::kAlter, look),
      [this, who, request = *asked, done = std::move(done)](Result<Index> may) mutable {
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
              Decide(who, *found, std::move(done));
            });
      });
}

void Additions::Decide(const Requester& who, const AdditionRequest& request, Done<Slice> done) {
  auto outcome = std::make_shared<AdditionOutcome>(AdditionOutcome{.directory = request.directory});
  auto decide = [request, outcome](const metadata::ControllerView& view) {
    auto records = metadata::AddBroker(view, request.broker, request.directory);
    outcome->was_there = records && records->empty();
    return records;
  };
  environment_.service.Submit(who.Needs(metadata::Operation::kAlter, std::move(decide)),
                              [outcome, done = std::move(done)](Result<Index> index) mutable {
                                if (!index) return done(std::unexpected(index.error()));
                                done(Slice::CopyOf(EncodeAdditionOutcome(*outcome)));
                              });
}

}  // namespace kronika::broker
