# Recovery from a lost majority. The plan is pure, and made by the command line and the simulator.
kronika_sources(kronika_broker UNIT maintenance hold.cc survey.cc plan.cc next_image.cc shard/shard_salvage.cc
  shard/shard_survivor.cc survivor.cc survivor_survey.cc)
