# The admin port: health, status, metrics, and the login before them.
find_package(Boost REQUIRED)
kronika_library(kronika_broker_admin
  SOURCES broker_list.cc check_answers.cc cluster_news.cc guard.cc http.cc long_answer.cc report_json.cc routes.cc state_report.cc
  DEPS kronika_broker_model kronika_broker_net kronika_password_check kronika_scrub Boost::headers)
add_subdirectory(metrics)
