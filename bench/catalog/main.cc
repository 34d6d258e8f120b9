// Makes the catalog of a partition with many extents of one record each, for bench/run.sh to
// have a broker adopt. Of the objects it keeps only the newest, which is all that an adoption
// reads.
//
//   bench_catalog EXTENTS FOLDER      writes FOLDER/catalog and FOLDER/object, and prints the key
//
// Exit codes: 0 done, 1 the files could not be written, 2 usage.
#include <cstdio>
#include <cstdlib>
#include <fstream>

#include "wal/record_builder.h"
#include "wal/remote/extent_builder.h"

int main(int count, char** words) {
  using namespace kronika;
  const std::int64_t extents = count == 3 ? std::strtoll(words[1], nullptr, 10) : 0;
  if (extents <= 0) return 2;
  wal::Catalog catalog;
  Slices object;
  for (std::int64_t offset = 0; offset < extents; ++offset) {
    const Slice batch = wal::RecordBuilder({.base_offset = offset}).Add({.value = "v"}).Build();
    wal::ExtentBuilder builder(catalog, {.folder = {Uuid{{1}}, Uuid{{2}}}});
    builder.Add({{batch}, offset + 1, batch.size()}, {});
    object = builder.Finish({});
    catalog.Add(builder.extent(), 0);
  }
  const auto write = [folder = std::string(words[2])](const char* name, std::string_view bytes) {
    return !(std::ofstream(folder + name, std::ios::binary) << bytes).flush().fail();
  };
  if (!write("/catalog", catalog.Encode()) || !write("/object", Flatten(object).text())) return 1;
  return std::puts(catalog.KeyOf(catalog.spans.back()).c_str()) < 0 ? 1 : 0;
}
