// Remembered answers of the ACLs; see recent_rights.h.
#include "broker/kafka/rights/recent_rights.h"

#include <functional>
#include <string_view>

#include "metadata/image/rights.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kNameBytesMax = 256;  // enough for every topic

template <class T>
bool IsSame(const std::weak_ptr<T>& kept, const std::shared_ptr<T>& asked) {
  return !kept.owner_before(asked) && !asked.owner_before(kept);
}

}  // namespace

bool RecentRights::HasRight(const metadata::ImagePtr& image,
                            const std::shared_ptr<const metadata::Caller>& caller,
                            metadata::Operation operation, metadata::Resource resource) {
  const auto search = [&] { return metadata::HasRight(*image, *caller, operation, resource); };
  if (resource.name.size() > kNameBytesMax) return search();
  const std::size_t hash = std::hash<std::string_view>()(resource.name) +
                           std::hash<const void*>()(caller.get()) +
                           static_cast<std::size_t>(operation);
  Answer& answer = answers_[hash % kPlaces];
  const bool known = IsSame(answer.image, image) && IsSame(answer.caller, caller) &&
                     answer.operation == operation && answer.type == resource.type &&
                     answer.name == resource.name;
  if (!known)
    answer = {image, caller, operation, resource.type, search(), std::string(resource.name)};
  return answer.allowed;
}

}  // namespace kronika::broker
