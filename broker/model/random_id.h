// Ids that brokers give to client instances and delegation tokens. Any thread.
#pragma once

#include <cstring>

#include "base/crypto/secret.h"
#include "base/ids.h"

namespace kronika::broker {

// Nobody can predict it. Its text never begins with a dash, which a tool would take for an option.
inline Uuid UnpredictableId() {
  Uuid id;
  std::memcpy(id.bytes.data(), RandomBytes(id.bytes.size()).data(), id.bytes.size());
  id.bytes[0] &= 0x7FU;
  return id;
}

}  // namespace kronika::broker
