# Values and interfaces that all folders share.
find_package(nlohmann_json REQUIRED)
kronika_library(kronika_audit_log
  SOURCES audit_log.cc
  DEPS kronika_base)
kronika_library(kronika_broker_types
  SOURCES kafka_error.cc java_hash.cc
  DEPS kronika_audit_log kronika_base kronika_kafka_proto)
kronika_library(kronika_broker_model
  SOURCES status.cc status_query.cc metrics.cc
  DEPS kronika_broker_types kronika_metadata nlohmann_json::nlohmann_json)
