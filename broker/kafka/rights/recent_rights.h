// RecentRights: the answers that the ACLs gave last. A producer asks the same question with every
// request, and a search in thousands of ACLs misses the processor's caches each time.
//
// Each loop that serves clients has one. An answer counts only for the very image and caller that
// it was given for. Neither ever changes, so any change of the metadata, and any new login, asks
// the ACLs again.
#pragma once

#include <array>
#include <memory>
#include <string>

#include "metadata/acl/acl.h"
#include "metadata/acl/caller.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class RecentRights {
 public:
  // What metadata::HasRight says.
  bool HasRight(const metadata::ImagePtr& image,
                const std::shared_ptr<const metadata::Caller>& caller,
                metadata::Operation operation, metadata::Resource resource);

 private:
  // Weak pointers keep no image alive, and are never mistaken for a later object at that address.
  struct Answer {
    std::weak_ptr<const metadata::Image> image;
    std::weak_ptr<const metadata::Caller> caller;
    metadata::Operation operation = {};
    metadata::ResourceType type = {};
    bool allowed = false;
    std::string name;
  };
  static constexpr std::size_t kPlaces = 1021;  // a prime, since addresses are aligned

  std::array<Answer, kPlaces> answers_;  // a question has one place, and the newest takes it
};

}  // namespace kronika::broker
