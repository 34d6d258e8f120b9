# Recovery from a lost majority. The plan is pure, and made by the command line and the simulator.
kronika_library(kronika_recovery_plan
  SOURCES hold.cc survey.cc plan.cc next_image.cc
  DEPS kronika_peer_guard kronika_metadata kronika_raft)
kronika_library(kronika_survivor
  SOURCES survivor.cc survivor_survey.cc
  DEPS kronika_recovery_plan kronika_replicas)
