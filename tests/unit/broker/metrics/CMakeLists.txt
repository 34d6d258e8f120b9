kronika_test(unit_broker_metrics LAYER unit
  SOURCES metrics_test.cc ../api/fake_cluster.cc
  DEPS kronika_broker_metrics kronika_broker_api kronika_record_batch kronika_fakes)
