# kronika verify: what was written and acknowledged, held against what each replica has.
kronika_sources(kronika_commands UNIT client_commands
  value.cc history.cc checker.cc transaction_history.cc transaction_checker.cc queue_history.cc queue_checker.cc history_file.cc writer.cc
  replica_scan.cc transformer.cc committed_reader.cc queue_load.cc queue_reader.cc)
