// The planted bug of DropRepeats.
#include "broker/kafka/request/repeats.h"

#include "base/planted.h"

namespace kronika::broker {

bool AnswersRepeats() {
  return KRONIKA_PLANTED("repeats-answered");
}

}  // namespace kronika::broker
