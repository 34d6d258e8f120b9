// Lifetime: makes an object's callbacks harmless once the object is gone or has stopped. An object
// that also sets timers has a Scope (scope.h) instead.
//
// The owner declares it as its last member, so that it ends before the others. Callbacks may be
// made, moved and destroyed on any thread; they run on the owner's.
#pragma once

#include <memory>
#include <utility>

namespace kronika {

class Lifetime {
 public:
  // For a callback that has something to do even when its owner has ended.
  class Watch {
   public:
    // Of an object that shared pointers own.
    explicit Watch(std::weak_ptr<const void> object) : object_(std::move(object)) {}
    bool ended() const { return object_.expired(); }

   private:
    std::weak_ptr<const void> object_;
  };

  Lifetime() = default;
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;

  void End() { token_.reset(); }
  bool ended() const { return token_ == nullptr; }
  Watch watch() const { return Watch(token_); }

  // A callback that calls `function`, unless this lifetime has ended by then.
  template <typename Function>
  auto Guard(Function function) const {
    return [owner = watch(), function = std::move(function)](auto&&... arguments) mutable {
      if (!owner.ended()) function(std::forward<decltype(arguments)>(arguments)...);
    };
  }

 private:
  std::shared_ptr<void> token_ = std::make_shared<bool>();
};

}  // namespace kronika
