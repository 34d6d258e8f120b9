# Record batches, the journal and the partition log; see README.md.
find_package(Boost REQUIRED)
find_package(ZLIB REQUIRED)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
find_package(Snappy REQUIRED)
kronika_library(kronika_wal DEPS kronika_base Boost::headers ZLIB::ZLIB PkgConfig::LZ4 PkgConfig::ZSTD Snappy::snappy)
kronika_sources(kronika_wal
  record_batch.cc record_reader.cc record_builder.cc compress.cc decompress.cc recompress.cc heavy_reads.cc marker.cc delivery_times.cc tail.cc)
add_subdirectory(journal)
add_subdirectory(log)
add_subdirectory(remote)

# The only user of RocksDB's headers.
find_package(RocksDB REQUIRED)
kronika_library(kronika_rocks_kv SOURCES rocks_kv.cc rocks_guards.cc DEPS kronika_base)
target_link_libraries(kronika_rocks_kv PRIVATE RocksDB::rocksdb-shared)
