// What the parts of this folder need of a broker. On the main loop.
#pragma once

#include <functional>

#include "base/log.h"
#include "base/loop.h"
#include "base/objects/object_store.h"
#include "base/rng.h"
#include "broker/model/deletion_gate.h"
#include "metadata/image/image.h"

namespace kronika::broker {

struct BucketEnvironment {
  using Decide = std::function<Result<metadata::Records>(const metadata::Image&)>;

  Loop& loop;
  Log& log;
  Rng& rng;
  ObjectStore* store;  // null: the node file names no bucket; only BucketParts takes that
  Duration interval;
  Duration grace;
  std::function<metadata::ImagePtr()> image;
  // Succeeds when the image has all that was committed before the call.
  std::function<void(Callback<void>)> catch_up;
  std::function<bool()> is_controller;
  // As ControllerService::Submit().
  std::function<void(Decide, Done<Index>)> commit;
  DeletionGate& gate;
  // A listing of marks has arrived, which may have changed what OwnerWatch allows.
  std::function<void()> on_listed = [] {};
};

}  // namespace kronika::broker
