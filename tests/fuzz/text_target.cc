#include "tests/fuzz/text_target.h"

#include <cstdint>
#include <cstdlib>
#include <fstream>

extern "C" int LLVMFuzzerInitialize(int* /*argc*/, char*** /*argv*/) {
  if (const char* folder = std::getenv("KRONIKA_CORPUS")) {
    int number = 0;
    for (const std::string& seed : kronika::fuzz::Seeds())
      std::ofstream(std::string(folder) + "/" + std::to_string(++number), std::ios::binary) << seed;
    std::exit(0);
  }
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  kronika::fuzz::Run({reinterpret_cast<const char*>(data), size});
  return 0;
}
