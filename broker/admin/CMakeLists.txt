# The admin port: health, status, metrics, and the login before them.
find_package(Boost REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(fmt REQUIRED)
kronika_library(kronika_broker_admin
  SOURCES status.cc status_query.cc metrics.cc routes.cc long_answer.cc broker_routes.cc check_routes.cc recovery_routes.cc guard.cc http.cc
  DEPS kronika_base kronika_asio_loop kronika_audit_log kronika_password_check kronika_metadata
    kronika_broker_net Boost::headers nlohmann_json::nlohmann_json fmt::fmt)
