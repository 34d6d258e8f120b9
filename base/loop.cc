// See loop.h. The check is out of line, so that no header differs in a test build.
#include "base/loop.h"

#include "base/check.h"
#include "base/test_build.h"

namespace kronika {

void CheckOnLoop(const Loop& loop, Origin origin) {
  if (!KRONIKA_TEST_BUILD || loop.IsCurrent()) return;
  CheckFailed(origin.file_name(), static_cast<int>(origin.line()), origin.function_name(),
              "called from the wrong loop; reach its owner through a mailbox");
}

}  // namespace kronika
