# The admin port: health, status, metrics, and the login before them.
kronika_sources(kronika_broker UNIT node
  broker_list.cc check_answers.cc cluster_news.cc guard.cc long_answer.cc report_json.cc routes.cc state_report.cc)
kronika_sources(kronika_broker UNIT http http.cc)
add_subdirectory(metrics)
