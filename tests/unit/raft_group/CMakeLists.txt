kronika_test(unit_raft UNIT unit_raft_group
  beats_test.cc codec_test.cc frame_bytes_test.cc group_test.cc agreed_clock_test.cc install_pace_test.cc install_report_test.cc
  leader_states_test.cc manager_parts_test.cc manager_test.cc move_limit_test.cc peer_contact_test.cc peer_link_test.cc
  pending_reads_test.cc shifts_test.cc sim_network_test.cc sleep_test.cc steps_test.cc write_admission_test.cc shared_move_limit_test.cc
  links_test.cc sharded_managers_test.cc)
kronika_test(unit_peers
  peer_transport_test.cc damaged_frames_test.cc finding_peers_test.cc strangers_test.cc transport_choice_test.cc peer_tls_test.cc
  further_links_test.cc ${CMAKE_SOURCE_DIR}/cmd/kronika/security/cert_authority.cc)
