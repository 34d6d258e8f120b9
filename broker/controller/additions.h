// Additions: how a new broker is let in: the controller looks which directory asks to join, and
// decides. On the worker's loop.
#pragma once

#include "broker/controller/controller_service.h"
#include "broker/controller/replacement_inquiry.h"
#include "broker/controller/requester.h"
#include "broker/model/addition_request.h"

namespace kronika::broker {

class Additions {
 public:
  struct Environment {
    ControllerService& service;
    ReplacementInquiry& inquiry;
    std::function<metadata::ImagePtr()> image;
  };

  explicit Additions(Environment environment) : environment_(std::move(environment)) {}

  // op::AddBroker, where this broker is the controller; `done` once. kNotLeader: it is not;
  // kInvalidArgument and kUnsupported with one line for people: nothing was done.
  void Handle(const Requester& who, const AdditionRequest& request, Done<Slice> done);

 private:
  Environment environment_;
};

}  // namespace kronika::broker
