kronika_fuzz(fuzz_extent_trailer
  SOURCES extent_trailer.cc
  DEPS kronika_wal COVERS wal)
