// What a request names more than once.
#pragma once

#include <set>
#include <type_traits>
#include <utility>
#include <vector>

namespace kronika::broker {

// False but for a planted bug. Not inline: whatever includes base/planted.h is compiled twice, for
// the tests and for the release, and all handlers include this header.
bool AnswersRepeats();

// Keeps the first of each key: what a request repeats would be answered again and again, and few
// bytes of request become many of answer. Texts have to stay where they are, as views do.
template <class Item, class KeyOf>
void DropRepeats(std::vector<Item>& items, KeyOf key_of) {
  if (AnswersRepeats()) return;
  std::set<std::remove_cvref_t<decltype(key_of(std::declval<const Item&>()))>> seen;
  std::erase_if(items, [&](const Item& item) { return !seen.insert(key_of(item)).second; });
}

}  // namespace kronika::broker
