# kronika verify: what was written and acknowledged, held against what each replica has.
kronika_library(kronika_verify_core
  SOURCES value.cc history.cc checker.cc transaction_history.cc transaction_checker.cc queue_history.cc queue_checker.cc
  DEPS kronika_base)
kronika_library(kronika_verify
  SOURCES history_file.cc writer.cc replica_scan.cc transformer.cc committed_reader.cc queue_load.cc queue_reader.cc
  DEPS kronika_verify_core kronika_client)
