kronika_test(unit_wal SANITIZED record_batch_test.cc record_reader_test.cc recompress_test.cc golden_test.cc)
